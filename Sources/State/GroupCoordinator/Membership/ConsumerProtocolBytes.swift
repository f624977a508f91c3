import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// The subscriptions and assignments that classic consumers exchange: a 16-bit version, and then the message.
enum ConsumerProtocolBytes {
    /// The protocol type of consumers.
    static let protocolType = "consumer"

    /// Nil if the bytes cannot be parsed. An unknown version is parsed as the newest known one, because later versions only append fields.
    static func parse<Message: WireMessage>(_: Message.Type, from bytes: Bytes) -> (message: Message, version: Int16)? {
        var buffer = ByteBuffer(bytes: bytes)
        guard let announced = buffer.readInteger(as: Int16.self), announced >= 0 else { return nil }
        let version = min(announced, Message.versions.upperBound)
        do throws(ProtocolError) {
            return (try Message.decode(prefixOf: buffer, version: version), version)
        } catch {
            return nil
        }
    }

    /// - Parameter message: its strings must be names of topics, which always fit.
    static func encode(_ message: some WireMessage, version: Int16) -> ByteBuffer {
        var bytes = ByteBuffer(integer: version)
        do throws(ProtocolError) {
            if var body = try message.encode(version: version).joined() { bytes.writeBuffer(&body) }
        } catch {
            violated("a subscription or assignment of existing topics must be encodable")
        }
        return bytes
    }
}
