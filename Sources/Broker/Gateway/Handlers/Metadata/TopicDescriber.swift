package import ClusterMetadata
import Environment
import KafkaMessages
package import KafkaProtocol
import Replication

/// Describes topics and partitions to one client, for Metadata and DescribeTopicPartitions.
package struct TopicDescriber: Sendable {
    package struct Partition {
        package var error: ErrorCode
        package var leader: Int32
        package var epoch: Int32
        package var replicas: [Int32]
        package var inSync: [Int32]
        package var offline: [Int32]
    }

    private let liveCluster: LiveCluster
    /// The nodes that have the client's listener.
    private let listening: Set<NodeID>
    private let isSingleAddress: Bool
    private let version: Int16
    private let lost: Set<NodeID>
    /// The nodes that responses omit. They must not appear as leaders either, or kafka-python looks for them forever.
    private let absent: Set<NodeID>
    private let presence: Presence
    private let sync: SyncTable.View
    private let image: MetadataImage

    package init(_ request: Request, localNode: LocalNode, liveCluster: LiveCluster, cluster: ClusterState) {
        self.liveCluster = liveCluster
        let listener = request.context.listener.rawValue
        self.listening = Set(cluster.metadata.nodes.values.lazy.filter { $0.endpoint(listener: listener) != nil }.map(\.id))
        self.isSingleAddress = localNode.isSingleAddress(request.context.listener)
        self.version = request.version
        self.lost = liveCluster.lost
        self.absent = cluster.nodes(unlistedFor: request)
        self.presence = cluster.presence
        self.sync = liveCluster.sync
        self.image = cluster.metadata
    }

    /// Fills in the partitions of a response's topics.
    /// - Parameter records: of the response's first topics, in order; nil for an unknown topic.
    func addPartitions(of records: [TopicRecord?], to response: inout MetadataResponse) {
        for case (let place, let topic?) in records.enumerated() {
            response.topics[place].partitions = partitions(of: topic).enumerated().map { index, partition in
                .with {
                    $0.errorCode = partition.error
                    $0.partitionIndex = Int32(index)
                    $0.leaderId = partition.leader
                    $0.leaderEpoch = partition.epoch
                    $0.replicaNodes = partition.replicas
                    $0.isrNodes = partition.inSync
                    $0.offlineReplicas = partition.offline
                }
            }
        }
    }

    /// The partitions of a topic, or some of them, in order.
    package func partitions(of topic: TopicRecord, _ range: Range<Int>? = nil) -> [Partition] {
        let partitions = topic.partitions[range ?? 0..<topic.partitions.count]
        let known = liveCluster.leaders(of: partitions.lazy.map(\.group))
        return zip(partitions, known).map { partition, leader in
            describe(partition, leader ?? liveCluster.standIn(for: partition, in: image, presence, unlisted: absent))
        }
    }

    private func describe(_ partition: PartitionRecord, _ leader: LeaderTable.Leader?) -> Partition {
        let members = ReplicaSet(partition.group, target: partition.replicas, ledBy: leader?.node, in: image, sync)
        let replicas = members.replicas.map(\.rawValue)
        let offline = members.replicas.filter { lost.contains($0) || !isSingleAddress && !listening.contains($0) }.map(\.rawValue)
        let lacking = members.outOfSync.map(\.rawValue)
        var described = Partition(
            error: .none, leader: -1, epoch: leader?.term.leaderEpoch ?? -1, replicas: replicas,
            inSync: offline.isEmpty && lacking.isEmpty ? replicas : replicas.filter { !offline.contains($0) && !lacking.contains($0) },
            offline: offline)
        if isSingleAddress {
            // The entry node waits for an election itself.
            let isLed = leader != nil || !presence.lacksMajority(members.voters)
            (described.leader, described.error) = isLed ? (NodeID.singleAddress.rawValue, .none) : (-1, .leaderNotAvailable)
            // Also during an election: a client that got no epoch would fetch without one, and could miss a truncation.
            described.epoch = isLed ? liveCluster.latestEpoch(of: partition.group) : -1
            // This is how tools tell that the election has stalled.
            if leader == nil, isLed { described.inSync = [] }
            return described
        }
        let isAbsent = leader.map { absent.contains($0.node) } ?? true
        if let leader, !isAbsent, listening.contains(leader.node) {
            described.leader = leader.node.rawValue
        } else if isAbsent {
            described.error = .leaderNotAvailable
        } else {
            // The leader is up, but lacks the client's listener. Clients know LISTENER_NOT_FOUND from v6.
            described.error = version >= 6 ? .listenerNotFound : .leaderNotAvailable
        }
        return described
    }
}
