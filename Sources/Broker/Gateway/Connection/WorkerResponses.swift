import Synchronization

/// The large responses of one connection that a worker thread has yet to build. The connection starts no request meanwhile, because their
/// memory is counted only once they exist.
struct WorkerResponses {
    /// Tells the worker thread that the connection has closed.
    final class Abandonment: Sendable {
        private let flag = Atomic(false)

        var isSet: Bool { flag.load(ordering: .relaxed) }

        fileprivate func set() { flag.store(true, ordering: .relaxed) }
    }

    private var count = 0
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
