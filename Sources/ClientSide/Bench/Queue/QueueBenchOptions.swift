package import KafkaClient

/// The options of `bench queue`.
package struct QueueBenchOptions: Sendable {
    /// It is created if it does not exist. Only the records of this run are read.
    package var topic = "bench-queue"
    package var partitions: Int32 = 1
    package var workers = 8
    package var records = 1_000_000
    package var recordBytes = 100
    /// The records in each produced batch, and in each fetch of a worker.
    package var batchRecords: Int32 = 500
    /// If above 0, the records have that many keys, and the group keeps the order of each.
    package var keys = 0
    /// If set, that many records per second are produced while the workers run, and the run measures latency.
    package var rate: Double?
    /// Whether the workers release every record, so that all of them wait for a retry.
    package var releases = false
    package var threads = 1
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?
    package var client = ClientOptions()

    package init() {}

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(partitions >= 1 && records >= 1, "--partitions and --records must be at least 1")
        try require((1...10_000).contains(workers), "--workers must be between 1 and 10000")
        try require((8...100_000).contains(recordBytes), "--record-bytes must be between 8 and 100000")
        try require((1...1_000_000).contains(batchRecords), "--batch-records must be between 1 and 1000000")
        try require(keys >= 0, "--keys must be at least 0")
        try require((0.1...100_000).contains(rate ?? 1), "--rate must be between 0.1 and 100000")
        try require(!releases || (keys == 0 && rate == nil), "--release excludes --keys and --rate")
        try require((1...64).contains(threads), "--threads must be between 1 and 64")
    }
}
