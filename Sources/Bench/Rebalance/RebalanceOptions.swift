public import KafkaClient

/// The options of `bench rebalance`.
public struct RebalanceOptions: Sendable {
    /// The size of the group. Its last member leaves and rejoins.
    public var members = 3
    /// A round is one leave and one join.
    public var rounds = 50
    /// The interval of the heartbeats by which members learn of a rebalance, as real clients do. If nil, they send one every few
    /// milliseconds during a rebalance, so that only the coordinator's time is measured.
    public var heartbeatInterval: Duration?
    /// The wait between two rebalances.
    public var pause: Duration = .milliseconds(50)
    public var topic = "bench"
    /// The group's name; must not be in use.
    public var group = "bench-rebalance"
    /// The server process to measure. It must run on this machine.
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
