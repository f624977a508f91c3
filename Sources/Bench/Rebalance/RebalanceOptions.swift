public import KafkaClient

/// What `bench rebalance` does.
public struct RebalanceOptions: Sendable {
    /// Of the group; the last of them leaves and joins again.
    public var members = 3
    /// Each is a join and a leave.
    public var rounds = 50
    /// Nil: members look for news every few milliseconds while a rebalance runs, so that only the coordinator's time is seen; else they learn of
    /// it by heartbeats at this interval, as clients do.
    public var heartbeatInterval: Duration?
    /// The wait between two rebalances.
    public var pause: Duration = .milliseconds(50)
    public var topic = "bench"
    /// The group's name; must not be in use.
    public var group = "bench-rebalance"
    /// A process to measure; must be on this machine.
    public var serverPID: Int32?

    public var client = ClientOptions()

    public init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 2 && members <= 10_000, "--members must be between 2 and 10000")
        try require(rounds >= 1, "--rounds must be at least 1")
    }
}
