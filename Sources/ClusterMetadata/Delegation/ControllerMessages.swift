import Coordination
import NIOCore

/// What a node asks of the one that leads the metadata.
enum ControllerRequest {
    /// Take these commands, if yours is the version that they were decided on.
    case propose(version: UInt64, commands: [ByteBuffer])
    /// Which version is the newest?
    case confirm

    private enum Kind: UInt8 {
        case propose = 1
        case confirm
    }

    var encoded: ByteBuffer {
        var writer = EntryWriter()
        switch self {
        case .propose(let version, let commands):
            writer.int(Kind.propose.rawValue)
            writer.int(version)
            writer.list(commands) { $0.bytes($1) }
        case .confirm: writer.int(Kind.confirm.rawValue)
        }
        return writer.buffer
    }

    init(decoding bytes: ByteBuffer) throws(EntryCodingError) {
        var reader = EntryReader(bytes)
        let kind: UInt8 = try reader.int()
        switch Kind(rawValue: kind) {
        case .propose:
            self = .propose(
                version: try reader.int(),
                commands: try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try reader.bytes() })
        case .confirm: self = .confirm
        case nil: throw EntryCodingError(description: "a controller request of unknown kind \(kind): sent by a newer Martlet")
        }
    }
}

/// What it answers. Whether commands were taken is not told: the log tells it.
enum ControllerResponse: UInt8 {
    /// The newest committed version; what was decided on another is void.
    case stands = 1
    /// This node does not lead the metadata.
    case notController
    /// Its disk is full.
    case diskFull
    /// Too much waits to be committed.
    case overloaded
    /// It does not understand the commands.
    case unreadable

    func encoded(version: UInt64) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(rawValue)
        writer.int(version)
        return writer.buffer
    }

    static func decode(_ bytes: ByteBuffer) throws(EntryCodingError) -> (ControllerResponse, version: UInt64) {
        var reader = EntryReader(bytes)
        let kind: UInt8 = try reader.int()
        guard let answer = ControllerResponse(rawValue: kind) else {
            throw EntryCodingError(description: "a controller response of unknown kind \(kind): sent by a newer Martlet")
        }
        return (answer, try reader.int())
    }
}
