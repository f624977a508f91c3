package import KafkaProtocol
package import NIOCore
package import Replication

/// What one node says to another by an open connection.
package enum PeerMessage: Sendable {
    case frame(PeerFrame)
    /// Of the control lane: what I say of myself has changed.
    case introduction(PeerIntroduction)
    /// Of the control lane, and first: of the connections between us this is the one that counts. Said by the node of the lower id.
    case chosen

    /// The versions of the protocol that this program speaks. Two nodes speak the newest that both know. A release that begins a new one also speaks
    /// that of the release before, so that nodes can be replaced one by one.
    package static let versions: ClosedRange<Int16> = 1...1

    /// Reads a message that fills `bytes`, without the length before it. Byte fields share the memory of `bytes`.
    package init(decoding bytes: ByteBuffer, version: Int16) throws(ProtocolError) {
        self = try WireReader.open(bytes) { reader throws(ProtocolError) in
            let message = try PeerMessage(from: &reader, version: version)
            try reader.finish()
            return message
        }
    }

    /// The message with its length before it. Long byte fields are pieces of their own, not copied.
    ///
    /// - Parameter writer: must be empty; it is left empty, with its memory kept.
    /// - Throws: ``ProtocolError/unwritable`` if the version does not have what is to be said, or the message is above 2 GiB.
    package func encode(version: Int16, with writer: inout WireWriter) throws(ProtocolError) -> WireOutput {
        writer.beginFrame()
        write(to: &writer, version: version)
        return try writer.takeFrame()
    }
}
