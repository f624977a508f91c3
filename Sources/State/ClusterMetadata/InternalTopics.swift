import Environment
import KafkaProtocol
import Placement

/// What the topics that the cluster creates by itself have in common. Each has one partition.
package enum InternalTopics {
    package static let names = [RegistryTopic.name, OffsetsTopic.name]

    /// The topics grow to three replicas with the cluster, because no operator has chosen their replication factor. Once one has been
    /// reassigned, it grows only together with the coordinators, so that an operator can lower the factor to remove nodes.
    static func growth(in image: MetadataImage, among nodes: [PlacementNode]) -> [MetadataCommand] {
        names.compactMap { name -> MetadataCommand? in
            guard let topic = image.topics[name], let partition = topic.partitions.first, partition.replicas.count < 3,
                image.firstReplicas[partition.group] == nil || (image.shards?.replicas.count ?? 0) < 3
            else { return nil }
            let running = nodes.filter { $0.isUp && $0.fate == .stays }
            guard let replicas = ReplicaPlanner(running).resize([partition.replicas], to: 3).first, replicas.count == 3 else { return nil }
            return .moveReplicas(topic: topic.id, [ReplicaMove(partition: 0, replicas: replicas)])
        }
    }
}

extension MetadataDecision where Value == [Result<TopicRecord, OperationError>] {
    /// The same deletions of topics, except that this one is rejected.
    package func keeping(_ name: String, because reason: String) -> Self {
        var ids: [KafkaUUID] = []
        for case .success(let topic) in value where topic.name == name { ids.append(topic.id) }
        guard let kept = ids.first else { return self }
        let others = commands.filter { if case .deleteTopic(kept) = $0 { false } else { true } }
        let refusal = OperationError(.invalidRequest, reason)
        return MetadataDecision(others, value.map { $0.flatMap { $0.id == kept ? .failure(refusal) : .success($0) } })
    }
}
