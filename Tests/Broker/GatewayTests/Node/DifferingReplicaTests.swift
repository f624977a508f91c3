import Environment
import KafkaRecords
import NIOCore
import NodeFixtures
import RecordLog
import SimulatedDisk
import Testing

@testable import Node
@testable import Storage

/// Replicas whose batches are intact, but not the same.
@Suite final class DifferingReplicaTests: PartitionScript {
    private static let all = ["a=first", "b=right", "c=third"]

    init() throws {
        let cluster = try ClusterFixture(nodes: 3) {
            ($0.limits.scrub.interval, $0.limits.scrub.bytesPerSecond) = ($0.id == NodeID(1) ? .seconds(1) : .seconds(1000), 1 << 30)
            // Only node 1 scrubs, and node 2 does not compact.
            $0.settings = ["log.cleaner.backoff.ms": $0.id == NodeID(2) ? "1000000" : "100"]
        }
        super.init(cluster)
    }

    private func problems(on node: Int32) -> [NodeProblem] {
        cluster.members[node]?.node.problems.all.filter { $0.kind == .damagedData } ?? []
    }

    private func count(_ number: (SelfRepairCounts) -> UInt64, on node: Int32) -> UInt64 {
        cluster.members[node]?.cores.map { number($0.selfRepairCounts) }.reduce(0, +) ?? 0
    }

    /// Writes three records, and replaces the second with a valid batch on one node.
    private func diverge(on node: Int32, of replicas: [Int32], asTransaction: Bool = false) throws {
        try create(on: replicas, policy: "delete")
        for record in Self.all { try write(String(record.prefix(1)), String(record.dropFirst(2))) }
        try cluster.advance(by: .milliseconds(200))
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.partitionLeaderEpoch) = (1, 0)
        if asTransaction { (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (7, 0, 0, true) }
        var builder = RecordBatchBuilder(options)
        try builder.append(key: ByteBuffer(string: "b"), value: ByteBuffer(string: "wrong"), timestamp: timestamp)
        let disk = try #require(cluster.members[node]).environment.simulatedDisk
        let name = try disk.list("partitions/\(group)").filter { $0.hasSuffix(".log") }[1]
        try builder.finish().withUnsafeReadableBytes { try disk.open("partitions/\(group)/\(name)", .readWrite).write(at: 0, [$0]) }
        try #require(try committed(on: node)[1] == "b=wrong")
    }

    /// Node 1 is the leader, and finds its own difference. Node 2 learns of its difference from node 1.
    @Test(arguments: [1, 2] as [Int32])
    func anOutvotedReplicaIsReportedAndRepaired(node: Int32) throws {
        try diverge(on: node, of: [1, 2, 3])
        try cluster.run(until: "it is reported") { problems(on: node).contains { $0.text.contains("other records at offset 1") } }
        try cluster.run(until: "the replicas agree") { [1, 2, 3].allSatisfy { problems(on: $0).isEmpty } }
        for id in [1, 2, 3] as [Int32] {
            #expect(try committed(on: id) == Self.all && count(\.repairedSegments, on: id) == (id == node ? 1 : 0))
        }
    }

    @Test func withoutAMajorityBothCopiesStayUntilTheOperatorRemovesOne() throws {
        try diverge(on: 2, of: [1, 2])
        try cluster.run(until: "both report it") { [1, 2].allSatisfy { problems(on: $0).first?.remedy.contains("no majority") == true } }
        try cluster.stop(2)
        try cluster.advance(by: .seconds(5))
        #expect(!problems(on: 1).isEmpty, "an absent replica does not count as agreeing")
        try cluster.start(2)
        try cluster.advance(by: .seconds(5))
        #expect(try committed(on: 1) == Self.all && committed(on: 2)[1] == "b=wrong")
        try move(to: [1, 3])
        try cluster.run(until: "the problem ends") { [1, 2, 3].allSatisfy { problems(on: $0).isEmpty } }
    }

    /// Node 2 does not scrub, and node 1 is down when node 2 starts.
    @Test func aRestartDoesNotForgetADifference() throws {
        try diverge(on: 2, of: [1, 2])
        try cluster.run(until: "node 2 reports it") { !problems(on: 2).isEmpty }
        cluster.members[2]?.node.checkpointAll {}
        try cluster.advance(by: .seconds(1))
        for node in [1, 2] as [Int32] { try cluster.stop(node) }
        try cluster.start(2)
        try cluster.run(until: "node 2 compares again") { cluster.members[2]?.cores.contains { !$0.selfRepair.disputes.isEmpty } == true }
    }

    @Test func aLeaderWithOtherTransactionsStepsDownAndAsksForARebuild() throws {
        try diverge(on: 1, of: [1, 2, 3], asTransaction: true)
        try cluster.run(until: "it is reported") { problems(on: 1).first?.remedy.contains("must be rebuilt") == true }
        try cluster.advance(by: .seconds(10))
        #expect(partition(on: 1)?.isLeading == false && count(\.repairedSegments, on: 1) == 0)
    }

    @Test func compactionAndSegmentBoundariesAreNoDifference() throws {
        try create(on: [1, 2, 3])
        for (key, value) in [("a", "1"), ("b", "1"), ("a", "2"), ("b", nil)] as [(String, String?)] { try write(key, value) }
        try compact { try committed(on: 1) == ["a=2", "b=null"] }
        let passes = count(\.scrubPasses, on: 1)
        try cluster.run(until: "node 1 has scrubbed") { count(\.scrubPasses, on: 1) >= passes + 6 }
        #expect(try committed(on: 2).count == 4)
        #expect([1, 2, 3].allSatisfy { problems(on: $0).isEmpty && count(\.damageFound, on: $0) == 0 })
    }

    @Test func batchesThatAreCutDifferentlyAreOutvotedOnlyByEqualCopies() {
        func batch(_ offsets: Range<Int64>, crc: Int32?) -> BatchChecksum {
            BatchChecksum(offsets: offsets, leaderEpoch: 0, producerID: -1, isTransactional: false, crc: crc)
        }
        func verdicts(_ second: [BatchChecksum], _ third: [BatchChecksum]) -> [ReplicaComparison.Verdict] {
            ReplicaComparison(own: [batch(0..<4, crc: 1)], others: [(NodeID(2), second), (NodeID(3), third)], voterCount: 3)
                .differences.map(\.verdict)
        }
        let halves = [batch(0..<2, crc: 2), batch(2..<4, crc: 3)]
        #expect(verdicts(halves, halves) == [.repairable])
        #expect(verdicts(halves, [batch(0..<4, crc: 1)]) == [.othersAreWrong])
        #expect(verdicts(halves, []) == [.noMajority])
        #expect(verdicts([batch(0..<4, crc: 2)], [batch(0..<4, crc: nil)]) == [.noMajority])
        #expect(verdicts([], [batch(0..<4, crc: nil)]).isEmpty)
    }
}
