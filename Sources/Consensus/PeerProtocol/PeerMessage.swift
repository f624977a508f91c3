package import KafkaProtocol
package import NIOCore
package import Replication

/// A message between nodes on an established connection.
package enum PeerMessage: Sendable {
    case frame(PeerFrame)
    /// Control lane only: the sender's introduction has changed.
    case introduction(PeerIntroduction)
    /// The first message on the control lane, from the node with the lower id: this is the connection that both nodes keep.
    case chosen

    /// The supported protocol versions. Two nodes use the newest that both support. A release that adds a version also supports the
    /// previous release's, to allow rolling upgrades.
    package static let versions: ClosedRange<Int16> = 2...2

    /// Reads a message that fills `bytes`, without the length before it. Byte fields share the memory of `bytes`.
    package init(decoding bytes: ByteBuffer, version: Int16) throws(ProtocolError) {
        self = try WireReader.open(bytes) { reader throws(ProtocolError) in
            let message = try PeerMessage(from: &reader, version: version)
            try reader.finish()
            return message
        }
    }

    /// Encodes the message with a length prefix. Long byte fields become separate buffers, and are not copied.
    ///
    /// - Parameter writer: must be empty; it is left empty, with its memory kept.
    /// - Throws: ``ProtocolError/unwritable`` if the version cannot represent the message, or the message exceeds 2 GiB.
    package func encode(version: Int16, with writer: inout WireWriter) throws(ProtocolError) -> WireOutput {
        writer.beginFrame()
        write(to: &writer, version: version)
        return try writer.takeFrame()
    }
}
