package import NIOCore

/// The content of an entry in a partition's Raft log: a record batch, or a command of one of the partition's parts.
///
/// A batch is the entry itself, with its final base offset, so its bytes are never copied. Its first byte is zero, because offsets stay
/// below 2^56. Every other entry is a ``CommandFrame``.
enum PartitionEntry: Equatable, Sendable {
    case batch(ByteBuffer)
    case openingBatch(OpeningBatchCommand)
    case marker(MarkerCommand)
    case producers(ProducerCommand)
    case abortIndex(AbortIndexCommand)
    case retention(RetentionCommand)
    case compaction(CompactionCommand)
    case feature(FeatureEntry)

    /// The batch that the entry appends to the log, if any.
    var batch: ByteBuffer? {
        switch self {
        case .batch(let bytes): bytes
        case .openingBatch(let opening): opening.batch
        case .marker(let marker): marker.batch
        default: nil
        }
    }

    var encoded: ByteBuffer {
        switch self {
        case .batch(let bytes): bytes
        case .openingBatch(let command): command.frame.encoded
        case .marker(let command): command.frame.encoded
        case .producers(let command): command.frame.encoded
        case .abortIndex(let command): command.frame.encoded
        case .retention(let command): command.frame.encoded
        case .compaction(let command): command.frame.encoded
        case .feature(let entry): entry.command.frame.encoded
        }
    }

    /// nil if the kind or the version is unknown. A newer release may have written the entry, so the replica must halt.
    init?(decoding bytes: ByteBuffer, sections: [any FeatureSection.Type]) {
        if bytes.getInteger(at: bytes.readerIndex, as: UInt8.self) == 0 {
            self = .batch(bytes)
        } else if let frame = CommandFrame(decoding: bytes), let command = Self.command(in: frame, of: sections) {
            self = command
        } else {
            return nil
        }
    }

    private static func command(in frame: CommandFrame, of sections: [any FeatureSection.Type]) -> PartitionEntry? {
        if let command = OpeningBatchCommand(frame) { return .openingBatch(command) }
        if let command = MarkerCommand(frame) { return .marker(command) }
        if let command = ProducerCommand(frame) { return .producers(command) }
        if let command = AbortIndexCommand(frame) { return .abortIndex(command) }
        if let command = RetentionCommand(frame) { return .retention(command) }
        if let command = CompactionCommand(frame) { return .compaction(command) }
        for section in sections {
            for type in section.commands {
                if let command = type.init(frame) { return .feature(FeatureEntry(command: command)) }
            }
        }
        return nil
    }
}

/// Why a committed entry cannot be applied.
struct InvalidEntry: Error {
    var reason: String
}

/// The log entries that one part of a partition owns. The module's README lists the kinds that are in use.
///
/// A new kind needs a feature level. The leader proposes it only when the cluster has that level. If it adds to the image, its replay calls
/// ``PartitionImage/requireFeatureLevel(_:)``.
package protocol PartitionCommand: Equatable, Sendable {
    /// The part of the image that the command changes.
    associatedtype Section: PartitionSection

    /// nil if the frame belongs to another part, or is invalid.
    init?(_ frame: CommandFrame)
    var frame: CommandFrame { get }
    /// Whether retention and other housekeeping wait while the command is in flight.
    var delaysHousekeeping: Bool { get }
}

extension PartitionCommand {
    package var delaysHousekeeping: Bool { true }
}

/// The encoding that all commands share: a kind from 1 to 255, a version byte, a 64-bit value, and for some kinds a payload.
package struct CommandFrame {
    package var kind: UInt8
    package var value: Int64
    package var payload: ByteBuffer

    private static let version: UInt8 = 1
    private static let headerBytes = 10

    package init(kind: UInt8, value: Int64 = 0, payload: ByteBuffer = ByteBuffer()) {
        self.kind = kind
        self.value = value
        self.payload = payload
    }

    package var hasPayload: Bool { payload.readableBytes > 0 }

    var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(Self.headerBytes + payload.readableBytes)
        buffer.writeMultipleIntegers(kind, Self.version, value)
        buffer.writeImmutableBuffer(payload)
        return buffer
    }
}

extension CommandFrame {
    /// nil if the bytes are too short, or of another version.
    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let (kind, version, value) = bytes.readMultipleIntegers(as: (UInt8, UInt8, Int64).self), version == Self.version else {
            return nil
        }
        self.init(kind: kind, value: value, payload: bytes.slice())
    }
}
