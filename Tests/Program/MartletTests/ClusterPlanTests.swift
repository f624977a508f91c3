import KafkaMessages
import Testing

@testable import ClusterTools
@testable import KafkaClient
@testable import martlet

/// What `cluster transfer` and `cluster add-node` ask for.
struct ClusterPlanTests {
    private static func view(_ nodes: ClosedRange<Int32>, _ partitions: [[Int32]], racks: [Int32: String] = [:]) -> ClusterView {
        ClusterView(
            MetadataResponse.with { response in
                response.brokers = nodes.map { id in
                    .with {
                        $0.nodeId = id
                        $0.rack = racks[id]
                    }
                }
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

    private static let twelve = (0..<12).map { index in (0..<3).map { Int32((index + $0) % 3 + 1) } }

    @Test func aNewNodeGetsItsShareOfReplicasAndLeaderships() {
        let view = Self.view(1...4, Self.twelve)
        var spread = ReplicaSpread(onto: 4, of: view, among: [1, 2, 3, 4])
        let moves = spread.moves()
        #expect(moves.count == 9 && moves.values.allSatisfy { $0.count == 3 && Set($0).count == 3 && $0.contains(4) })
        #expect(moves.values.count { $0.first == 4 } == 3)
        var load: [Int32: Int] = [:]
        for (index, replicas) in Self.twelve.enumerated() {
            for node in moves[TopicPartition("t", Int32(index))] ?? replicas { load[node, default: 0] += 1 }
        }
        #expect(load == [1: 9, 2: 9, 3: 9, 4: 9])
    }

    @Test func aNodeWithItsShareGetsNoMoreReplicas() {
        var spread = ReplicaSpread(onto: 3, of: Self.view(1...3, Self.twelve), among: [1, 2, 3])
        #expect(spread.moves().isEmpty)
    }

    @Test func replicasStayInDifferentRacksWhereTheyCan() {
        let racks: [Int32: String] = [1: "a", 2: "b", 3: "a"]
        var spread = ReplicaSpread(onto: 3, of: Self.view(1...3, Array(repeating: [1, 2], count: 6), racks: racks), among: [1, 2, 3])
        #expect(spread.moves().values.allSatisfy { Set($0) == [2, 3] })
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
}
