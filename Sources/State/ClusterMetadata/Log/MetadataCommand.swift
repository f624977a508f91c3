package import Authentication
package import Authorization
package import Environment
package import KafkaProtocol
package import Quotas
package import Replication

/// An entry of the metadata log. A command is validated before it is proposed, so replay applies it unconditionally. A command whose target
/// is gone, such as a deleted topic, changes nothing.
package enum MetadataCommand: Sendable {
    case formCluster(id: KafkaUUID)
    case registerNode(NodeRecord)
    /// Since `FeatureLevel.nodeSecurity`.
    case registerSecurity(NodeID, NodeSecurity)
    /// All nodes support this feature level.
    case raiseFeatureLevel(FeatureLevel)
    /// The node is decommissioned.
    case unregisterNode(NodeID)
    /// Places the group coordinator's shards. Their number is fixed, but their replicas can change.
    case placeShards(ShardPlacement)
    /// Places the transaction coordinator's shards. Since `FeatureLevel.transactions`.
    case placeTransactionShards(ShardPlacement)
    case createTopic(TopicRecord)
    case deleteTopic(id: KafkaUUID)
    case addPartitions(topic: KafkaUUID, [PartitionRecord])
    /// Starts reassignments. Each partition's leader then changes the members of its Raft group.
    case moveReplicas(topic: KafkaUUID, [ReplicaMove])
    /// Ends the reassignments of partitions whose Raft groups have reached their target replicas.
    case endMoves([RaftGroupID])
    /// nil removes a setting.
    case setTopicConfigs(topic: KafkaUUID, [ConfigUpdate])
    /// `node` is a node, or ``MetadataImage/clusterDefaults``.
    case setBrokerConfigs(node: NodeID, [ConfigUpdate])
    /// nil removes a setting; a group without settings has no entry.
    case setGroupConfigs(group: String, [ConfigUpdate])
    /// nil deletes the user's credential for that mechanism. Since `FeatureLevel.users`.
    case setCredential(user: String, ScramMechanism, ScramCredential?)
    /// Adds ACLs. This command and the next exist since `FeatureLevel.rules`.
    case addRules([AccessRule])
    case removeRules([AccessRule])
    /// nil removes a quota. Since `FeatureLevel.quotas`.
    case setQuotas(QuotaEntity, [Quota: Double?])
    /// nil deletes the token. Since `FeatureLevel.tokens`.
    case setToken(id: String, DelegationToken?)
    case mirror(MirrorChange)
    case placement(PlacementChange)
    /// All producer ids below `next` are allocated. The newest block belongs to `node`.
    case allocateProducerIDs(node: NodeID, next: Int64)
    /// Committed commands may be lost before this one. Since `FeatureLevel.recoveryNotices`.
    case noteUncleanElection
    /// Replaces the grants of these partitions. Since `FeatureLevel.loneVoters`.
    case grantLoneVoters([(group: RaftGroupID, grant: LoneVoterGrant)])
}

extension MetadataCommand {
    /// The kind whose contract covers what the command changes. Nil if that is valid only in this cluster, so that no other gets it.
    var state: ReplicatedState? {
        switch self {
        case .createTopic, .deleteTopic, .addPartitions, .moveReplicas, .setTopicConfigs, .setGroupConfigs, .setCredential, .addRules,
            .removeRules, .setQuotas:
            .settings
        case .setBrokerConfigs(let node, _): node == MetadataImage.clusterDefaults ? .settings : nil
        case .allocateProducerIDs: .producers
        case .mirror: .mirroring
        case .formCluster, .registerNode, .registerSecurity, .raiseFeatureLevel, .unregisterNode, .placeShards, .placeTransactionShards,
            .endMoves, .setToken, .noteUncleanElection, .placement, .grantLoneVoters:
            nil
        }
    }

    /// Whether the command is rejected on a nearly full disk: it frees no space, and no node needs it in order to start.
    var growsTheCluster: Bool {
        switch self {
        case .createTopic, .addPartitions, .setGroupConfigs, .allocateProducerIDs, .setCredential, .addRules, .setQuotas: true
        case .setToken(_, let token): token != nil
        case .formCluster, .registerNode, .raiseFeatureLevel, .unregisterNode, .placeShards, .placeTransactionShards, .deleteTopic,
            .moveReplicas, .endMoves, .setTopicConfigs, .setBrokerConfigs, .removeRules, .registerSecurity, .mirror, .noteUncleanElection,
            .placement, .grantLoneVoters:
            false
        }
    }
}

/// A partition's target replicas. The first is the preferred leader.
package struct ReplicaMove: Hashable, Sendable {
    package var partition: Int32
    package var replicas: [NodeID]

    package init(partition: Int32, replicas: [NodeID]) {
        self.partition = partition
        self.replicas = replicas
    }
}

package struct ConfigUpdate: Hashable, Sendable {
    package var name: String
    package var value: String?

    package init(name: String, value: String?) {
        self.name = name
        self.value = value
    }
}
