import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import PeerCalls
import Raft
import Replication
import Storage

/// DescribeQuorum, v0-v2: the replication progress of the metadata group's members. Kafka's tools request it as partition 0 of
/// `__cluster_metadata`.
///
/// - v1: last fetch and caught-up times (KIP-836). v2: data directories, addresses and error texts (KIP-853).
///
/// Any node can respond, even a follower, because it queries all live nodes.
struct DescribeQuorumHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let recovery: RecoveryGate
    let cluster: ClusterState

    private typealias Partition = DescribeQuorumResponse.PartitionData
    private static let topic = LostMajority.metadataTopic

    static func admit(_ message: inout DescribeQuorumRequest, for access: Access) -> Admission<DescribeQuorumResponse> {
        access.toCluster(.describe) { code in
            .with {
                $0.errorCode = code
                $0.errorMessage = code.message
            }
        }
    }

    func handle(_ message: DescribeQuorumRequest, _ request: Request) {
        guard request.context.take(work: message.topics.reduce(0) { $0 + 1 + $1.partitions.count }) else {
            return request.respond(DescribeQuorumResponse.with { $0.errorCode = .policyViolation })
        }
        guard message.topics.count == 1, message.topics[0].topicName == Self.topic,
            message.topics[0].partitions.map(\.partitionIndex) == [0]
        else {
            return Self.refuse(message, request)
        }
        if liveCluster.leader(of: .metadata) == nil, let lost = recovery.lostMajority {
            return request.respond(lost.quorumResponse(for: request))
        }
        QuorumSurvey(runtime: runtime, localNode: localNode, peerClient: peerClient, cluster: cluster) { reports in
            var response = DescribeQuorumResponse()
            let partition = describe(reports)
            response.topics = [
                .with {
                    $0.topicName = Self.topic
                    $0.partitions = [partition]
                }
            ]
            let members = Set((partition.currentVoters + partition.observers).map(\.replicaId))
            response.nodes = cluster.nodes(listedFor: request, withAbsent: true).filter { members.contains($0.record.id.rawValue) }.map {
                node in
                .with {
                    $0.nodeId = node.record.id.rawValue
                    $0.listeners = [
                        .with {
                            $0.name = node.endpoint.listener
                            $0.host = node.endpoint.host
                            $0.port = node.endpoint.port
                        }
                    ]
                }
            }
            request.respond(response)
        }.survey([.metadata])
    }

    /// Rejects a request for anything but the metadata partition.
    private static func refuse(_ message: DescribeQuorumRequest, _ request: Request) {
        let code = ErrorCode.unknownTopicOrPartition
        let topics = message.topics.map { topic in
            DescribeQuorumResponse.TopicData.with {
                $0.topicName = topic.topicName
                $0.partitions = topic.partitions.map { partition in
                    .with {
                        $0.partitionIndex = partition.partitionIndex
                        $0.errorCode = code
                        $0.errorMessage = code.message
                    }
                }
            }
        }
        request.respond(DescribeQuorumResponse.with { $0.topics = topics })
    }

    private func describe(_ reports: [MemberReport]) -> Partition {
        var partition = Partition()
        guard let leader = liveCluster.leader(of: .metadata) else {
            partition.errorCode = .leaderNotAvailable
            partition.leaderId = -1
            partition.errorMessage = "the metadata quorum has no leader: a majority of nodes is needed"
            return partition
        }
        partition.leaderId = leader.node.rawValue
        partition.leaderEpoch = leader.term.leaderEpoch
        let own = reports.first { $0.member.node == leader.node }
        let voters = (own ?? reports.first)?.voters ?? []
        let now = runtime.environment.clock.wallTime.milliseconds

        func state(_ member: VoterID) -> DescribeQuorumResponse.ReplicaState {
            .with {
                $0.replicaId = member.node.rawValue
                $0.replicaDirectoryId = KafkaUUID(high: 0, low: member.directory)
                $0.logEndOffset = -1
                guard let report = reports.first(where: { $0.member == member }) else { return }
                // Raft indexes start at 1 and offsets at 0, so the last index equals the log end offset.
                $0.logEndOffset = Int64(clamping: report.last.index.rawValue)
                $0.lastFetchTimestamp = now
                if let own, report.last.index >= own.last.index { $0.lastCaughtUpTimestamp = now }
            }
        }
        partition.currentVoters = voters.map(state)
        partition.observers = reports.map(\.member).filter { !voters.contains($0) }.sorted().map(state)
        // The high watermark is the highest offset that a majority has reached.
        let ends = partition.currentVoters.map(\.logEndOffset).sorted(by: >)
        if !ends.isEmpty { partition.highWatermark = ends[ends.count / 2] }
        return partition
    }
}
