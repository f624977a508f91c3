import KafkaMessages
import Testing

@testable import ClusterTools
@testable import KafkaClient
@testable import martlet

/// What `cluster transfer` asks for.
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
}
