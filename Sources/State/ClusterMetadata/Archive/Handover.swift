package import ArchiveFormat
import Coordination
package import Environment
package import NIOCore

/// What the earlier owners of an archive have left, and its present owner has not restored yet.
///
/// A restore writes it before it takes ownership, because the new owner replaces the groups' offset files. The restore removes a part once
/// the new owner has archived it. Whatever is left goes on to the next owner.
package struct Handover: Equatable, Sendable {
    /// The groups' offsets for one topic. Of two entries for a group and a partition, the later one counts.
    package struct TopicOffsets: Equatable, Sendable {
        /// For a restore to the recovery point.
        package var atPoint: [RecoveryPoint.GroupOffsets] = []
        /// For a restore of all records.
        package var newest: [RecoveryPoint.GroupOffsets] = []
        /// Why ``newest`` may be incomplete.
        package var losses: [String] = []

        package init() {}
    }

    /// By ``key(of:)``.
    package var topics: [String: TopicOffsets] = [:]
    /// The owner epochs of the cluster manifests whose settings, users, ACLs and quotas wait to be restored, the newest first.
    package var manifestEpochs: [UInt32] = []
    /// Set if the handover is lost. It then has no topics, and names only the manifest of the previous owner.
    package private(set) var loss: String?

    /// The receipt's note for a handover whose loss would not matter.
    private static let emptyNote = "empty"

    package init() {}

    /// The id in the names of a topic's objects. A topic without tiered storage has none that outlasts its restore.
    package static func key(of topic: ClusterManifest.Topic) -> String { topic.isArchived ? topic.id : "name/\(topic.name)" }

    private static func file(of cluster: String) -> RecordedFile { RecordedFile("recovery/handover/\(cluster)", as: .handover) }

    /// Blocks.
    /// - Returns: nil if the owner did not get the archive by a restore.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package static func read(of owner: ArchiveOwner, in store: any ObjectStore) throws -> Handover? {
        let file = file(of: owner.clusterID)
        switch try file.read(in: store) {
        case .absent: return nil
        case .intact(let body, _): return try Handover(decoding: body)
        case .lost(let note):
            var handover = Handover()
            guard note != emptyNote else { return handover }
            handover.loss = file.loss(of: "the file with the offsets that are not restored yet")
            if owner.epoch > 1 { handover.manifestEpochs = [owner.epoch - 1] }
            return handover
        }
    }

    /// Blocks.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`.
    package func write(for cluster: String, at now: WallTime, in store: any ObjectStore) throws {
        let note = topics.isEmpty && manifestEpochs.isEmpty ? Self.emptyNote : ""
        try Self.file(of: cluster).replace(with: encoded, note: note, at: now, in: store)
    }

    // MARK: - Encoding

    package var encoded: ByteBuffer {
        var writer = EntryWriter()
        writer.list(manifestEpochs) { $0.int($1) }
        writer.list(topics.sorted { $0.key < $1.key }) { writer, topic in
            writer.text(topic.key)
            for offsets in [topic.value.atPoint, topic.value.newest] { writer.bytes(RecoveryPoint(offsets: offsets).encoded) }
            writer.list(topic.value.losses) { $0.text($1) }
        }
        return writer.buffer
    }

    /// - Throws: `EntryCodingError`, `ArchiveObjectError`.
    package init(decoding body: ByteBuffer) throws {
        var reader = EntryReader(body)
        manifestEpochs = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.int(UInt32.self) }
        for _ in 0..<(try reader.int(UInt32.self)) {
            let id = try reader.text()
            var offsets = TopicOffsets()
            offsets.atPoint = try RecoveryPoint(decoding: reader.bytes()).offsets
            offsets.newest = try RecoveryPoint(decoding: reader.bytes()).offsets
            offsets.losses = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.text() }
            topics[id] = offsets
        }
    }
}
