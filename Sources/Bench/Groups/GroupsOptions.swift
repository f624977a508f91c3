public import KafkaClient

/// What `bench groups` does.
public struct GroupsOptions: Sendable {
    /// Of all groups together, each with a connection of its own; 0: none.
    public var members = 1000
    public var groups = 100
    public var heartbeatInterval: Duration = .milliseconds(3000)
    public var sessionTimeout: Duration = .seconds(45)
    /// How long heartbeats are measured once all groups are stable.
    public var measured: Duration = .seconds(10)
    /// Groups without members that get committed offsets first; 0: none.
    public var offsetGroups = 0
    /// Of all of them together.
    public var offsets = 0
    /// How often ListGroups is timed at the end; 0: not at all.
    public var lists = 5
    /// What the members subscribe to and offsets are committed for; made if it is missing and offsets are wanted.
    public var topic = "bench"
    /// Begins the names of the groups.
    public var groupPrefix = "bench-groups"
    public var threads = 1
    /// A process to measure; must be on this machine.
    public var serverPID: Int32?

    public var client = ClientOptions()

    public init() {}

    /// Of each of the groups that get offsets.
    var offsetsPerGroup: Int { offsetGroups > 0 ? (offsets + offsetGroups - 1) / offsetGroups : 0 }

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(members >= 0 && members <= 100_000, "--members must be between 0 and 100000")
        try require(members == 0 || (groups >= 1 && groups <= members), "--groups must be between 1 and --members")
        try require(heartbeatInterval > .zero, "--heartbeat must be above 0")
        try require(offsetGroups >= 0 && offsets >= 0, "--offset-groups and --offsets must not be negative")
        try require((offsetGroups == 0) == (offsets == 0), "--offset-groups and --offsets must be given together")
        try require(offsetsPerGroup <= 10_000, "--offsets must be at most 10000 per group of --offset-groups")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
    }
}
