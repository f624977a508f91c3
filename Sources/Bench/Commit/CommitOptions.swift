public import KafkaClient

/// The options of `bench commit`.
public struct CommitOptions: Sendable {
    /// The topic whose offsets are committed. It is created if it does not exist.
    public var topic = "bench"
    /// The number of partitions, if the topic is created.
    public var partitions: Int32 = 6
    /// Each committer has its own group and connection.
    public var committers = 32
    /// The total over all committers.
    public var commits = 200_000
    /// Partitions in each commit.
    public var offsetsPerCommit = 1
    /// Commits in flight, per committer.
    public var depth = 1
    /// The prefix of the group names.
    public var groupPrefix = "bench-commit"
    public var threads = 1
    /// The server process to measure. It must run on this machine.
    public var serverPID: Int32?

    public var client = ClientOptions()

    public init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(partitions >= 1, "--partitions must be at least 1")
        try require(committers >= 1 && committers <= 10_000, "--committers must be between 1 and 10000")
        try require(commits >= 1, "--commits must be at least 1")
        try require(offsetsPerCommit >= 1 && offsetsPerCommit <= Int(partitions), "--offsets must be between 1 and --partitions")
        try require(depth >= 1, "--depth must be at least 1")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
    }
}
