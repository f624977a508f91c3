import Environment
import NIOCore
import Replication

/// Records how far a partition is published to another system's topic, so that the next leader continues there.
package struct PartitionPublishing {
    let partition: PartitionState

    /// Whether this node publishes the partition now.
    package var isActive: Bool {
        partition.isLeading && partition.settings.published != nil && !partition.isToBeRestored
            && partition.replica.featureLevel >= FeatureLevel.archive
    }

    /// The first offset that the other system is not known to have stored.
    package var publishedTo: Int64 { max(partition.image.publishing.publishedTo, partition.logStart) }

    /// The number of records from ``publishedTo`` on; nil if this node does not publish the partition.
    var unpublishedCount: Int64? { isActive ? partition.highWatermark - publishedTo : nil }

    package func notePublished(to offset: Int64) {
        guard offset > partition.image.publishing.publishedTo, partition.isLeading else { return }
        partition.proposeQuietly(PublishingCommand.notePublished(to: offset))
    }
}

/// The log entry that advances ``PublishingProgress``.
enum PublishingCommand: PartitionCommand {
    struct WriteKey { fileprivate init() {} }

    /// The other system has stored the records below the offset. Since `FeatureLevel.archive`.
    case notePublished(to: Int64)

    private static let kind: UInt8 = 8

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, !frame.hasPayload else { return nil }
        self = .notePublished(to: frame.value)
    }

    private var offset: Int64 {
        switch self {
        case .notePublished(let offset): offset
        }
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind, value: offset) }

    func replay(in partition: PartitionState) {
        partition[publishing: WriteKey()].publishedTo = max(partition.image.publishing.publishedTo, offset)
        partition.requireFeatureLevel(FeatureLevel.archive)
    }
}

/// The section of a partition's image that says how far it is published.
struct PublishingProgress: Hashable, Sendable {
    /// The other system has stored all records below this offset.
    fileprivate(set) var publishedTo: Int64 = 0

    init() {}

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.archive else { return }
        guard let offset = bytes.readInteger(as: Int64.self) else { return nil }
        publishedTo = offset
    }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level >= FeatureLevel.archive { buffer.writeInteger(publishedTo) }
    }
}
