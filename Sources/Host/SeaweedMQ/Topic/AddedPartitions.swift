import NIOCore
import SwiftProtobuf

/// Adds partitions to a SeaweedMQ topic, and leaves the existing ones and their records as they are.
///
/// `ConfigureTopic` would replace all partitions with empty ones. So the new ones are appended to the topic's `topic.conf`, with ranges
/// past the end of the ring. Subscribers read them like the others. The Kafka gateway does not, because it expects equal ranges.
enum AddedPartitions {
    private static let fileName = "topic.conf"
    private static let listName = "brokerPartitionAssignments"

    /// Brokers notice the change within 30 s.
    static func extend(_ topic: MQTopic, to count: Int, _ hub: PublisherHub) -> EventLoopFuture<Void> {
        let bound = NIOLoopBound(hub, eventLoop: hub.loop)
        return hub.filer.content(of: "\(topic.directory)/\(fileName)")
            .flatMapThrowing { try configuration($0 ?? ByteBuffer(), extendedTo: count) }
            .flatMap { (content: [UInt8]?) in
                guard let content else { return bound.value.loop.makeSucceededVoidFuture() }
                return bound.value.writer.write(content, as: fileName, in: topic.directory)
            }
    }

    /// Keeps all other fields of the file. A new partition gets the generation and the brokers of an existing one.
    /// - Returns: nil if the topic has that many partitions.
    static func configuration(_ file: ByteBuffer, extendedTo count: Int) throws -> [UInt8]? {
        guard case .success(var topic) = Result(catching: { try Google_Protobuf_Struct(jsonUTF8Bytes: Array(buffer: file)) }),
            let existing = topic.fields[listName]?.listValue.values, !existing.isEmpty
        else { throw CallFailure("the partitions in the topic's \(fileName) cannot be decoded") }
        guard existing.count < count else { return nil }
        var end = existing.compactMap { $0.structValue.fields["partition"]?.structValue.fields["rangeStop"]?.numberValue }.max() ?? 0
        for index in existing.count..<count {
            var added = existing[index % existing.count]
            added.structValue.fields["partition"]?.structValue.fields["rangeStart"] = Google_Protobuf_Value(numberValue: end)
            end += 1
            added.structValue.fields["partition"]?.structValue.fields["rangeStop"] = Google_Protobuf_Value(numberValue: end)
            topic.fields[listName]?.listValue.values.append(added)
        }
        return try topic.jsonUTF8Bytes() as [UInt8]
    }

    /// Whether a partition's leader knows it. A broker crashes if a stream opens for an added partition that its cache still lacks.
    static func isKnownToLeader(_ target: PublishTarget, _ hub: PublisherHub) -> EventLoopFuture<Bool> {
        guard target.partition.rangeStart >= target.partition.ringSize, target.partition.ringSize > 0 else {
            return hub.loop.makeSucceededFuture(true)
        }
        return target.fetchNothing(through: hub).map(\.error.isEmpty)
    }
}
