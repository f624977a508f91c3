package import KafkaClient

/// The options of `bench rebalance`.
package struct RebalanceOptions: Sendable {
    /// The size of the group. Its last member leaves and rejoins.
    package var members = 3
    /// A round is one leave and one join.
    package var rounds = 50
    /// The interval of the heartbeats by which members learn of a rebalance, as real clients do. If nil, they send one every few
    /// milliseconds during a rebalance, so that only the coordinator's time is measured.
    package var heartbeatInterval: Duration?
    /// The wait between two rebalances.
    package var pause: Duration = .milliseconds(50)
    package var groupProtocol = BenchGroupProtocol.classic
    /// With the consumer protocol, the fewest partitions that the topic must have. It needs one for each member of a group anyway.
    package var partitions = 6
    package var topic = "bench"
    /// The group's name; must not be in use.
    package var group = "bench-rebalance"
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 2 && members <= 10_000, "--members must be between 2 and 10000")
        try require(rounds >= 1, "--rounds must be at least 1")
    }
}
