import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol

/// Sends the requests of `martlet cluster recover --execute`, and checks what the nodes say about the loss.
///
/// The operator adds `--accept-loss` only once the command has asked for it.
struct DrillRecovery {
    private typealias Result = ElectLeadersResponse.PartitionResult

    private let admin: DrillAdmin
    private let pair: ClusterPair
    /// The topics that have no replica on any surviving disk.
    let lostTopics: [String]
    private var acceptsLoss = false
    /// By topic, the first result that reports a loss.
    private var losses: [String: Result] = [:]

    init(_ admin: DrillAdmin, lostTopics: [String]) {
        self.admin = admin
        pair = admin.pair
        self.lostTopics = lostTopics
    }

    /// Repeat it until the cluster is healthy.
    mutating func requestElections(from node: SimulatedNode) throws(SimulationFailure) {
        for name in ReplicatedState.electionNames.map(String?.some) + [nil] {
            var request = ElectLeadersRequest.with {
                $0.electionType = 1
                $0.timeoutMs = 500
            }
            request.reportsLoss = true
            request.refusesEmptyRestart = !acceptsLoss
            request.topicPartitions = name.map { name in [.with { $0.topic = name }] }
            let administrator = MirrorAdministrator(of: admin.cluster, pair)
            let response = try administrator.send(request, to: node.configuration.id.rawValue, timeout: .seconds(5))
            for topic in response?.replicaElectionResults ?? [] {
                for result in topic.partitionResult { try take(result, of: topic.topic) }
            }
            guard node.alive?.node.gateway.leaders.leader(of: .metadata) != nil else { return }
        }
    }

    private mutating func take(_ result: Result, of topic: String) throws(SimulationFailure) {
        if result.lostEpoch >= 0, losses[topic] == nil { losses[topic] = result }
        guard result.restartsEmpty else { return }
        guard lostTopics.contains(topic) else {
            throw SimulationFailure(.safety, "a recovery would restart \(topic) empty, although a replica has survived")
        }
        guard !acceptsLoss, !result.errorCode.isNone else { return }
        acceptsLoss = true
        pair.saw(.drill(.emptyRestartRefused))
    }

    /// Call it when the cluster is healthy again.
    func checkConsent() throws(SimulationFailure) {
        guard let topic = lostTopics.first, !acceptsLoss else { return }
        throw SimulationFailure(.safety, "\(topic) has restarted empty without consent")
    }

    /// Lowers the consumer group's offsets that are past the remaining records. The group must have stopped.
    func lowerOffsets() throws(SimulationFailure) {
        let committed = try admin.committedOffsets(of: DrillNames.consumerGroup)
        for partition in DrillNames.partitions {
            guard let loss = losses[partition.topic], let offset = committed[partition.topic]?[partition.index] else { continue }
            let end = try end(ofEpoch: loss.lostEpoch, in: partition)
            guard offset > end else { continue }
            let lowered = RecoveryPoint.Offset(partition: partition.index, offset: end, metadata: "")
            try admin.commit([partition.topic: [lowered]], of: DrillNames.consumerGroup)
            pair.saw(.drill(.offsetLowered))
        }
    }

    /// The offset of the first record after the recovery.
    private func end(ofEpoch epoch: Int32, in partition: PairedPartition) throws(SimulationFailure) -> Int64 {
        if lostTopics.contains(partition.topic) { return 0 }
        let wanted = OffsetForLeaderEpochRequest.OffsetForLeaderPartition.with {
            $0.partition = partition.index
            $0.leaderEpoch = epoch
        }
        let request = OffsetForLeaderEpochRequest.with {
            $0.topics = [
                .with {
                    $0.topic = partition.topic
                    $0.partitions = [wanted]
                }
            ]
        }
        // It goes to random nodes until it reaches the leader.
        let response = try admin.send(request, version: 4) { $0.topics.flatMap(\.partitions).allSatisfy(\.errorCode.isNone) }
        guard let end = response.topics.first?.partitions.first?.endOffset, end >= 0 else {
            throw SimulationFailure(.safety, "\(partition) does not report where its lost epoch \(epoch) ends")
        }
        return end
    }
}
