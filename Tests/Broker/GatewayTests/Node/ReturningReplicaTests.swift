import Environment
import NIOCore
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import Testing

@testable import Storage

/// A compacted partition moves off node 3 while that node is down, and the other replicas compact without it.
@Suite final class ReturningReplicaTests: PartitionScript {
    init() throws {
        let cluster = try ClusterFixture(nodes: 5) {
            $0.settings = ["log.cleaner.backoff.ms": "100", "log.cleaner.enable": $0.id == NodeID(3) ? "false" : "true"]
        }
        super.init(cluster)
    }

    @Test func aSnapshotReplacesRecordsThatTheOthersCompactedAway() throws {
        try create(on: [1, 2, 3])
        try write("balance", "committed")
        try write("user", "to be deleted")
        try write("balance", "aborted", inTransaction: true)
        try cluster.advance(by: .milliseconds(500))
        try cluster.stop(3)
        try abort()
        try write("user", nil)
        try move(to: [1, 2])
        try compact { try committed(on: 1) == ["balance=committed"] && committed(on: 2) == ["balance=committed"] }
        try cluster.start(3)
        try move(to: [1, 2, 3])
        #expect(try committed(on: 3) == ["balance=committed"])
        try write("after", "return")
        try cluster.advance(by: .milliseconds(500))
        try cluster.stop(3)
        try cluster.start(3)
        try cluster.run(until: "node 3 opens its replica") { partition(on: 3) != nil }
        #expect(try committed(on: 3) == ["balance=committed", "after=return"])
    }

    /// Otherwise the compaction would count offsets as clean whose segments the snapshot replaces.
    @Test func aReplacingSnapshotWaitsForARunningCompaction() throws {
        try create(on: [1, 2, 3])
        try write("balance", "committed")
        try write("balance", "aborted", inTransaction: true)
        try abort()
        try cluster.advance(by: .milliseconds(500))
        try cluster.stop(3)
        try move(to: [1, 2])
        try compact { partition(on: 1)?.state.image.transactions.aborted.isEmpty == true }
        try cluster.start(3)
        try cluster.run(until: "node 3 opens its replica") { partition(on: 3) != nil }

        let (leader, returning) = (try #require(partition(on: 1)), try #require(partition(on: 3)))
        let rules = CleaningRules(now: timestamp, tombstoneMilliseconds: 100, tombstonesGoBelow: 0, segmentBytes: 1 << 20)
        let job = try #require(returning.state.log.beginCleaning(upTo: .max, rules))
        let mark = SnapshotMark(index: leader.replica.applied, term: leader.replica.term, configuration: leader.replica.configuration)
        let isAccepted = { returning.receiveSnapshot(mark, leader.snapshot(at: mark), after: nil) != nil }
        #expect(!isAccepted())
        returning.state.log.finishCleaning(job.run())
        #expect(isAccepted())
    }

    /// The leader keeps log entries for node 4, which is down, so node 3 could catch up without a snapshot.
    @Test func aReplicaDoesNotForgetAbortedTransactionsThatItHasNotCompacted() throws {
        try create(on: [1, 2, 3, 4, 5])
        try write("balance", "committed")
        try write("balance", "aborted", inTransaction: true)
        try abort()
        try compact { partition(on: 1)?.state.leadership?.compaction.byMember.values.filter { $0 > 3 }.count == 3 }
        try cluster.stop(4)
        try write("filler", "x")
        try cluster.stop(3)
        try move(to: [1, 2, 4, 5])
        try compact { partition(on: 1)?.state.image.transactions.aborted.isEmpty == true }
        try cluster.start(3)
        try move(to: [1, 2, 3, 4, 5])
        #expect(try committed(on: 3) == ["balance=committed"])
    }

    @Test func aNodeRemovesAReplicaThatMovedAwayWhileItWasDown() throws {
        try create(on: [1, 2, 3])
        try write("key", "value")
        try cluster.stop(3)
        try move(to: [1, 2])
        try cluster.start(3)
        try cluster.run(until: "node 3 opens its replica") { partition(on: 3) != nil }
        let disk = try #require(cluster.members[3]).environment.disk
        try cluster.run(until: "node 3 removes its replica") { try partition(on: 3) == nil && !disk.exists("partitions/\(group)") }
    }
}
