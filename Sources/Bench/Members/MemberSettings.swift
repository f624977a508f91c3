import KafkaClient
import KafkaProtocol
import NIOCore

/// The settings that all members of a benchmark share.
struct MemberSettings: Sendable {
    var sessionTimeoutMilliseconds: Int32 = 45_000
    var rebalanceTimeoutMilliseconds: Int32 = 60_000
    /// Zero disables periodic heartbeats.
    var heartbeatInterval: TimeAmount
    /// The topic to subscribe to.
    var topic = "bench"
    /// How long to wait for a response before giving up on the server.
    var patience: Duration

    /// A subscription that is unique to `number`, so that the server does not treat a join as a repeat of the last one.
    func metadata(_ number: Int) throws(ProtocolError) -> ByteBuffer {
        var bytes = try ConsumerProtocol.subscription(to: [topic])
        // Replace the null user data (-1) at the end with the number.
        bytes.moveWriterIndex(to: bytes.writerIndex - 4)
        bytes.writeInteger(Int32(8))
        bytes.writeInteger(Int64(number))
        return bytes
    }

    /// The leader's assignment for the member at this index: one partition.
    func assignment(_ place: Int) throws(ProtocolError) -> ByteBuffer {
        try ConsumerProtocol.assignment(of: [TopicPartition(topic, Int32(clamping: place))])
    }
}
