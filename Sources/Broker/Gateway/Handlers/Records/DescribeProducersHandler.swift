import Environment
import KafkaMessages
import KafkaProtocol
import Storage

/// DescribeProducers, v0: the idempotent producers in each partition's state (KIP-664). Every replica responds.
struct DescribeProducersHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { $0.start($0.partitions.describeProducers) }

    let partitions: PartitionClient

    private typealias Partition = DescribeProducersResponse.PartitionResponse

    static func admit(_ message: inout DescribeProducersRequest, for access: Access) -> Admission<DescribeProducersResponse> {
        .without(access.withhold(from: &message.topics, .read, on: .topic, name: \.name)) { answer, withheld in
            let code = ErrorCode.topicAuthorizationFailed
            answer.topics += withheld.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitionIndexes.map { index in
                        .with {
                            $0.partitionIndex = index
                            $0.errorCode = code
                            $0.errorMessage = code.message
                        }
                    }
                }
            }
        }
    }

    func handle(_ message: DescribeProducersRequest, _ request: Request) {
        // As in Kafka, a duplicate partition is repeated in the response. It is queried only once.
        let asked = Distinct(message.topics.flatMap { topic in topic.partitionIndexes.map { NamedPartition(topic.name, $0) } })
        partitions.fanOut(asked.elements, for: request, partition: { ($0.topic.text, $0.index) }) { engine, group, _, done in
            engine.producers(in: group, done: done)
        } done: { (outcomes: [PartitionOutcome<[ProducerSummary]>]) in
            let responses = zip(asked.elements, outcomes).map { Self.answer($0.index, $1) }
            var next = asked.places.makeIterator()
            var response = DescribeProducersResponse()
            response.topics = message.topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitionIndexes.map { index in
                        guard let place = next.next() else { violated("every requested partition must have a lookup result") }
                        let answer = responses[place]
                        return request.context.take(answerBytes: 16 + Self.wireBytes * answer.activeProducers.count)
                            ? answer : Self.refusal(index)
                    }
                }
            }
            request.respond(response)
        }
    }

    /// The encoded size of one producer.
    private static let wireBytes = 39

    private static func refusal(_ index: Int32) -> Partition {
        .with {
            $0.partitionIndex = index
            $0.errorCode = .policyViolation
            $0.errorMessage = "The response would be too large: request fewer partitions at a time"
        }
    }

    private static func answer(
        _ index: Int32, _ outcome: PartitionOutcome<[ProducerSummary]>
    ) -> Partition {
        .with {
            $0.partitionIndex = index
            $0.errorCode = outcome.code
            guard case .success(let producers) = outcome else { return $0.errorMessage = outcome.code.message }
            $0.activeProducers = producers.map { producer in
                .with {
                    $0.producerId = producer.producerID
                    $0.producerEpoch = Int32(producer.epoch)
                    $0.lastSequence = producer.lastSequence
                    $0.lastTimestamp = producer.lastTimestamp
                    $0.coordinatorEpoch = producer.coordinatorEpoch
                    $0.currentTxnStartOffset = producer.transactionStart ?? -1
                }
            }
        }
    }
}
