package import KafkaClient
import KafkaMessages
import KafkaProtocol

/// The replication factors of partitions. During a reassignment, Metadata lists the old and the new replicas. As in Kafka's tools, only
/// the old ones count.
package struct ReplicationFactors: Sendable {
    private var moves: [TopicPartition: ListPartitionReassignmentsResponse.OngoingPartitionReassignment] = [:]

    init(_ response: ListPartitionReassignmentsResponse = ListPartitionReassignmentsResponse()) {
        for topic in response.topics {
            for partition in topic.partitions { moves[TopicPartition(topic.name, partition.partitionIndex)] = partition }
        }
    }

    /// All listed replicas count if the user may not list reassignments, or if the server cannot.
    package static func of(_ topics: [ClusterView.Topic], _ client: KafkaClient) async throws(KafkaClientError) -> Self {
        // A reassignment ends when its new replicas are in sync.
        guard topics.contains(where: { $0.partitions.contains { $0.inSync.count < $0.replicas.count } }) else { return Self() }
        return try await client.retrying { () async throws(KafkaClientError) in
            guard try await client.version(of: ListPartitionReassignmentsRequest.self, at: .any) != nil else { return Self() }
            // Any node, so that topics can be listed without a controller.
            let response = try await client.send(ListPartitionReassignmentsRequest.with { $0.topics = nil }, to: .any)
            if response.errorCode == .clusterAuthorizationFailed || response.errorCode == .notController { return Self() }
            try response.errorCode.require("partition reassignments", response.errorMessage)
            return Self(response)
        }
    }

    /// That of the topic's first partition.
    package subscript(topic: ClusterView.Topic) -> Int { topic.partitions.first.map { self[topic.name, $0] } ?? 0 }

    package subscript(topic: String, partition: ClusterView.Partition) -> Int {
        guard let move = moves[TopicPartition(topic, partition.index)], move.addingReplicas.contains(where: partition.replicas.contains)
        else { return partition.replicas.count }
        return move.replicas.count - move.addingReplicas.count
    }
}
