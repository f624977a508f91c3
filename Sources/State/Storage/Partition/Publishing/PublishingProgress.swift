import Environment
import NIOCore

/// How far a partition is published, and to which destination. Since `FeatureLevel.publishingPositions`.
package struct PublishingPosition: Hashable, Sendable {
    /// `NAMESPACE/NAME`
    package var destination: String
    /// See `PublishingEvent.opened`. nil until a stream has found the destination.
    package var generation: Int64?
    /// The records below it are stored in the destination, or were skipped.
    package var offset: Int64
    /// The number of offsets that were deleted before they were known to be stored. A reset clears it.
    package var skipped: Int64 = 0
    /// The id of the last `PublishingReset` that was applied; 0 if there was none.
    package var resetID: Int64
    /// Identifies the columns that the last stream was opened with; 0 for raw values.
    package var layout: Int64 = 0

    fileprivate func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(generation ?? .min, offset, skipped, resetID, layout)
        buffer.writeInteger(UInt16(destination.utf8.count))
        buffer.writeString(destination)
    }
}

extension PublishingPosition {
    fileprivate init?(reading bytes: inout ByteBuffer) {
        guard let (generation, offset, skipped, resetID, layout) = bytes.readMultipleIntegers(as: (Int64, Int64, Int64, Int64, Int64).self),
            let length = bytes.readInteger(as: UInt16.self), let destination = bytes.readString(length: Int(length))
        else { return nil }
        self.init(
            destination: destination, generation: generation == .min ? nil : generation, offset: offset, skipped: skipped, resetID: resetID,
            layout: layout)
    }
}

/// The log entries that change ``PublishingProgress``.
enum PublishingCommand: PartitionCommand {
    struct WriteKey { fileprivate init() {} }

    /// The other system has stored the records below the offset. From `FeatureLevel.archive` until `FeatureLevel.publishingPositions`.
    case notePublished(to: Int64)
    /// Replaces the position.
    indirect case move(PublishingPosition)

    private static let offsetKind: UInt8 = 8
    private static let positionKind: UInt8 = 16

    init?(_ frame: CommandFrame) {
        var payload = frame.payload
        if frame.kind == Self.offsetKind, !frame.hasPayload {
            self = .notePublished(to: frame.value)
        } else if frame.kind == Self.positionKind, let position = PublishingPosition(reading: &payload), payload.readableBytes == 0 {
            self = .move(position)
        } else {
            return nil
        }
    }

    var frame: CommandFrame {
        switch self {
        case .notePublished(let offset): return CommandFrame(kind: Self.offsetKind, value: offset)
        case .move(let position):
            var frame = CommandFrame(kind: Self.positionKind)
            position.encode(into: &frame.payload)
            return frame
        }
    }

    func replay(in partition: PartitionState) {
        switch self {
        case .notePublished(let offset):
            partition[publishing: WriteKey()].publishedTo = max(partition.image.publishing.publishedTo, offset)
            partition.requireFeatureLevel(FeatureLevel.archive)
        case .move(let position):
            partition[publishing: WriteKey()] = PublishingProgress(position)
            partition.requireFeatureLevel(FeatureLevel.publishingPositions)
        }
    }
}

/// The section of a partition's image that says how far it is published.
struct PublishingProgress: Hashable, Sendable {
    /// The position's offset, if there is a position.
    fileprivate(set) var publishedTo: Int64 = 0
    /// At most one element. The array costs other partitions one word.
    private var positions: [PublishingPosition] = []

    var position: PublishingPosition? { positions.first }

    init() {}

    init(_ position: PublishingPosition) { (publishedTo, positions) = (position.offset, [position]) }

    init?(reading bytes: inout ByteBuffer, at level: FeatureLevel) {
        guard level >= FeatureLevel.archive else { return }
        guard let offset = bytes.readInteger(as: Int64.self) else { return nil }
        publishedTo = offset
        guard level >= FeatureLevel.publishingPositions else { return }
        guard let count = bytes.readInteger(as: UInt8.self), count <= 1 else { return nil }
        guard count == 1 else { return }
        guard let position = PublishingPosition(reading: &bytes) else { return nil }
        positions = [position]
    }

    func encode(into buffer: inout ByteBuffer, at level: FeatureLevel) {
        if level >= FeatureLevel.archive { buffer.writeInteger(publishedTo) }
        guard level >= FeatureLevel.publishingPositions else { return }
        buffer.writeInteger(UInt8(positions.count))
        position?.encode(into: &buffer)
    }
}
