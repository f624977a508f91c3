import Environment

/// Counts connections, in total and per address, and enforces the limits on both.
struct ConnectionCounts {
    var limits: ConnectionLimits
    private var byAddress: [String: Int] = [:]
    private(set) var count = 0
    private(set) var refusals = 0

    init(_ limits: ConnectionLimits) { self.limits = limits }

    /// Counts a connection from `address`, unless a limit is reached.
    mutating func admit(_ address: String?, filesFull: Int? = nil) -> ConnectionRegistry.Admission {
        if let filesFull {
            refusals += 1
            return .filesFull(filesFull)
        }
        guard count < limits.connectionsMax else {
            refusals += 1
            return .nodeFull(limits.connectionsMax)
        }
        if let address {
            let here = byAddress[address, default: 0]
            let perAddress = limits.connectionsOfAddressMax[address] ?? limits.connectionsPerAddressMax
            guard here < perAddress else {
                refusals += 1
                return .addressFull(perAddress)
            }
            byAddress[address] = here + 1
        }
        count += 1
        return .admitted
    }

    /// Stops counting an admitted connection that has closed.
    mutating func release(_ address: String?) {
        count -= 1
        guard let address else { return }
        guard let here = byAddress[address] else { violated("a released connection must have been admitted") }
        byAddress[address] = here == 1 ? nil : here - 1
    }

    func count(from address: String) -> Int { byAddress[address] ?? 0 }
}
