package import KafkaMessages
import KafkaProtocol
package import NIOCore

// Requests about partition 0 of a topic.
extension NodeFixture {
    package static func produce(_ batch: ByteBuffer, to topic: String = NodeFixture.topic) -> ProduceRequest {
        .with {
            $0.acks = -1
            $0.timeoutMs = 1000
            $0.topicData = [
                .with {
                    $0.name = topic
                    $0.partitionData = [.with { $0.records = .bytes(batch) }]
                }
            ]
        }
    }

    package static func fetch(from offset: Int64, partitionBytesMax: Int32 = 1 << 20, maxWaitMs: Int32 = 0) -> FetchRequest {
        .with {
            $0.maxWaitMs = maxWaitMs
            $0.minBytes = 1
            $0.maxBytes = 1 << 20
            $0.topics = [
                .with {
                    $0.topic = topic
                    $0.partitions = [
                        .with {
                            $0.fetchOffset = offset
                            $0.partitionMaxBytes = partitionBytesMax
                        }
                    ]
                }
            ]
        }
    }
}
