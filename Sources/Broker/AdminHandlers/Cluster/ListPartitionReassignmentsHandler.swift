import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Replication

/// ListPartitionReassignments, v0 (KIP-455): the reassignments in progress.
struct ListPartitionReassignmentsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule.never

    let liveCluster: LiveCluster
    let cluster: ClusterState

    static func admit(_ message: inout ListPartitionReassignmentsRequest, for access: Access) -> Admission<
        ListPartitionReassignmentsResponse
    > {
        access.toCluster(.describe) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
            }
        }
    }

    func handle(_ message: ListPartitionReassignmentsRequest, _ request: Request) {
        let image = cluster.metadata
        var response = ListPartitionReassignmentsResponse()
        response.errorMessage = nil
        guard request.context.take(work: (message.topics ?? []).reduce(0) { $0 + 1 + $1.partitionIndexes.count }) else {
            response.errorCode = .policyViolation
            response.errorMessage = ErrorCode.policyViolation.message
            return request.respond(response)
        }
        let asked: [(name: String, indexes: [Int32]?)] =
            message.topics.map { topics in topics.map { ($0.name, $0.partitionIndexes) } } ?? image.topicNamesInOrder.map { ($0, nil) }
        let sync = liveCluster.sync
        response.topics = asked.compactMap { name, indexes in
            guard let topic = image.topics[name] else { return nil }
            let moving = (indexes ?? topic.partitions.indices.map { Int32($0) }).compactMap { index in
                topic.partitions.indices.contains(Int(index)) ? describe(index, topic.partitions[Int(index)], image, sync) : nil
            }
            return moving.isEmpty
                ? nil
                : .with {
                    $0.name = name
                    $0.partitions = moving
                }
        }
        request.respond(response)
    }

    private func describe(
        _ index: Int32, _ partition: PartitionRecord, _ image: MetadataImage, _ sync: SyncTable.View
    ) -> ListPartitionReassignmentsResponse.OngoingPartitionReassignment? {
        guard let before = image.moves[partition.group] else { return nil }
        guard partition.isBeingReassigned(ledBy: liveCluster.leader(of: partition.group)?.node, in: image, sync) else { return nil }
        return .with {
            $0.partitionIndex = index
            // As in Kafka, the union of the new and the old replicas.
            $0.replicas = (partition.replicas + before.filter { !partition.replicas.contains($0) }).map(\.rawValue)
            $0.addingReplicas = partition.replicas.filter { !before.contains($0) }.map(\.rawValue)
            $0.removingReplicas = before.filter { !partition.replicas.contains($0) }.map(\.rawValue)
        }
    }
}
