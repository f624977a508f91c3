public import KafkaClient

/// What `bench rebalance --storm-members` does.
public struct StormOptions: Sendable {
    /// Of the one group that rebalances without a pause.
    public var members = 1000
    /// What its members say they are: one whose heartbeats Martlet holds open. Others hear of a rebalance at their next heartbeat, every 3 s.
    public var software = (name: "librdkafka", version: "2.6.0")
    /// Of the groups beside it, together; three in each.
    public var neighbours = 30
    public var heartbeatInterval: Duration = .milliseconds(100)
    /// How long the neighbours are measured, first in peace and then in the storm.
    public var measured: Duration = .seconds(10)
    public var topic = "bench"
    /// Begins the names of the groups.
    public var groupPrefix = "bench-storm"
    /// A process to measure; must be on this machine.
    public var serverPID: Int32?

    public var client = ClientOptions()

    public init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 1 && members <= 100_000, "--storm-members must be between 1 and 100000")
        try require(neighbours >= 3 && neighbours <= 100_000, "--neighbours must be between 3 and 100000")
        try require(heartbeatInterval > .zero, "--heartbeat must be above 0")
        try require(measured > .zero, "--seconds must be above 0")
    }
}
