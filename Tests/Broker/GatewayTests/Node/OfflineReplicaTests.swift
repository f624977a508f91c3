import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import SimulatedDisk
import TestTraits
import Testing

@testable import Storage

private struct EarlierCrashes: ReplayWitness {
    let crashes: [EntrySpan]
    let path = "crashes"

    func begin(_ entries: EntrySpan) {}
    func end() {}
}

/// A partition with the records "a" and "b".
private final class BrokenPartition: PartitionScript {
    static let records = ["a=first", "b=second"]

    init(nodes: Int32, on replicas: [Int32]) throws {
        super.init(try ClusterFixture(nodes: nodes))
        try create(on: replicas, policy: "delete")
        try write("a", "first")
        try write("b", "second")
    }

    func replica(of group: RaftGroupID, on node: Int32) -> Replica? {
        cluster.members[node]?.cores.compactMap { $0.replication.replica(group) }.first
    }

    func problem(on node: Int32) -> NodeProblem? { cluster.members[node]?.node.problems.all.first { $0.kind == .replicaOffline } }

    /// Commits an entry that no replica can decode.
    func plantEntry(in group: RaftGroupID) throws {
        let leader = try #require(replica(of: group, on: 1)?.leader).node.rawValue
        _ = try #require(replica(of: group, on: leader)).propose(ByteBuffer(bytes: [0xEE, 0xEE]))
        try awaitHalts()
    }

    func awaitHalts() throws {
        try cluster.run(until: "all nodes report the replica") { cluster.members.keys.allSatisfy { problem(on: $0) != nil } }
    }

    func restart(_ node: Int32, acceptingLoss: Bool = false, checkpoints: Bool = true, damage: (SimulatedDisk) throws -> Void = { _ in })
        throws
    {
        try cluster.stop(node, checkpoints: checkpoints)
        try damage(try #require(cluster.disks[node]))
        cluster.acceptingLoss = acceptingLoss ? [node] : []
        try cluster.start(node)
        try cluster.advance(by: .seconds(acceptingLoss ? 25 : 5))
    }

    /// Restarts nodes 1 and 2, on which the last entry crashes. Node 3 misses their election, so its log is shorter.
    func haltMajority(thirdHaltsToo: Bool) throws {
        let last = try #require(partition(on: 1)?.replica.appliedMark)
        let span = EntrySpan(group: group, indexes: last.index.rawValue...last.index.rawValue, term: last.term.rawValue)
        for node: Int32 in 1...(thirdHaltsToo ? 3 : 2) { cluster.witnesses[node] = EarlierCrashes(crashes: [span, span]) }
        for node: Int32 in [3, 2, 1] { try cluster.stop(node, checkpoints: false) }
        for node: Int32 in 1...2 { try cluster.start(node) }
        try cluster.run(until: "both halt") { problem(on: 1) != nil && problem(on: 2) != nil && leader == nil }
        try cluster.start(3)
        try cluster.advance(by: .seconds(3))
        let third = try #require(replica(of: group, on: 3))
        let first = try #require(replica(of: group, on: 1))
        try #require(third.halt == nil && third.leader == nil && third.last < first.last)
    }

    var leader: Int32? { cluster.members.keys.sorted().first { replica(of: group, on: $0)?.leader?.node.rawValue == $0 } }

    func awaitService() throws {
        try cluster.run(until: "node 1 leads, and no replica is offline") {
            partition(on: 1)?.isLeading == true && cluster.members.keys.allSatisfy { problem(on: $0) == nil }
        }
    }

    func deleteTopic() throws {
        let response: DeleteTopicsResponse = try cluster.send(DeleteTopicsRequest.with { $0.topicNames = ["kv"] }, version: 5)
        try #require(response.responses.map(\.errorCode) == [.none])
        try cluster.run(until: "the problem and the files are gone") {
            try cluster.members.allSatisfy { try problem(on: $0.key) == nil && !$0.value.environment.disk.exists("partitions/\(group)") }
        }
    }
}

@Suite struct OfflineReplicaTests {
    @Test(arguments: [1, 3] as [Int32], [true, false])
    func anEntryThatCannotBeAppliedIsSkippedOnlyWithConsent(nodes: Int32, isInPartition: Bool) throws {
        let script = try BrokenPartition(nodes: nodes, on: Array(1...nodes))
        let group = isInPartition ? script.group : RaftGroupID(1)
        try script.plantEntry(in: group)
        #expect(script.problem(on: 1)?.text.contains(isInPartition ? "partition kv-0" : "coordinator shard 1") == true)
        try script.restart(1)
        try script.awaitHalts()
        #expect(script.cluster.members.values.allSatisfy { $0.node.isReady && $0.node.gateway.leaders.leader(of: group) == nil })

        for node in 1...nodes where script.problem(on: node) != nil { try script.restart(node, acceptingLoss: true) }
        try script.awaitService()
        for node in 1...nodes { try script.restart(node, checkpoints: false) }
        #expect((1...nodes).allSatisfy { script.problem(on: $0) == nil && script.replica(of: group, on: $0)?.leader != nil })
        for node in 1...nodes { #expect(try script.committed(on: node) == BrokenPartition.records) }
    }

    @Test func consentDoesNotCoverLaterEntries() throws {
        let script = try BrokenPartition(nodes: 1, on: [1])
        try script.restart(1, acceptingLoss: true)
        try script.plantEntry(in: script.group)
        try script.cluster.advance(by: .seconds(3))
        #expect(script.problem(on: 1) != nil)
        try script.deleteTopic()
    }

    @Test(arguments: [1, 2])
    func anEntryHaltsItsReplicaAfterTheSecondCrash(crashes: Int) throws {
        let script = try BrokenPartition(nodes: 1, on: [1])
        let last = try #require(script.partition(on: 1)?.replica.appliedMark)
        let span = EntrySpan(group: script.group, indexes: last.index.rawValue...last.index.rawValue, term: last.term.rawValue)
        script.cluster.witnesses[1] = EarlierCrashes(crashes: Array(repeating: span, count: crashes))
        try script.restart(1, checkpoints: false)
        #expect((script.problem(on: 1) != nil) == (crashes == 2))
        #expect(try script.committed(on: 1) == (crashes == 2 ? ["a=first"] : BrokenPartition.records))
    }

    @Test func aReplicaThatHaltsAloneCopiesTheLeadersState() throws {
        let script = try BrokenPartition(nodes: 3, on: [1, 2, 3])
        let last = try #require(script.partition(on: 1)?.replica.appliedMark)
        let span = EntrySpan(group: script.group, indexes: last.index.rawValue...last.index.rawValue, term: last.term.rawValue)
        script.cluster.witnesses[3] = EarlierCrashes(crashes: [span, span])
        try script.restart(3, checkpoints: false)
        try script.awaitService()
        #expect(script.partition(on: 3)?.replica.hasCheckpoint == true, "it has installed a snapshot")
        try script.cluster.stop(2)
        try script.write("c", "third")
        #expect(try script.committed(on: 3) == BrokenPartition.records + ["c=third"])
    }

    /// Node 1 is the preferred leader, so it campaigns before it reaches the entry.
    @Test func consentSkipsNoEntryThatAnotherReplicaCanApply() throws {
        let script = try BrokenPartition(nodes: 3, on: [1, 2, 3])
        let last = try #require(script.partition(on: 1)?.replica.appliedMark)
        let span = EntrySpan(group: script.group, indexes: last.index.rawValue...last.index.rawValue, term: last.term.rawValue)
        script.cluster.witnesses[1] = EarlierCrashes(crashes: [span, span])
        script.cluster.acceptingLoss = [1]
        for node: Int32 in [3, 2, 1] { try script.cluster.stop(node, checkpoints: false) }
        for node: Int32 in 1...3 { try script.cluster.start(node) }
        try script.cluster.run(until: "node 1 halts") { script.partition(on: 1)?.replica.halt != nil }
        try script.awaitService()
        for node: Int32 in 1...3 { #expect(try script.committed(on: node) == BrokenPartition.records) }
    }

    @Test func aHealthyReplicaWithAShorterLogEndsTheHaltsWithoutConsent() throws {
        let script = try BrokenPartition(nodes: 3, on: [1, 2, 3])
        try script.haltMajority(thirdHaltsToo: false)
        try script.awaitService()
        for node: Int32 in 1...3 { #expect(try script.committed(on: node) == BrokenPartition.records) }
    }

    @Test func aReplicaWithAShorterLogHaltsTooAndTheElectionsEnd() throws {
        let script = try BrokenPartition(nodes: 3, on: [1, 2, 3])
        try script.haltMajority(thirdHaltsToo: true)
        try script.awaitHalts()
        try script.cluster.advance(by: .seconds(25))
        let last = script.replica(of: script.group, on: 1)?.last
        try script.cluster.advance(by: .seconds(10))
        #expect(script.leader == nil && script.replica(of: script.group, on: 1)?.last == last)
        #expect((1...3).allSatisfy { script.problem(on: $0) != nil }, "no replica has skipped the entry")
    }

    @Test(.slow) func aHaltedLeaderGivesUpOnAClosedReplicaUntilItsNodeRestarts() throws {
        let script = try BrokenPartition(nodes: 3, on: [1, 2, 3])
        // The checkpoint creates the segment file.
        try script.restart(3)
        try script.write("c", "third")
        try script.haltMajority(thirdHaltsToo: false)
        try script.cluster.stop(3, checkpoints: false)
        let disk = try #require(script.cluster.disks[3])
        let segment = "partitions/\(script.group)/00000000000000000000.log"
        try disk.rename(segment, to: "aside")
        try disk.createDirectory(segment)
        try script.cluster.start(3)
        try script.cluster.advance(by: .seconds(15))
        try #require(script.leader != nil && script.replica(of: script.group, on: 3) == nil)
        for _ in 0..<3 { try script.cluster.advance(by: .seconds(20)) }
        #expect(script.leader == nil && (1...3).allSatisfy { script.problem(on: $0) != nil })

        try script.cluster.stop(3, checkpoints: false)
        try script.cluster.advance(by: .seconds(3))
        let stopped = try #require(script.cluster.disks[3])
        try stopped.remove(segment)
        try stopped.rename("aside", to: segment)
        try script.cluster.start(3)
        try script.awaitService()
        for node: Int32 in 1...3 { #expect(try script.committed(on: node) == BrokenPartition.records + ["c=third"]) }
    }

    @Test func aRebuildKeepsAFileThatItCannotRead() throws {
        let script = try BrokenPartition(nodes: 1, on: [1])
        let first = "partitions/\(script.group)/00000000000000000000.log"
        try script.restart(1, acceptingLoss: true) { disk in
            try disk.remove("partitions/\(script.group)/manifest")
            disk.damage(first, at: 1, xor: 1)
        }
        #expect(script.partition(on: 1)?.logStart == 1 && script.partition(on: 1)?.highWatermark == 2)
        #expect(try script.cluster.members[1]?.environment.disk.exists(first + ".damaged") == true)
    }

    @Test(arguments: [1, 3] as [Int32])
    func theOnlyReplicaIsRebuiltWithItsAbortedTransactionsAndItsJournal(nodes: Int32) throws {
        let script = try BrokenPartition(nodes: nodes, on: [1])
        try script.write("c", "aborted", inTransaction: true)
        try script.abort()
        try script.restart(1)
        try script.write("d", "in the journal")
        try script.restart(1, checkpoints: false) { $0.damage("partitions/\(script.group)/manifest", at: 30, xor: 1) }
        #expect(script.problem(on: 1)?.remedy.contains("--accept-data-loss") == true)
        #expect(script.partition(on: 1) == nil && script.cluster.members[1]?.node.isReady == true)
        #expect(script.cluster.members.values.allSatisfy { $0.node.gateway.leaders.leader(of: script.group) == nil })

        try script.restart(1, acceptingLoss: true)
        try script.awaitService()
        try script.write("e", "later")
        try script.restart(1)
        #expect(try script.committed(on: 1) == BrokenPartition.records + ["d=in the journal", "e=later"])
    }

    @Test(arguments: [true, false])
    func aPartitionThatCannotBeOpenedCanBeDeleted(hasManifest: Bool) throws {
        let script = try BrokenPartition(nodes: 1, on: [1])
        try script.restart(1) { disk in
            let path = "partitions/\(script.group)/\(hasManifest ? "00000000000000000000.log" : "manifest")"
            try disk.remove(path)
            if hasManifest { try disk.createDirectory(path) }
        }
        #expect(script.problem(on: 1)?.text.contains("partition kv-0") == true)
        try script.deleteTopic()
    }
}
