package import KafkaClient

/// The options of `bench groups`.
package struct GroupsOptions: Sendable {
    /// The total over all groups; may be 0. Each member has its own connection.
    package var members = 1000
    package var groups = 100
    package var heartbeatInterval: Duration = .milliseconds(3000)
    package var sessionTimeout: Duration = .seconds(45)
    /// How long heartbeats are measured once all groups are stable.
    package var measured: Duration = .seconds(10)
    /// How often a member of the first group rejoins after that; may be 0.
    package var changes = 0
    /// The number of further groups that measure how much the others disturb them; may be 0.
    package var bystanders = 0
    /// The number of groups without members for which offsets are committed first; may be 0.
    package var offsetGroups = 0
    /// The total number of offsets over those groups.
    package var offsets = 0
    /// How many times ListGroups is timed at the end; may be 0.
    package var lists = 5
    package var groupProtocol = BenchGroupProtocol.classic
    /// With the consumer protocol, the fewest partitions that the topic must have. It needs one for each member of a group anyway.
    package var partitions = 6
    /// The topic to subscribe to and commit offsets for. It is created if it does not exist and is needed.
    package var topic = "bench"
    /// The prefix of the group names.
    package var groupPrefix = "bench-groups"
    package var threads = 1
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

    /// The number of offsets for each of the ``offsetGroups``.
    var offsetsPerGroup: Int { offsetGroups > 0 ? (offsets + offsetGroups - 1) / offsetGroups : 0 }

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 0 && members <= 100_000, "--members must be between 0 and 100000")
        try require(members == 0 || (groups >= 1 && groups <= members), "--groups must be between 1 and --members")
        try require(changes >= 0, "--changes must not be negative")
        try require(bystanders >= 0 && bystanders <= 1000, "--bystanders must be between 0 and 1000")
        try require(members > 0 || (changes == 0 && bystanders == 0), "--changes and --bystanders need --members")
        try require(heartbeatInterval > .zero, "--heartbeat must be above 0")
        try require(offsetGroups >= 0 && offsets >= 0, "--offset-groups and --offsets must not be negative")
        try require((offsetGroups == 0) == (offsets == 0), "--offset-groups and --offsets must be given together")
        try require(offsetsPerGroup <= 10_000, "--offsets must be at most 10000 per group of --offset-groups")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
    }
}
