public import KafkaClient

/// What `bench transactions` does.
public struct TransactionOptions: Sendable {
    /// Gets the records; made if it is missing.
    public var topic = "bench"
    /// Of the topic, if it is made; each transaction writes to all of them.
    public var partitions: Int32 = 6
    /// Each has a transactional id, a group and connections of its own.
    public var producers = 1
    /// Of all producers together.
    public var transactions = 1000
    /// In each transaction, spread over the partitions.
    public var records = 100
    public var recordBytes = 100
    /// Each transaction also commits an offset of a consumer group.
    public var commitsOffsets = true
    /// Begins the transactional ids.
    public var prefix = "bench-transactions"
    public var threads = 1
    /// Beside each transaction as many bytes are appended and synced here; nil: not.
    public var probeDirectory: String?
    /// A process to measure; must be on this machine.
    public var serverPID: Int32?

    public var client = ClientOptions()

    public init() {}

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
