import KafkaMessages
import KafkaProtocol
import Storage

/// OffsetForLeaderEpoch, v0-v4: the end offset of a leader epoch (KIP-101, KIP-320).
///
/// - v1: the epoch in the response. v2: the client's current leader epoch. v3: also for consumers. v4: flexible.
struct OffsetForLeaderEpochHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...4
    static let forwarding = ForwardingRule { $0.start($0.partitions.offsetForLeaderEpoch) }

    let partitions: PartitionClient

    private struct Item: Sendable {
        var topic: String
        var index: Int32
        var epoch: Int32
        var currentEpoch: Int32
    }

    static func admit(_ message: inout OffsetForLeaderEpochRequest, for access: Access) -> Admission<OffsetForLeaderEpochResponse> {
        if access.hasOnCluster(.clusterAction) { return .served }
        return .without(access.withhold(from: &message.topics, .describe, on: .topic, name: \.topic)) { response, withheld in
            response.topics += withheld.map { topic in
                .with {
                    $0.topic = topic.topic
                    $0.partitions = topic.partitions.map { partition in
                        .with {
                            $0.partition = partition.partition
                            $0.errorCode = .topicAuthorizationFailed
                        }
                    }
                }
            }
        }
    }

    func handle(_ message: OffsetForLeaderEpochRequest, _ request: Request) {
        let items = message.topics.flatMap { topic in
            topic.partitions.map {
                Item(topic: topic.topic, index: $0.partition, epoch: $0.leaderEpoch, currentEpoch: $0.currentLeaderEpoch)
            }
        }
        partitions.fanOut(items, for: request, partition: { ($0.topic, $0.index) }) { engine, group, item, done in
            let current = item.currentEpoch >= 0 ? item.currentEpoch : nil
            engine.offset(OffsetQuery(.endOfEpoch(item.epoch), currentLeaderEpoch: current), in: group, done: done)
        } done: { (outcomes: [PartitionOutcome<OffsetOutcome>]) in
            var next = outcomes.makeIterator()
            var response = OffsetForLeaderEpochResponse()
            response.topics = message.topics.map { topic in
                .with {
                    $0.topic = topic.topic
                    $0.partitions = topic.partitions.map { partition in
                        let outcome = next.next() ?? .unknown(.unknownServerError)
                        return .with {
                            $0.partition = partition.partition
                            $0.errorCode = outcome.code.known(to: request)
                            guard case .success(let found) = outcome else { return }
                            $0.leaderEpoch = found.leaderEpoch
                            $0.endOffset = found.offset
                        }
                    }
                }
            }
            request.respond(response)
        }
    }
}
