public import Authentication
public import Authorization
public import Environment
public import KafkaProtocol
public import Quotas

/// One entry of the metadata group's log. Decided by the leader against its image, validated before it is proposed; replayed by everybody
/// without further conditions but those that keep replay total (a topic deleted meanwhile is no error).
public enum MetadataCommand: Sendable {
    case formCluster(id: KafkaUUID)
    case registerNode(NodeRecord)
    /// Since ``FeatureLevel/nodeSecurity``.
    case registerSecurity(NodeID, NodeSecurity)
    /// Every node knows this level by now: see ``FeatureLevel``.
    case raiseFeatureLevel(Int16)
    /// The node is gone for good.
    case unregisterNode(NodeID)
    /// How many there are stands once and for all; where they lie can change.
    case placeShards(ShardPlacement)
    /// The same for those of transactions. Since ``FeatureLevel/transactions``.
    case placeTransactionShards(ShardPlacement)
    case createTopic(TopicRecord)
    case deleteTopic(id: KafkaUUID)
    case addPartitions(topic: KafkaUUID, [PartitionRecord])
    /// Other replicas for partitions: their leaders bring the members of their groups there.
    case moveReplicas(topic: KafkaUUID, [ReplicaMove])
    /// Groups of partitions that have come to the replicas they shall have.
    case endMoves([RaftGroupID])
    /// nil removes a setting.
    case setTopicConfigs(topic: KafkaUUID, [ConfigUpdate])
    /// `node` is a node, or ``MetadataImage/clusterDefaults``.
    case setBrokerConfigs(node: NodeID, [ConfigUpdate])
    /// nil removes a setting; a group without settings has no entry.
    case setGroupConfigs(group: String, [ConfigUpdate])
    /// nil: the user can no longer log in by that mechanism. Since ``FeatureLevel/users``.
    case setCredential(user: String, ScramMechanism, ScramCredential?)
    /// Since ``FeatureLevel/rules``, as the next one.
    case addRules([AccessRule])
    case removeRules([AccessRule])
    /// nil: it has no such quota any more. Since ``FeatureLevel/quotas``.
    case setQuotas(QuotaEntity, [Quota: Double?])
    /// nil: it has ended. Since ``FeatureLevel/tokens``.
    case setToken(id: String, DelegationToken?)
    /// Producer ids below `next` are given out, the newest block to `node`.
    case allocateProducerIDs(node: NodeID, next: Int64)
}

extension MetadataCommand {
    /// Neither makes space nor is needed for a node to come up: refused on a disk that is all but full.
    var growsTheCluster: Bool {
        switch self {
        case .createTopic, .addPartitions, .setGroupConfigs, .allocateProducerIDs, .setCredential, .addRules, .setQuotas: true
        case .setToken(_, let token): token != nil
        case .formCluster, .registerNode, .raiseFeatureLevel, .unregisterNode, .placeShards, .placeTransactionShards, .deleteTopic,
            .moveReplicas, .endMoves, .setTopicConfigs, .setBrokerConfigs, .removeRules, .registerSecurity:
            false
        }
    }
}

/// The replicas that a partition shall have; the first is the preferred leader.
public struct ReplicaMove: Hashable, Sendable {
    public var partition: Int32
    public var replicas: [NodeID]

    public init(partition: Int32, replicas: [NodeID]) {
        self.partition = partition
        self.replicas = replicas
    }
}

public struct ConfigUpdate: Hashable, Sendable {
    public var name: String
    public var value: String?

    public init(name: String, value: String?) {
        self.name = name
        self.value = value
    }
}
