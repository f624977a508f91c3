import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// AlterPartitionReassignments, v0-v1 (KIP-455). Responds when the reassignments have started. ListPartitionReassignments shows whether
/// they have finished.
///
/// - v1: whether the replication factor may change (KIP-860).
struct AlterPartitionReassignmentsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState
    let controllerClient: ControllerClient

    static func admit(_ message: inout AlterPartitionReassignmentsRequest, for access: Access) -> Admission<
        AlterPartitionReassignmentsResponse
    > {
        let topics = message.topics
        let changesFactor = message.allowReplicationFactorChange
        return access.toCluster(.alter) { code in
            .with {
                $0.allowReplicationFactorChange = changesFactor
                $0.errorCode = code
                $0.errorMessage = code.message
                $0.responses = topics.map { topic in
                    .with {
                        $0.name = topic.name
                        $0.partitions = topic.partitions.map { partition in
                            .with {
                                $0.partitionIndex = partition.partitionIndex
                                $0.errorCode = code
                                $0.errorMessage = code.message
                            }
                        }
                    }
                }
            }
        }
    }

    func handle(_ message: AlterPartitionReassignmentsRequest, _ request: Request) {
        let moves = message.topics.flatMap { topic in
            topic.partitions.map { partition in
                PartitionMove(
                    topic: topic.name, partition: partition.partitionIndex, replicas: partition.replicas.map { $0.map { NodeID($0) } })
            }
        }
        let changesFactor = message.allowReplicationFactorChange
        guard request.context.take(work: moves.count) else {
            return request.respond(
                AlterPartitionReassignmentsResponse.with {
                    $0.allowReplicationFactorChange = changesFactor
                    $0.errorCode = .policyViolation
                    $0.errorMessage = ErrorCode.policyViolation.message
                })
        }
        // A partition that is assigned to the whole cluster keeps its replicas.
        let staying = moves.indices.filter { cluster.meansWholeCluster(moves[$0].replicas ?? [], in: request) }
        let isManual = !message.isPlanned && staying.count < moves.count
        let conditions = cluster.conditions
        controllerClient.perform(within: .adminTimeout(requested: message.timeoutMs)) { image -> MetadataDecision<[OperationError?]> in
            var moves = moves
            for index in staying { moves[index].replicas = image.partition(moves[index].topic, moves[index].partition)?.replicas }
            return image.movePartitions(moves, changesFactor: changesFactor, isManual: isManual, conditions: conditions)
        } done: { result in
            var response = AlterPartitionReassignmentsResponse()
            response.allowReplicationFactorChange = changesFactor
            response.errorMessage = nil
            switch result {
            case .failure(let error):
                response.errorCode = ErrorCode(error)
                response.errorMessage = ErrorCode(error).message
            case .success(let outcomes):
                var next = outcomes.makeIterator()
                response.responses = message.topics.map { topic in
                    .with {
                        $0.name = topic.name
                        $0.partitions = topic.partitions.map { partition in
                            let error = next.next() ?? nil
                            return .with {
                                $0.partitionIndex = partition.partitionIndex
                                $0.errorCode = error.map { ErrorCode($0.kind) } ?? .none
                                $0.errorMessage = error?.message
                            }
                        }
                    }
                }
            }
            request.respond(response)
        }
    }
}
