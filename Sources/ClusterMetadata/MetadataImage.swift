public import Authentication
public import Authorization
public import Environment
public import HashTreeCollections
public import KafkaProtocol
public import Quotas
import Replication

/// What the cluster has agreed on: a cache of the metadata group's log, rebuilt from its checkpoint and the entries after it. Only
/// ``replay(_:)`` changes it. Copies share structure, so one is published to every core at each change.
public struct MetadataImage: Sendable {
    /// Zero until the cluster was formed.
    public internal(set) var clusterID = KafkaUUID.zero
    public internal(set) var nodes: [NodeID: NodeRecord] = [:]
    /// What all nodes may do together: see ``FeatureLevel``.
    public internal(set) var featureLevel = FeatureLevel.first
    public internal(set) var topics = TopicTable()
    public internal(set) var topicNames = TreeDictionary<KafkaUUID, String>()
    /// How many topics have each collision key (``TopicName/collisionKey(_:)``).
    public internal(set) var collisions = TreeDictionary<String, Int>()
    /// Dynamic broker settings; the key -1 is the cluster-wide default.
    public internal(set) var brokerConfigs: [NodeID: [String: String]] = [:]
    /// Settings of single consumer groups (KIP-848); groups without any do not stand here.
    public internal(set) var groupConfigs = NameTable<[String: String]>()
    /// What is stored of the passwords of those who log in by SCRAM.
    public internal(set) var users = NameTable<[ScramMechanism: ScramCredential]>()
    /// Delegation tokens, by their ids.
    public internal(set) var tokens = NameTable<DelegationToken>()
    /// Who may do what.
    public internal(set) var rules = AccessRules()
    /// The ``version`` that brought the newest change of them, or of what the cluster allows without an ACL.
    public internal(set) var rulesVersion: UInt64 = 0
    /// The nodes' security settings, and what the cluster demands of them. Since ``FeatureLevel/nodeSecurity``.
    public internal(set) var security = ClusterSecurity()
    /// How much of something a client may use up in a second.
    public internal(set) var quotas = QuotaTable()
    /// The ``version`` that brought the newest change of them.
    public internal(set) var quotasVersion: UInt64 = 0
    /// The data directories that each node has had, oldest first.
    public internal(set) var directories: [NodeID: [DirectoryRecord]] = [:]
    /// The replicas that a partition was made with, where it has others now.
    public internal(set) var firstReplicas = TreeDictionary<RaftGroupID, [NodeID]>()
    /// Partitions that are on their way to other replicas, and those that they had before.
    public internal(set) var moves = TreeDictionary<RaftGroupID, [NodeID]>()
    /// Where the coordinators of consumer groups lie; nil until the controller has placed them.
    public internal(set) var shards: ShardPlacement?
    /// The same of transactions; nil below ``FeatureLevel/transactions``.
    public internal(set) var transactionShards: ShardPlacement?
    /// Nodes that coordinators have left at some time, by the first of their groups: one that comes back has forgotten whom it voted for. Since
    /// ``FeatureLevel/users``.
    public internal(set) var coordinatorsLeft: [RaftGroupID: Set<NodeID>] = [:]
    /// All coordinators that there are.
    public var coordinators: [ShardPlacement] { [shards, transactionShards].compactMap { $0 } }
    public internal(set) var nextGroup = RaftGroupID.firstPartition
    /// 0 is never given out: tools and logs read it as none.
    public internal(set) var nextProducerID: Int64 = 1
    public internal(set) var partitionCount = 0
    /// Counts changes; lets a core see cheaply whether its copy is the newest.
    public internal(set) var version: UInt64 = 0

    public init() {}

    /// The node under whose name cluster-wide broker settings stand.
    public static let clusterDefaults = NodeID(-1)

    public func topic(id: KafkaUUID) -> TopicRecord? { topicNames[id].flatMap { topics[$0] } }

    public func partition(_ topic: String, _ index: Int32) -> PartitionRecord? {
        guard index >= 0, let record = topics[topic], Int(index) < record.partitions.count else { return nil }
        return record.partitions[Int(index)]
    }

    /// The members with which a partition's group began, as all of its members must know them: by the data directories that the nodes had then.
    public func firstVoters(of partition: PartitionRecord) -> [VoterID] {
        (firstReplicas[partition.group] ?? partition.replicas).map { node in
            let record = directories[node]?.last { $0.since <= partition.group }
            return VoterID(node: node, directory: record?.directory ?? 0)
        }
    }

    /// The groups whose replica a node keeps, in no order. Also while they move away from it: they may be sent back, and it would come back as a member that
    /// has forgotten what it acknowledged and whom it voted for, where others still count on both.
    public func groupsKept(by node: NodeID) -> Set<RaftGroupID> {
        var kept = Set(coordinators.filter { $0.replicas.contains(node) }.flatMap(\.groups))
        for topic in topics.values {
            for partition in topic.partitions where partition.replicas.contains(node) || moves[partition.group]?.contains(node) ?? false {
                kept.insert(partition.group)
            }
        }
        return kept
    }

    /// The member that a node is now; nil if there is no such node.
    public func voter(on node: NodeID) -> VoterID? { nodes[node].map { VoterID(node: node, directory: $0.directory) } }

    /// All nodes in order of id.
    public var nodesInOrder: [NodeRecord] { nodes.values.sorted { $0.id < $1.id } }

    /// All topic names in order of bytes.
    public var topicNamesInOrder: [String] { topics.keys.sorted() }
}
