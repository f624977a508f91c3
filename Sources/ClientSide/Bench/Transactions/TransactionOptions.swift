package import KafkaClient

/// The options of `bench transactions`.
package struct TransactionOptions: Sendable {
    /// The topic to write to. It is created if it does not exist.
    package var topic = "bench"
    /// The number of partitions, if the topic is created. Each transaction writes to all partitions.
    package var partitions: Int32 = 6
    /// Each producer has its own transactional id, group and connections.
    package var producers = 1
    /// The total over all producers.
    package var transactions = 1000
    /// Records per transaction, spread over the partitions.
    package var records = 100
    package var recordBytes = 100
    /// Whether each transaction also commits a consumer group offset.
    package var commitsOffsets = true
    /// The prefix of the transactional ids.
    package var prefix = "bench-transactions"
    package var threads = 1
    /// A directory in which to append and sync one partition's share of the bytes before each transaction, for comparison; nil for none.
    package var probeDirectory: String?
    /// The server process to measure. It must run on this machine.
    package var serverPID: Int32?

    package var client = ClientOptions()

    package init() {}

    /// All partitions get the same batch, so a remainder of ``records`` is not written.
    func records(inEachOf partitions: Int) -> Int { max(1, records / partitions) }

    /// - Throws: ``KafkaClientError/invalid(_:)`` naming the flag.
    func validate() throws(KafkaClientError) {
        func require(_ holds: Bool, _ why: String) throws(KafkaClientError) { if !holds { throw .invalid(why) } }
        try require(partitions >= 1, "--partitions must be at least 1")
        try require(producers >= 1 && producers <= 1000, "--producers must be between 1 and 1000")
        try require(transactions >= 1, "--transactions must be at least 1")
        try require(records >= Int(partitions), "--records must be at least the number of partitions")
        try require(recordBytes >= 1 && recordBytes <= 100_000, "--record-bytes must be between 1 and 100000")
        try require(threads >= 1 && threads <= 64, "--threads must be between 1 and 64")
        if probeDirectory != nil { try require(producers == 1, "--probe-dir compares single transactions: use it with --producers 1") }
    }
}
