package import Authentication
package import Authorization
package import Environment
package import HashTreeCollections
package import KafkaProtocol
package import Quotas

/// The cluster's metadata: the state that results from the metadata log, rebuilt from a checkpoint and the entries after it. Only
/// ``replay(_:)`` changes it. Copies share structure, so every change publishes a copy to all cores.
package struct MetadataImage: Sendable {
    /// Zero until the cluster is bootstrapped.
    package internal(set) var clusterID = KafkaUUID.zero
    package internal(set) var nodes: [NodeID: NodeRecord] = [:]
    /// The cluster's feature level. See `FeatureLevel`.
    package internal(set) var featureLevel = FeatureLevel.first
    package internal(set) var topics = TopicTable()
    package internal(set) var topicNames = TreeDictionary<KafkaUUID, String>()
    /// How many topics have each collision key (``TopicName/collisionKey(_:)``).
    package internal(set) var collisions = TreeDictionary<String, Int>()
    /// Dynamic broker settings; the key -1 is the cluster-wide default.
    package internal(set) var brokerConfigs: [NodeID: [String: String]] = [:]
    /// Per-group settings (KIP-848). A group without settings has no entry.
    package internal(set) var groupConfigs = SortedNameTable<[String: String]>()
    /// The estimated memory of ``groupConfigs``.
    package internal(set) var groupConfigBytes = 0
    /// The SCRAM credentials, by user name.
    package internal(set) var users = NameTable<[ScramMechanism: ScramCredential]>()
    /// Delegation tokens, by their ids.
    package internal(set) var tokens = NameTable<DelegationToken>()
    /// The ACLs.
    package internal(set) var acls = AccessRules()
    /// The ``version`` of the last change to the ACLs, or to what the cluster allows without an ACL.
    package internal(set) var aclsVersion: UInt64 = 0
    /// The nodes' security settings, and what the cluster demands of them. Since `FeatureLevel.nodeSecurity`.
    package internal(set) var security = ClusterSecurity()
    /// The client quotas.
    package internal(set) var quotas = QuotaTable()
    /// The ``version`` of the last change to the quotas.
    package internal(set) var quotasVersion: UInt64 = 0
    package internal(set) var mirrors = MirrorTable()
    /// The data directories that each node has had, oldest first.
    package internal(set) var directories: [NodeID: [DirectoryRecord]] = [:]
    /// The initial replicas of each partition that has been reassigned.
    package internal(set) var firstReplicas = TreeDictionary<RaftGroupID, [NodeID]>()
    /// The partitions with a reassignment in progress, and their replicas before it.
    package internal(set) var moves = TreeDictionary<RaftGroupID, [NodeID]>()
    package internal(set) var placement = PlacementState()
    package internal(set) var loneVoters = LoneVoters()
    /// The placement of the group coordinator's shards; nil until the controller has placed them.
    package internal(set) var shards: ShardPlacement?
    /// The placement of the transaction coordinator's shards; nil below `FeatureLevel.transactions`.
    package internal(set) var transactionShards: ShardPlacement?
    /// The nodes that once had, and then lost, replicas of a coordinator's shards, by the id of its first Raft group. Such a node has
    /// forgotten its votes if it gets them back. Since `FeatureLevel.users`.
    package internal(set) var coordinatorsLeft: [RaftGroupID: Set<NodeID>] = [:]
    /// The placements of all coordinators that exist.
    package var coordinators: [ShardPlacement] { [shards, transactionShards].compactMap { $0 } }
    package internal(set) var nextGroup = RaftGroupID.firstPartition
    /// Producer id 0 is never allocated, because tools and logs treat it as no id.
    package internal(set) var nextProducerID: Int64 = 1
    /// Whether a recovery may have lost committed changes, such as the creation of a topic. Since `FeatureLevel.recoveryNotices`.
    package internal(set) var hasHadUncleanElection = false
    package internal(set) var partitionCount = 0
    /// The number of commands replayed. A core compares it to see whether its copy is current.
    package internal(set) var version: UInt64 = 0

    package init() {}

    /// The key of the cluster-wide defaults in ``brokerConfigs``.
    package static let clusterDefaults = NodeID(-1)

    package func topic(id: KafkaUUID) -> TopicRecord? { topicNames[id].flatMap { topics[$0] } }

    package func partition(_ topic: String, _ index: Int32) -> PartitionRecord? {
        guard index >= 0, let record = topics[topic], Int(index) < record.partitions.count else { return nil }
        return record.partitions[Int(index)]
    }

    /// The initial voters of a partition's Raft group, on which all members must agree. Each has the data directory that its node had when
    /// the partition was created.
    package func firstVoters(of partition: PartitionRecord) -> [VoterID] {
        (firstReplicas[partition.group] ?? partition.replicas).map { node in
            let record = directories[node]?.last { $0.since <= partition.group }
            return VoterID(node: node, directory: record?.directory ?? 0)
        }
    }

    /// The Raft groups whose replicas a node must keep. That includes partitions that are being reassigned away from it: if the
    /// reassignment were cancelled after the node had deleted one, the node would be a voter that has forgotten its acknowledgements and
    /// its votes.
    package func groupsKept(by node: NodeID) -> [RaftGroupID] {
        var kept = coordinators.filter { $0.replicas.contains(node) }.flatMap(\.groups)
        for topic in topics.values {
            for partition in topic.partitions where partition.replicas.contains(node) || moves[partition.group]?.contains(node) ?? false {
                kept.append(partition.group)
            }
        }
        return kept
    }

    /// The node's current voter id; nil if the node is not registered.
    package func voter(on node: NodeID) -> VoterID? { nodes[node].map { VoterID(node: node, directory: $0.directory) } }

    /// All nodes, sorted by id.
    package var nodesInOrder: [NodeRecord] { nodes.values.sorted { $0.id < $1.id } }

    /// All topic names, sorted.
    package var topicNamesInOrder: [String] { topics.keys.sorted() }
}
