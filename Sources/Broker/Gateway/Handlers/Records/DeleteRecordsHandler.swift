import ClusterMetadata
import KafkaMessages
import KafkaProtocol
import Storage

/// DeleteRecords, v0-v2: advances log start offsets (KIP-107). Responds when the change is committed. At the request's timeout,
/// the other partitions get REQUEST_TIMED_OUT. As in Kafka, their records may still be deleted.
///
/// - v2: flexible.
struct DeleteRecordsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule { $0.start($0.partitions.deleteRecords) }

    let cluster: ClusterState
    let partitions: PartitionClient

    private struct Item: Sendable {
        var partition: NamedPartition
        var offset: Int64
    }

    static func admit(_ message: inout DeleteRecordsRequest, for access: Access) -> Admission<DeleteRecordsResponse> {
        .without(access.withhold(from: &message.topics, .delete, on: .topic, name: \.name)) { response, withheld in
            response.topics += withheld.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition.partitionIndex
                            $0.errorCode = .topicAuthorizationFailed
                            $0.lowWatermark = -1
                        }
                    }
                }
            }
        }
    }

    /// A request without a timeout succeeds on a Kafka partition with one replica, so it gets the time for a disk sync.
    static func timeout(of message: DeleteRecordsRequest) -> Duration {
        message.timeoutMs > 0 ? .milliseconds(Int64(message.timeoutMs)) : PendingProduce.timeoutMin
    }

    func handle(_ message: DeleteRecordsRequest, _ request: Request) {
        // As in Kafka, a duplicate partition gets one result, for the last of its offsets.
        let asked = Distinct(message.topics.flatMap { topic in topic.partitions.map { NamedPartition(topic.name, $0.partitionIndex) } })
        var items = asked.elements.map { Item(partition: $0, offset: -1) }
        for (place, partition) in zip(asked.places, message.topics.lazy.flatMap(\.partitions)) { items[place].offset = partition.offset }
        // Reject topics that are only compacted: advancing the start would lose the latest value of some keys.
        let refuse = { (topic: TopicRecord) -> ErrorCode? in
            let policy = cluster.policy(of: topic)
            return !policy.allowsDeleteRecords || policy.settings.cleanup == .compact ? .policyViolation : nil
        }
        partitions.fanOut(
            items, for: request, partition: { ($0.partition.topic.text, $0.partition.index) }, refuse: refuse,
            timeout: Self.timeout(of: message)
        ) { engine, group, item, done in
            engine.deleteRecords(before: item.offset, in: group, done: done)
        } done: { (outcomes: [PartitionOutcome<Int64>]) in
            let topics = Distinct(items.map(\.partition.topic))
            var response = DeleteRecordsResponse()
            response.topics = topics.elements.map { topic in .with { $0.name = topic.text } }
            for ((item, outcome), topic) in zip(zip(items, outcomes), topics.places) {
                response.topics[topic].partitions.append(
                    .with {
                        $0.partitionIndex = item.partition.index
                        $0.errorCode = outcome.code
                        $0.lowWatermark = -1
                        if case .success(let start) = outcome { $0.lowWatermark = start }
                    })
            }
            request.respond(response)
        }
    }
}
