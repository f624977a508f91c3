package import KafkaClient

/// The options of `bench consume`.
package struct ConsumeOptions: Sendable {
    package var topic = "bench"
    /// Stop after this many records. If nil, stop at the end offsets that the partitions had when the run started.
    package var records: Int?
    /// Continue past the initial end offsets. Requires ``records``.
    package var follows = false
    /// The number of clients. Each has a share of the partitions and a connection to each leader.
    package var connections = 1
    /// Fetches in flight per connection, each for different partitions.
    package var depth = 1
    /// The size limit of a response.
    package var fetchBytes: Int32 = 50 << 20
    /// The size limit of one partition in a response.
    package var partitionBytes: Int32 = 1 << 20
    package var minBytes: Int32 = 1
    /// How long the server may wait for ``minBytes``.
    package var wait: Duration = .milliseconds(500)
    /// Checks the checksum of each batch.
    package var verifies = false
    package var threads = 1
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(records.map { $0 >= 1 } ?? true, "--records must be at least 1")
        try require(!follows || records != nil, "--follow needs --records: it would never end")
        try require(connections >= 1 && connections <= 10_000, "--connections must be between 1 and 10000")
        try require(depth >= 1, "--depth must be at least 1")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
        try require(fetchBytes >= 1 && partitionBytes >= 1, "--fetch-bytes and --partition-bytes must be at least 1")
    }
}
