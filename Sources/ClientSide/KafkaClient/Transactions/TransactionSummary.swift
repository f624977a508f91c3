/// One entry in a listing of transactional ids.
public struct TransactionSummary: Sendable {
    public var id: String
    public var producerID: Int64
    /// As Kafka names it: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort.
    public var state: String
    /// The node that coordinates it.
    public var coordinator: Int32

    /// Whether a transaction is ongoing, or its markers have not all been written yet.
    public var isOpen: Bool { Self.openStates.contains(state) }

    static let openStates = ["Ongoing", "PrepareCommit", "PrepareAbort"]
}

/// A transactional id, and its last transaction.
public struct TransactionDescription: Sendable {
    public var summary: TransactionSummary
    public var producerEpoch: Int16
    public var timeoutMs: Int32
    /// When the transaction began; nil if there has been none yet.
    public var startedAtMs: Int64?
    /// The partitions in the transaction. Empty once it has ended.
    public var partitions: [TopicPartition]
}

/// The oldest open transaction in a partition, which blocks read_committed consumers.
public struct OldestTransaction: Sendable {
    /// The offset of the transaction's first record in the partition. No read_committed consumer can read past it.
    public var offset: Int64
    public var producerID: Int64
    public var producerEpoch: Int16
    public var coordinatorEpoch: Int32
}
