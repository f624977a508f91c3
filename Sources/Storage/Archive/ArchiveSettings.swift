package import Environment
package import RecordLog

/// A topic's tiered storage settings.
package struct ArchiveSettings: Hashable, Sendable {
    /// Whether new records are uploaded (the inverse of `remote.log.copy.disable`). Archived records are readable either way.
    package var takesRecords = true
    /// How long records also stay on the nodes' disks (`local.retention.ms`); nil for as long as in the archive.
    package var localMilliseconds: Int64?
    /// How many bytes of records also stay on the nodes' disks (`local.retention.bytes`); nil for no limit.
    package var localBytes: Int64?
    /// Whether the topic begins with the records that an earlier cluster archived (`archive.origin`).
    package var isRestored = false
    /// The objects belong to another topic, and this one only reads them.
    package var isReadOnly = false
    /// Whether a restored partition begins after its last missing object. Otherwise it waits until the object is back.
    package var skipsGaps = false
    /// By partition: its end offset at the recovery point that it is restored to. Without one, it is restored whole.
    package var recoveryEnds: [Int64?] = []
    /// Stored with the objects, so that a restore can recreate the topic.
    package var topic: ArchivedTopic

    package init(
        takesRecords: Bool = true, localMilliseconds: Int64? = nil, localBytes: Int64? = nil, isRestored: Bool = false,
        topic: ArchivedTopic = ArchivedTopic()
    ) {
        (self.takesRecords, self.localMilliseconds, self.localBytes) = (takesRecords, localMilliseconds, localBytes)
        (self.isRestored, self.topic) = (isRestored, topic)
    }
}

/// The status of a partition's archive.
package struct ArchiveReport: Hashable, Sendable {
    /// Bytes in the archive.
    package var bytes: Int64
    /// The number of objects in the archive.
    package var objects: Int
    /// The approximate number of bytes that are waiting for upload.
    package var waitingBytes: Int64
    /// How long this node has had the oldest record that is waiting; zero if none is.
    package var oldestWaiting: Duration = .zero
    /// Why the last use of the object store failed; nil if it succeeded.
    package var trouble: String?
}

/// Exponential backoff for retries after the object store has failed.
struct StoreBackoff {
    var pausedUntil = Instant.origin
    private var pause = Self.pauseMin
    /// Why the last attempt failed; nil if it succeeded.
    private(set) var trouble: String?

    private static let pauseMin: Duration = .seconds(1)
    private static let pauseMax: Duration = .seconds(60)

    var isAtLongest: Bool { pause == Self.pauseMax }

    mutating func failed(_ why: String, at now: Instant) {
        trouble = why
        pausedUntil = now + pause
        pause = min(pause * 2, Self.pauseMax)
    }

    /// As ``failed(_:at:)``, and logs the cause unless it is the same as last time.
    mutating func failed(_ why: String, in partition: PartitionState) {
        if trouble != why { partition.environment.log(.warning, "\(partition.name) cannot be archived: \(why)") }
        failed(why, at: partition.environment.clock.now)
    }

    mutating func succeeded() { (trouble, pause) = (nil, Self.pauseMin) }
}

/// What a node may do in the object store at the moment.
package struct ArchiveAccess: Sendable {
    package let store: OwnedArchive
    /// nil if the cluster is not known to own the archive.
    package let ownerEpoch: UInt32?
    /// Whether another cluster is known to own the archive.
    let isForeign: Bool
    /// Why the node cannot write; nil if it can, or is still finding out.
    package let obstacle: String?
    /// The archive that the cluster has recorded as its own.
    let archiveID: String

    package init(_ store: OwnedArchive, archiveID: String, obstacle: String?, mutant: Mutant?) {
        (self.store, self.archiveID, self.obstacle) = (store, archiveID, obstacle)
        switch store.standing {
        case .owned(let epoch): (ownerEpoch, isForeign) = (epoch, false)
        case .foreign(let owner) where mutant == .formerOwnerKeepsWriting: (ownerEpoch, isForeign) = (max(1, owner.epoch - 1), false)
        case .foreign: (ownerEpoch, isForeign) = (nil, true)
        case .unknown, .misplaced: (ownerEpoch, isForeign) = (nil, false)
        }
    }
}

extension OwnedArchive {
    /// Whether another cluster is known to own the archive. It makes no request.
    package var isForeign: Bool { if case .foreign = standing { true } else { false } }

    /// The check before a deletion in a cluster whose feature level has no owners. A restore may have given its archive one. Blocks.
    package func confirmNoOtherOwner() throws(ObjectStoreError) {
        let standing = try check()
        if case .foreign = standing { throw .notOwner(standing.refusal ?? "") }
    }
}
