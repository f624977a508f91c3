import KafkaMessages
import Testing

@testable import ClusterTools
@testable import KafkaClient
@testable import martlet

/// What the commands conclude from Metadata.
struct ClusterPlanTests {
    private static func view(_ nodes: ClosedRange<Int32>, _ partitions: [[Int32]]) -> ClusterView {
        ClusterView(
            MetadataResponse.with { response in
                response.brokers = nodes.map { id in .with { $0.nodeId = id } }
                response.topics = [
                    .with { topic in
                        topic.name = "t"
                        topic.partitions = partitions.enumerated().map { index, replicas in
                            .with {
                                $0.partitionIndex = Int32(index)
                                $0.leaderId = replicas.first ?? -1
                                $0.replicaNodes = replicas
                            }
                        }
                    }
                ]
            })
    }

    @Test func onlyWhatWasAskedForIsTransferred() {
        let view = Self.view(1...3, [[1, 2], [2, 3], [3, 1], [1, 3]])
        let all = LeaderTransfer(to: 3, from: 1, asked: nil, count: nil, view)
        #expect(all.moves == [TopicPartition("t", 3): [3, 1]] && all.withoutReplica == [TopicPartition("t", 0)])
        let some = LeaderTransfer(to: 3, from: nil, asked: [TopicPartition("t", 1)], count: nil, view)
        #expect(some.moves == [TopicPartition("t", 1): [3, 2]] && some.withoutReplica.isEmpty)
        #expect(LeaderTransfer(to: 3, from: nil, asked: nil, count: 1, view).moves.count == 1)
    }

    @Test func aTemporaryLeaderBecomesThePreferredOne() {
        var view = Self.view(1...3, [[1, 3], [3, 1]])
        view.topics[0].partitions[0].leader = 3
        let plan = LeaderTransfer(to: 3, from: nil, asked: nil, count: nil, view)
        #expect(plan.moves == [TopicPartition("t", 0): [3, 1]] && plan.transferred.isEmpty)
    }

    @Test func aTransferKeepsTheTargetOfAReassignment() {
        let view = Self.view(1...4, [[1, 2, 4, 3]])
        let place = TopicPartition("t", 0)
        func transfer(to node: Int32) -> LeaderTransfer {
            LeaderTransfer(to: node, from: nil, asked: nil, count: nil, view, targets: [place: [1, 2, 4]])
        }
        #expect(transfer(to: 2).moves == [place: [2, 1, 4]])
        #expect(transfer(to: 3).withoutReplica == [place])
    }

    @Test(arguments: [([1, 2], false), ([1, 4], true)] as [([Int32], Bool)])
    func aRecoveryCountsOnlyTheVotersOfAMovingPartition(inSync: [Int32], lacksMajority: Bool) {
        var view = Self.view(1...5, [[1, 4, 5, 2, 3]])
        view.topics[0].partitions[0].inSync = inSync
        let partitions = RecoverGroups.partitions(in: view, voters: [TopicPartition("t", 0): [1, 2, 3]])
        #expect(RecoverGroups.orphans(among: partitions).isEmpty != lacksMajority)
    }

    @Test(arguments: [1, 3] as [Int32]) func aRecoveryBelievesAnInSyncReplicaThatKnowsNoLeader(node: Int32) {
        var view = Self.view(1...3, [[1, 2]])
        view.topics[0].partitions[0].inSync = [1, 2]
        var partitions = RecoverGroups.partitions(in: view, voters: [:])
        view.topics[0].partitions[0].leader = -1
        RecoverGroups.clearLeaders(in: &partitions, unknownTo: node, whoseViewIs: view)
        #expect(RecoverGroups.orphans(among: partitions).count == (node == 1 ? 1 : 0))
    }

    @Test(arguments: [[1, 2, 3], [1, 2, 4, 3], [1, 2, 4]] as [[Int32]])
    func aMoveDoesNotChangeTheReplicationFactor(listed: [Int32]) {
        var move = ListPartitionReassignmentsResponse.OngoingPartitionReassignment()
        move.replicas = [1, 2, 4, 3]
        move.addingReplicas = [4]
        var response = ListPartitionReassignmentsResponse()
        response.topics = [.with { $0.name = "t" }]
        response.topics[0].partitions = [move]
        #expect(ReplicationFactors(response)[Self.view(1...4, [listed]).topics[0]] == 3)
    }
}
