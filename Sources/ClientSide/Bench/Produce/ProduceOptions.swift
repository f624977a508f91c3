package import KafkaClient
package import KafkaRecords

/// The options of `bench produce`.
package struct ProduceOptions: Sendable {
    package var topic = "bench"
    /// The number of partitions to write to, and to create if the topic does not exist.
    package var partitions: Int32 = 6
    package var replicationFactor: Int16?
    package var records = 1_000_000
    /// Bytes of each record's value.
    package var recordBytes = 100
    /// The number of distinct keys per client and partition; 0 for no keys.
    package var keys = 0
    /// A batch is sent when one more record would exceed this many bytes, ...
    package var batchBytes = 1_000_000
    /// ... or when it has this many records, ...
    package var batchRecords = 10_000
    /// ... or when its first record has waited this long. This matters only with a rate: otherwise another record is always ready.
    package var linger: Duration = .milliseconds(5)
    /// -1 (all), 0 or 1.
    package var acks: Int16 = -1
    package var codec: CompressionCodec = .none
    /// The number of clients. Each has a connection to each leader.
    package var connections = 1
    /// Requests in flight, per connection.
    package var depth = 5
    /// Send batches with sequence numbers (KIP-98), at most five in flight per partition.
    package var isIdempotent = false
    /// The duration of each client's transactions; nil for no transactions.
    package var transactionLength: Duration?
    /// Records per second over all connections; nil for no limit.
    package var rate: Double?
    /// Whether batches have sequence numbers.
    var isNumbered: Bool { isIdempotent || transactionLength != nil }
    /// Threads of the load generator.
    package var threads = 1
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?
    /// A directory in which to append and sync between requests, for comparison. Requires one connection with depth 1.
    package var probeDirectory: String?

    package var client = ClientOptions()

    package init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(partitions >= 1, "--partitions must be at least 1")
        try require(records >= 1, "--records must be at least 1")
        try require(recordBytes >= 0 && recordBytes <= 512 << 20, "--record-bytes must be between 0 and 536870912")
        try require(keys >= 0, "--keys must be at least 0")
        try require(batchBytes >= 1 && batchBytes <= 512 << 20, "--batch-bytes must be between 1 and 536870912")
        try require(batchRecords >= 1 && batchRecords <= 1_000_000, "--batch-records must be between 1 and 1000000")
        try require([-1, 0, 1].contains(acks), "--acks must be all, 0 or 1")
        try require(connections >= 1 && connections <= 10_000, "--connections must be between 1 and 10000")
        try require(depth >= 1, "--depth must be at least 1")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
        try require(rate.map { $0 > 0 } ?? true, "--rate must be above 0")
        try require(!isIdempotent || acks == -1, "--idempotent needs --acks all")
        try require(transactionLength.map { $0 > .zero && acks == -1 } ?? true, "--transaction-ms must be above 0, and needs --acks all")
        if probeDirectory != nil {
            try require(connections == 1 && depth == 1, "--probe-dir compares single requests: use it with --connections 1 --depth 1")
        }
    }
}
