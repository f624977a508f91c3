import Storage

/// The large responses of one connection that a worker thread has yet to build. The connection starts no request meanwhile, because their
/// memory is counted only once they exist.
struct WorkerResponses {
    private var count = 0
    /// Set when the connection has closed.
    private var abandonment: Abandonment?

    var isEmpty: Bool { count == 0 }

    mutating func begin() -> Abandonment {
        let shared = abandonment ?? Abandonment()
        count = count + 1
        abandonment = shared
        return shared
    }

    mutating func end() { count -= 1 }

    func abandon() { abandonment?.set() }
}
