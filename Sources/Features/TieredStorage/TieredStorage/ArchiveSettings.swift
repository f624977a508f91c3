package import ArchiveFormat
package import Storage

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
    /// Whether a restored partition begins after its last missing object. Otherwise it waits until the object is back.
    package var skipsGaps = false
    /// By partition: its end offset at the recovery point that it is restored to. Without one, it is restored whole.
    package var recoveryEnds: [Int64?] = []
    /// For a restored topic: a leader epoch below all of its own, and not below any of its origin.
    package var restoredEpoch: Int32?
    /// The owner whose manifests are restored; nil for the latest.
    package var restoredOwnerEpoch: UInt32?
    /// Stored with the objects, so that a restore can recreate the topic.
    package var topic: ArchivedTopic

    package init(
        takesRecords: Bool = true, localMilliseconds: Int64? = nil, localBytes: Int64? = nil, isRestored: Bool = false,
        topic: ArchivedTopic = ArchivedTopic()
    ) {
        self.takesRecords = takesRecords
        self.localMilliseconds = localMilliseconds
        self.localBytes = localBytes
        self.isRestored = isRestored
        self.topic = topic
    }
}

/// Tiered storage's part of a partition's settings. It is a class, so that a lookup does not copy it.
package final class ArchiveTarget: FeatureSettings {
    /// Whose objects the partition has in the archive.
    package enum Objects: Sendable {
        case own
        /// An earlier cluster's, which become its own when it has been restored.
        case adopted
        /// Another topic's, which it only reads.
        case borrowed
    }

    /// nil if the topic has disabled tiered storage. The other fields stay the same then.
    let archive: ArchiveSettings?
    let objects: Objects
    /// The name and the id under which a restored topic's objects are stored.
    let origin: (topic: String, topicID: String)?

    /// The uploader follows `PartitionSettings.isArchived` instead, and also visits partitions that have only objects left.
    package var needsTurns: Bool { false }

    package init(_ archive: ArchiveSettings?, objects: Objects = .own, origin: (topic: String, topicID: String)? = nil) {
        self.archive = archive
        self.objects = objects
        self.origin = origin
    }
}

extension PartitionSettings {
    var archiveTarget: ArchiveTarget? { features[.archive] as? ArchiveTarget }
    /// nil if the topic does not use tiered storage.
    var archive: ArchiveSettings? { archiveTarget?.archive }

    /// Locates the partition's objects in the archive.
    package var place: ArchivePlace {
        let origin = archiveTarget?.origin
        return ArchivePlace(topic: origin?.topic ?? topicName, topicID: origin?.topicID ?? topicID, partition: index)
    }
}
