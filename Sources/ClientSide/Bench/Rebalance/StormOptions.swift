package import KafkaClient

/// The options of `bench rebalance --storm-members`.
package struct StormOptions: Sendable {
    /// The size of the group that rebalances continuously.
    package var members = 1000
    /// The client software that its members report. Martlet holds the heartbeats of this client open. Other clients learn of a rebalance at
    /// their next heartbeat, every 3 s.
    package var software = (name: "librdkafka", version: "2.6.0")
    /// The total number of members in the other groups, which have three each.
    package var neighbours = 30
    package var heartbeatInterval: Duration = .milliseconds(100)
    /// How long the neighbours are measured, first without the storm and then during it.
    package var measured: Duration = .seconds(10)
    /// The protocol of the large group. The neighbours are always classic, because a heartbeat that is held open has no useful latency.
    package var groupProtocol = BenchGroupProtocol.classic
    /// With the consumer protocol, the fewest partitions that the topic must have. It needs one for each member of a group anyway.
    package var partitions = 6
    package var topic = "bench"
    /// The prefix of the group names.
    package var groupPrefix = "bench-storm"
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 1 && members <= 100_000, "--storm-members must be between 1 and 100000")
        try require(neighbours >= 3 && neighbours <= 100_000, "--neighbours must be between 3 and 100000")
        try require(heartbeatInterval > .zero, "--heartbeat must be above 0")
        try require(measured > .zero, "--seconds must be above 0")
    }
}
