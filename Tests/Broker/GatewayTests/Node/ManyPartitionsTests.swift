import Environment
import KafkaMessages
import KafkaProtocol
import Node
import Replication
import Storage
import Testing

/// Nodes with far more partitions than a core visits in one turn, so that full rounds of steering are minutes apart.
@Suite struct ManyPartitionsTests {
    @Test func aRestartedNodeIsReportedInSyncWithoutAFullRound() throws {
        let cluster = try ClusterFixture(nodes: 3) { $0.limits.raft.groupsPerTurn = 2 }
        let request = CreateTopicsRequest.with {
            $0.topics = [
                .with { topic in
                    (topic.name, topic.numPartitions, topic.replicationFactor) = ("wide", -1, -1)
                    topic.assignments = (0..<200 as Range<Int32>).map { index in
                        .with { ($0.partitionIndex, $0.brokerIds) = (index, [1, 2, 3]) }
                    }
                }
            ]
        }
        let response: CreateTopicsResponse = try cluster.send(request, version: 7)
        try #require(response.topics.map(\.errorCode) == [.none])
        let cores = try #require(cluster.members[1]).cores.map(\.replication)
        let led = { cores.flatMap { $0.groups.filter($0.isLed) }.count { $0.isPartition } }
        let underReplicated = { cores.flatMap(\.lacking.keys).count { $0.isPartition } }
        try cluster.run(until: "all partitions sleep") { led() == 200 && cores.allSatisfy(\.activeLeaderships.isEmpty) }

        try cluster.stop(3)
        try cluster.run(until: "all partitions are under-replicated") { underReplicated() == 200 }
        try cluster.start(3)
        try cluster.run(until: "all partitions are in sync") { underReplicated() == 0 }
    }
}
