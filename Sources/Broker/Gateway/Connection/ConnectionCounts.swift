import Environment

/// Counts connections, in total, per listener and per address, and enforces the limits on each.
struct ConnectionCounts {
    var limits: ConnectionLimits
    private var byAddress: [String: Int] = [:]
    /// Only the listeners that have a limit.
    private var byListener: [ListenerName: Int] = [:]
    private(set) var count = 0
    private(set) var refusals = 0

    init(_ limits: ConnectionLimits) { self.limits = limits }

    /// Counts a connection from `address`, unless a limit is reached.
    mutating func admit(_ address: String?, on listener: ConnectionRegistry.ListenerLimit?, filesFull: Int?) -> ConnectionRegistry.Admission
    {
        if let filesFull {
            refusals += 1
            return .filesFull(filesFull)
        }
        guard count < limits.connectionsMax else {
            refusals += 1
            return .nodeFull(limits.connectionsMax)
        }
        if let listener, byListener[listener.name, default: 0] >= listener.connectionsMax {
            refusals += 1
            return .listenerFull(listener)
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
        if let listener { byListener[listener.name, default: 0] += 1 }
        count += 1
        return .admitted
    }

    /// Stops counting an admitted connection that has closed.
    mutating func release(_ address: String?, on listener: ConnectionRegistry.ListenerLimit?) {
        count -= 1
        if let listener { byListener[listener.name, default: 0] -= 1 }
        guard let address else { return }
        guard let here = byAddress[address] else { violated("a released connection must have been admitted") }
        byAddress[address] = here == 1 ? nil : here - 1
    }

    func count(from address: String) -> Int { byAddress[address] ?? 0 }
}
