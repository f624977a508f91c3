import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol

/// AlterReplicaLogDirs, v0-v2 (KIP-113): moves replicas between the log directories of a node. A Martlet node has only one, so a move to it
/// succeeds without doing anything, and any other directory is not found.
///
/// - v2: flexible.
struct AlterReplicaLogDirsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let cluster: ClusterState

    static func admit(_ message: inout AlterReplicaLogDirsRequest, for access: Access) -> Admission<AlterReplicaLogDirsResponse> {
        let directories = message.dirs
        return access.toCluster(.alter) { code in answer(directories) { _, _, _ in code } }
    }

    func handle(_ message: AlterReplicaLogDirsRequest, _ request: Request) {
        let named = message.dirs.reduce(0) { $0 + $1.topics.reduce(0) { $0 + 1 + $1.partitions.count } }
        let isAdmitted = request.context.take(work: named)
        request.respond(
            Self.answer(message.dirs) { path, topic, index in
                isAdmitted ? Self.outcome(path, cluster.metadata.topics[topic], index, localNode) : .policyViolation
            })
    }

    private static func answer(
        _ directories: [AlterReplicaLogDirsRequest.AlterReplicaLogDir], _ outcome: (String, String, Int32) -> ErrorCode
    ) -> AlterReplicaLogDirsResponse {
        var response = AlterReplicaLogDirsResponse()
        // A topic that is named under two directories has one entry in the response.
        var places = NameTable<Int>()
        for directory in directories {
            for topic in directory.topics {
                let place = places[topic.name] ?? response.results.count
                places[topic.name] = place
                if place == response.results.count { response.results.append(.with { $0.topicName = topic.name }) }
                for index in topic.partitions {
                    response.results[place].partitions.append(
                        .with {
                            $0.partitionIndex = index
                            $0.errorCode = outcome(directory.path, topic.name, index)
                        })
                }
            }
        }
        return response
    }

    private static func outcome(_ path: String, _ topic: TopicRecord?, _ index: Int32, _ node: LocalNode) -> ErrorCode {
        guard path == node.logDirectory else { return .logDirNotFound }
        guard let topic, topic.partitions.indices.contains(Int(index)) else { return .unknownTopicOrPartition }
        return topic.partitions[Int(index)].replicas.contains(node.id) ? .none : .replicaNotAvailable
    }
}
