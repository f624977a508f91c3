import NIOCore

extension [PartitionPlace] {
    /// The subscription to these topics that a consumer sends to its group leader (ConsumerProtocolSubscription v0).
    var subscription: ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeInteger(Int16(0))
        let topics = topicNames
        bytes.writeInteger(Int32(topics.count))
        for topic in topics {
            bytes.writeInteger(Int16(topic.utf8.count))
            bytes.writeString(topic)
        }
        bytes.writeInteger(Int32(-1))
        return bytes
    }
}
