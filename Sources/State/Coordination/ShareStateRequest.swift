package import Environment
package import NIOCore

/// An administrative operation on the delivery state of one share group in one partition.
package struct ShareStateRequest: Equatable, Sendable {
    package var group: String
    package var partition: RaftGroupID
    package var operation: ShareStateOperation

    package init(group: String, partition: RaftGroupID, operation: ShareStateOperation) {
        self.group = group
        self.partition = partition
        self.operation = operation
    }
}

/// Every operation may be repeated. The `epoch` rises with each decision of the group's coordinator, and fences delayed requests. A
/// negative `startOffset` leaves the choice to `share.auto.offset.reset` at the first fetch.
package enum ShareStateOperation: Equatable, Sendable {
    /// Creates the state, unless it exists.
    case initialize(epoch: Int64, startOffset: Int64)
    /// Creates or replaces the state. An offset past the end is lowered to the end.
    case reset(epoch: Int64, startOffset: Int64)
    case delete(epoch: Int64)
    /// Returns the figures, and the unfinished records from an offset on.
    case describe(from: Int64, rangesMax: Int32)
    /// Makes failed records available again, with a delivery count of 0. `isForced` includes records that are not known to have failed.
    case redrive(offsets: [Int64], isDryRun: Bool, isForced: Bool)
    /// Adds `SavedDeliveries` to a state that a restore has just reset. Since `FeatureLevel.archivedDeliveries`.
    case restore(deliveries: ByteBuffer)
}

/// The result of a ``ShareStateRequest``. -1 stands for none.
package struct ShareStateResult: Equatable, Sendable {
    package var startOffset: Int64 = -1
    package var leaderEpoch: Int32 = 0
    /// The number of unfinished offsets up to the end of the log.
    package var lag: Int64 = -1
    /// The timestamp of the first unfinished record.
    package var oldestTimestamp: Int64 = -1
    package var acquired: Int64 = 0
    /// Records that wait for a retry.
    package var waiting: Int64 = 0
    /// Records whose dead letters are not written yet.
    package var archiving: Int64 = 0
    /// Records that have failed, and can be redriven.
    package var failed: Int64 = 0
    /// Why the last attempt to write dead letters failed.
    package var deadLetterError: String?
    package var unfinished: [UnfinishedRecords] = []
    /// One for each offset of a redrive.
    package var redriven: [RedriveOutcome] = []

    package init() {}
}

/// Consecutive unfinished records in the same state.
package struct UnfinishedRecords: Equatable, Sendable {
    package var firstOffset: Int64 = 0
    package var lastOffset: Int64 = 0
    package var state = UnfinishedState.available
    package var deliveryCount: Int16 = 0
    /// The holder of acquired records.
    package var memberID: String?
    /// When the lock ends or the retry is due, in milliseconds since the epoch; -1 for neither.
    package var dueTimestamp: Int64 = -1
    /// The offset of the record that blocks this one's key; -1 for none, and deep in a backlog, where it is not known.
    package var blockedBy: Int64 = -1

    package init() {}
}

/// The raw values are sent to clients.
package enum UnfinishedState: Int8, Sendable {
    case available, acquired, waiting, archiving, blocked
}

/// The raw values are sent to clients.
package enum RedriveOutcome: Int8, Sendable {
    case redriven
    case alreadyUnfinished
    case notFailed
    /// Retention or compaction has removed the record.
    case expired
    case stateFull
}
