import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import KafkaClient
@testable import martlet

struct ClusterReportTests {
    private func view(_ partitions: [(leader: Int32, replicas: [Int32], inSync: [Int32])], controller: Int32 = 1) -> ClusterView {
        ClusterView(
            MetadataResponse.with { response in
                response.clusterId = "c"
                response.controllerId = controller
                response.brokers = [Int32(2), 1].map { id in
                    .with {
                        $0.nodeId = id
                        $0.host = "h\(id)"
                        $0.port = 9092
                    }
                }
                response.topics = [
                    .with { topic in
                        topic.name = "t"
                        topic.partitions = partitions.enumerated().map { index, partition in
                            .with {
                                $0.partitionIndex = Int32(index)
                                $0.leaderId = partition.leader
                                $0.replicaNodes = partition.replicas
                                $0.isrNodes = partition.inSync
                            }
                        }
                    }
                ]
            })
    }

    @Test func aWholeClusterIsWellAndItsLeadersAreCounted() {
        let report = ClusterReport(view([(1, [1, 2], [1, 2]), (2, [2, 1], [1, 2]), (2, [1, 2], [2, 1])]))
        #expect(report.nodes.map(\.id) == [1, 2])
        #expect(report.nodes.map(\.leads) == [1, 2])
        #expect(report.nodes.map(\.preferred) == [2, 1])
        #expect(report.nodes.map(\.inSync) == [3, 3])
        #expect(report.isWell)
        #expect(report.lines.last == "all is well")
    }

    @Test func whatIsMissingIsNamed() {
        let report = ClusterReport(view([(-1, [1, 2], [1]), (2, [2, 1], [2]), (2, [3, 2], [2, 3])]))
        #expect(report.withoutLeader.map(\.partition) == [0])
        // Of two replicas one is no majority.
        #expect(report.withoutMajority.map(\.partition) == [1])
        #expect(report.withoutMajority.first?.missing == [1])
        #expect(report.underReplicated.isEmpty)
        #expect(report.unknownNodes == [3])
        #expect(!report.isWell)
        #expect(report.lines.contains("  t-1: replicas 2, 1, missing on 1"))
    }

    @Test func aCertificateThatEndsWithinAMonthIsToldAndNothingElseLacks() {
        var report = ClusterReport(view([(1, [1, 2], [1, 2])]))
        let now = WallTime(milliseconds: 1_800_000_000_000)
        func ends(_ days: Int64) -> CertificateEnd {
            CertificateEnd(
                NodeAccount.Certificate(file: "/n.pem", end: WallTime(milliseconds: now.milliseconds + days * 86_400_000)), at: now)
        }
        report.nodes[1].certificates = [ends(30)]
        #expect(report.lines.last == "all is well")
        report.nodes[1].certificates = [ends(29), ends(30)]
        #expect(report.lines.last?.hasPrefix("the certificate in /n.pem on node 2 expires in 29 days, on 2027-02-13; ") == true)
        #expect(report.isWell)
        report.nodes[1].certificates = [ends(-1)]
        #expect(report.lines.last?.contains("expired on 2027-01-14") == true)
    }

    @Test func aClusterWithoutAControllerIsNotWell() {
        #expect(!ClusterReport(view([], controller: -1)).isWell)
    }

    @Test func aScreenNamesAFewAndCountsTheRest() {
        let lines = ClusterReport(view(Array(repeating: (-1, [1], []), count: 12))).lines
        #expect(lines.filter { $0.hasPrefix("  t-") }.count == 10)
        #expect(lines.contains("  and 2 more (--output json lists all)"))
    }
}
