import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// DescribeTopicPartitions, v0 (KIP-966): topics sorted by name, with a limit on the partitions per response. The response's cursor says
/// where the next page begins.
struct DescribeTopicPartitionsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let liveCluster: LiveCluster
    let cluster: ClusterState
    let accessControl: AccessControl

    private typealias Topic = DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic

    static func admit(_ message: inout DescribeTopicPartitionsRequest, for access: Access) -> Admission<DescribeTopicPartitionsResponse> {
        // `handle` authorizes the topics. Removing them here could empty the list, which requests all topics.
        .served
    }

    func handle(_ message: DescribeTopicPartitionsRequest, _ request: Request) {
        let image = cluster.metadata
        guard request.context.take(work: message.topics.count) else { return Self.refuse(message, .policyViolation, request) }
        let asked = Set(message.topics.map { Name($0.name) }).sorted().map(\.text)
        if let cursor = message.cursor, cursor.partitionIndex < 0 || !(asked.isEmpty || asked.contains(cursor.topicName)) {
            return Self.refuse(message, .invalidRequest, request)
        }
        let access = accessControl.access(of: request)
        let names = asked.isEmpty ? image.topicNamesInOrder.filter { access.shows(.topic, $0) } : asked
        let describer = TopicDescriber(request, localNode: localNode, liveCluster: liveCluster, cluster: cluster)
        var left = max(1, min(Int(message.responsePartitionLimit), localNode.limits.metadata.describedPartitionsMax))
        var response = DescribeTopicPartitionsResponse()
        for name in names where message.cursor.map({ Name(name) >= Name($0.topicName) }) ?? true {
            let first = message.cursor.flatMap { $0.topicName.hasSameBytes(as: name) ? Int($0.partitionIndex) : nil } ?? 0
            guard left > 0 else {
                response.nextCursor = Self.cursor(name, first)
                break
            }
            guard asked.isEmpty || access.allows(.describe, on: .topic, name) else {
                response.topics.append(
                    .with {
                        $0.name = name
                        $0.errorCode = .topicAuthorizationFailed
                    })
                continue
            }
            guard let topic = image.topics[name] else {
                response.topics.append(Self.unknown(name, access))
                continue
            }
            let range = min(first, topic.partitions.count)..<min(first + left, topic.partitions.count)
            response.topics.append(Self.describe(topic, describer, range, access))
            left -= range.count
            guard range.upperBound == topic.partitions.count else {
                response.nextCursor = Self.cursor(name, range.upperBound)
                break
            }
        }
        request.respond(response)
    }

    private static func cursor(_ name: String, _ partition: Int) -> DescribeTopicPartitionsResponse.Cursor {
        .with {
            $0.topicName = name
            $0.partitionIndex = Int32(clamping: partition)
        }
    }

    private static func describe(_ topic: TopicRecord, _ describer: TopicDescriber, _ range: Range<Int>, _ access: Access) -> Topic {
        .with {
            $0.name = topic.name
            $0.topicId = topic.id
            $0.isInternal = TopicName.isInternal(topic.name)
            $0.topicAuthorizedOperations = access.operations(on: .topic, topic.name)
            $0.partitions = zip(range, describer.partitions(of: topic, range)).map { index, partition in
                .with {
                    $0.errorCode = partition.error
                    $0.partitionIndex = Int32(index)
                    $0.leaderId = partition.leader
                    $0.leaderEpoch = partition.epoch
                    $0.replicaNodes = partition.replicas
                    $0.isrNodes = partition.inSync
                    // Raft elects only replicas that have all committed records, so these lists are always empty.
                    $0.eligibleLeaderReplicas = []
                    $0.lastKnownElr = []
                    $0.offlineReplicas = partition.offline
                }
            }
        }
    }

    private static func unknown(_ name: String, _ access: Access) -> Topic {
        .with {
            $0.name = name
            $0.errorCode = TopicName.problem(name) == nil ? .unknownTopicOrPartition : .invalidTopic
            $0.topicAuthorizedOperations = access.operations(on: .topic, name)
        }
    }

    private static func refuse(_ message: DescribeTopicPartitionsRequest, _ code: ErrorCode, _ request: Request) {
        request.respond(
            DescribeTopicPartitionsResponse.with {
                $0.topics = message.topics.map { topic in
                    .with {
                        $0.name = topic.name
                        $0.errorCode = code
                    }
                }
            })
    }
}
