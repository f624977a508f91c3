import KafkaClient
import KafkaProtocol
import NIOCore

/// The values of the clients' `group.protocol`.
package enum BenchGroupProtocol: String, CaseIterable, Codable, Sendable {
    case classic, consumer
}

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
    /// The topic whose partitions the server assigns. nil selects the classic protocol, for which the topic need not exist.
    var assignedTopic: (id: KafkaUUID, partitionCount: Int)?

    /// Selects the consumer protocol, and creates the topic if it does not exist.
    ///
    /// - Parameter partitions: the fewest that the topic must have.
    mutating func useConsumerProtocol(partitions: Int, bootstrap: [BrokerAddress], options: ClientOptions) async throws(KafkaClientError) {
        let client = KafkaClient(bootstrap: bootstrap, options: options)
        let found = try await client.ensureTopic(NewTopic(name: topic, partitions: Int32(clamping: partitions)))
        await client.close()
        guard found.partitions.count >= partitions else {
            throw .invalid(
                "topic \(topic) has \(found.partitions.count) partitions, but \(partitions) are needed: choose another with --topic")
        }
        assignedTopic = (found.id, found.partitions.count)
    }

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
