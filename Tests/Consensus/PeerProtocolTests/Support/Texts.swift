import Environment
import KafkaProtocol
import NIOCore
import PeerProtocol
import Replication

/// Values as texts that are equal if they are.
enum Texts {
    static func text(_ message: PeerMessage) -> String {
        switch message {
        case .frame(let frame): text(frame)
        case .introduction(let introduction): "\(introduction)"
        case .chosen: "chosen"
        }
    }

    static func text(_ frame: PeerFrame) -> String {
        let messages = frame.messages.map { "\($0.group): \($0.message.hashValue) \($0.message.kind)" }
        return "\(frame.lane)\n" + (messages + frame.snapshots.map(text) + frame.notes.map(text)).joined(separator: "\n")
    }

    private static func text(_ message: ForwardingMessage) -> String {
        if case .data(let channel, let bytes) = message { "data \(channel) \(hex(bytes))" } else { "\(message)" }
    }

    private static func text(_ message: SnapshotMessage) -> String {
        let content =
            switch message.content {
            case .answer(.head(let mark, let from, let total, let bytes)): "head \(mark) \(from) \(total) \(hex(bytes))"
            case .answer(.records(let from, let bytes)): "records \(from) \(hex(bytes))"
            case let other: "\(other)"
            }
        return "\(message.group) \(message.from) \(message.to) \(message.number) \(content)"
    }

    private static func text(_ note: PeerNote) -> String {
        switch note {
        case .leaders(let leaders): "\(leaders)"
        case .forwarded(let packet):
            "\(packet.isFromEntry) \(packet.core) \(packet.link) \(packet.token) \(packet.signal) \(packet.acknowledged) \(packet.first) "
                + packet.messages.map(text).joined(separator: " ")
        case .request(let number, let bytes): "request \(number) \(hex(bytes))"
        case .answer(let number, let bytes): "answer \(number) \(hex(bytes))"
        }
    }

    static func hex(_ bytes: ByteBuffer) -> String {
        bytes.readableBytesView.map { String(0x100 + Int($0), radix: 16).dropFirst() }.joined()
    }
}

extension PeerMessage {
    /// The message's bytes without its length.
    func bytes(version: Int16 = PeerMessage.versions.upperBound) throws -> ByteBuffer {
        var writer = WireWriter()
        guard var all = try encode(version: version, with: &writer).joined(), let length = all.readInteger(as: Int32.self),
            Int(length) == all.readableBytes
        else { throw ProtocolError.unwritable }
        return all
    }
}
