package import KafkaClient

/// The options of `bench commit`.
package struct CommitOptions: Sendable {
    /// The topic whose offsets are committed. It is created if it does not exist.
    package var topic = "bench"
    /// The number of partitions, if the topic is created.
    package var partitions: Int32 = 6
    /// Each committer has its own group and connection.
    package var committers = 32
    /// The total over all committers.
    package var commits = 200_000
    /// Partitions in each commit.
    package var offsetsPerCommit = 1
    /// Commits in flight, per committer.
    package var depth = 1
    /// The prefix of the group names.
    package var groupPrefix = "bench-commit"
    package var threads = 1
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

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
