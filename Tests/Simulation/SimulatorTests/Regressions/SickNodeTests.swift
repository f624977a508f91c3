import ClusterMetadata
import Environment
import KafkaProtocol
import SimulatedDisk
import Storage
import TestTraits
import Testing
import TransactionCoordinator

@testable import Gateway
@testable import Node
@testable import Replication
@testable import Simulator

/// Nodes that run out of space, inodes or descriptors, and work that makes no progress.
@Suite(.slow) struct SickNodeTests {
    enum Shortage: CaseIterable { case space, inodes, descriptors }

    /// Node 1 leads the partition. Each record needs a new segment, and the journal often does too.
    private func cluster(nodes: Int = 3, adjust: (inout Profile) -> Void = { _ in }) throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: nodes) {
            ($0.segmentBytes, $0.limits.journal.segmentBytes) = (1, 500)
            adjust(&$0)
        }
        try cluster.createPartition(on: cluster.nodeIDs)
        try cluster.run(until: "there is a transaction coordinator") {
            cluster.nodeIDs.flatMap(cluster.ledGroups).contains(.firstOfTransactions)
        }
        _ = try cluster.append(.record(sequence: 0), on: 1).get()
        return cluster
    }

    private func begin(_ shortage: Shortage, on id: Int, _ cluster: ScriptedCluster) {
        let disk = cluster.world.nodes[id - 1].disk
        switch shortage {
        case .space: disk.fill(leaving: 1 << 20)
        case .inodes: disk.faults.lacksInodes = true
        case .descriptors: disk.faults.lacksDescriptors = true
        }
    }

    private func lagging(_ cluster: ScriptedCluster) -> [NodeID]? {
        cluster.node(2)?.gateway.liveCluster.sync.lacking(cluster.partition, ledBy: NodeID(1))
    }

    // MARK: - Fitness to lead

    @Test(arguments: Shortage.allCases)
    func aNodeThatCannotWriteHandsOverWithinASecondAndLeadsAgainLater(shortage: Shortage) throws {
        let cluster = try cluster()
        begin(shortage, on: 1, cluster)
        let first = try cluster.beginAppend(.record(sequence: 1), on: 1)
        try cluster.run(for: .seconds(1))
        #expect(first.result != nil && cluster.ledGroups(on: 1).isEmpty)
        #expect(cluster.problems(on: 1) == (shortage == .space ? [] : [.outOfFiles]))
        let leader = try #require(cluster.leader(among: [2, 3]))
        for sequence: Int32 in 1...13 {
            #expect(try cluster.append(.record(sequence: sequence), on: leader) == .success(Int64(sequence)))
            try cluster.run(for: .seconds(1))
        }
        #expect(shortage == .space ? cluster.ledGroups(on: 1).isEmpty : cluster.problems(on: 1) == [.outOfFiles, .replicaStalled])
        cluster.world.nodes[0].disk.faults = DiskFaults()
        try cluster.run(until: "node 1 is healthy and leads") { cluster.leader(among: [1]) == 1 && cluster.problems(on: 1).isEmpty }
        #expect(cluster.replica(on: 1)?.highWatermark == 14 && cluster.world.nodes[0].life == 1)
    }

    @Test func theFittestReplicaLeads() throws {
        let cluster = try cluster()
        func drain(_ id: Int32) throws {
            try cluster.commit(.setBrokerConfigs(node: NodeID(id), [ConfigUpdate(name: NodeState.setting, value: "drained")]), on: 2)
        }
        try drain(2)
        try cluster.run(for: .seconds(2))
        begin(.space, on: 1, cluster)
        _ = try cluster.append(.record(), on: 1)
        try cluster.run(for: .seconds(1))
        #expect(cluster.ledGroups(on: 1).isEmpty && cluster.ledGroups(on: 2).isEmpty && cluster.leader(among: [3]) == 3)
        try drain(3)
        try cluster.run(for: .seconds(7))
        #expect(cluster.ledGroups(on: 1).isEmpty && cluster.leader(among: [3]) == 3, "a drained node is fitter than a full one")
    }

    @Test func aFullNodeThatNeverReturnsIsForgotten() throws {
        let cluster = try cluster()
        begin(.space, on: 1, cluster)
        _ = try cluster.beginAppend(.record(sequence: 1), on: 1)
        try cluster.run(for: .seconds(1))
        cluster.kill(1)
        for expected in [1, 0] {
            try cluster.run(for: .seconds(35))
            let sickNodes = cluster.core(2)?.replication.ranking.sick.count
            #expect(sickNodes == expected)
        }
    }

    @Test func deletingRecordsFreesTheDiskOfAFullFollower() throws {
        let cluster = try cluster()
        begin(.space, on: 3, cluster)
        for _ in 0..<5 {
            _ = try cluster.append(.record(), on: 1).get()
            try cluster.run(for: .milliseconds(50))
        }
        _ = try cluster.perform(on: 1) { $0.engine.deleteRecords(before: 5, in: cluster.partition, done: $1) }.get()
        // The follower's log start offset runs ahead of its log, so the replicas are compared only after it has caught up.
        try cluster.world.run(until: cluster.world.queue.now + 22_000_000_000)
        let disk = cluster.world.nodes[2].disk
        #expect(try #require(cluster.replica(on: 3)).highWatermark < 5)
        #expect(try disk.list("partitions/\(cluster.partition)").filter { $0.hasSuffix(".log") } == [])
        disk.faults = DiskFaults()
        try cluster.run(until: "node 3 catches up") { cluster.replica(on: 3)?.logStart == 5 }
    }

    // MARK: - Descriptors

    @Test func readsHoldFewFilesHoweverManyThereAre() throws {
        let cluster = try cluster(nodes: 1) {
            ($0.limits.recordLog.tailBytesMax, $0.limits.recordLog.openFilesMax, $0.limits.recordLog.descriptorsMax) = (0, 1, 16)
        }
        for _ in 1...20 { _ = try cluster.append(.record(bytes: 17_000), on: 1).get() }
        let reads = try (1...20).map { offset in
            try cluster.begin(on: 1) {
                $0.engine.read(ReadRequest(offset: offset, bytesMax: 1, atLeastOneBatch: true), from: cluster.partition, done: $1)
            }
        }
        var most = 0
        try cluster.run(until: "all reads end") {
            most = max(most, cluster.world.nodes[0].disk.openFileCount)
            return reads.allSatisfy { $0.result != nil }
        }
        #expect(most <= 8, "twenty segments were read, but the budget is one search and two responses")
        let records = try reads.map { try #require($0.result).get().records }
        let environment = try #require(cluster.node(1)).environment
        #expect(records.count(where: \.isInClosedFile) == 18)
        #expect(records.allSatisfy { $0.count > 17_000 && $0.loaded(copies: false, environment)?.isInClosedFile == false })
    }

    // MARK: - Progress

    @Test(arguments: Shortage.allCases)
    func aSingleNodeReportsWritesThatWaitAndResumes(shortage: Shortage) throws {
        let cluster = try cluster(nodes: 1)
        begin(shortage, on: 1, cluster)
        for _ in 0..<14 {
            _ = try cluster.beginAppend(.record(), on: 1)
            try cluster.run(for: .seconds(1))
        }
        #expect(cluster.problems(on: 1).contains(.writesStalled))
        cluster.world.nodes[0].disk.faults = DiskFaults()
        let last = try cluster.append(.record(), on: 1).get()
        try cluster.run(until: "the problems end") { cluster.problems(on: 1).isEmpty }
        cluster.world.end(0, power: true)
        cluster.start(1)
        try cluster.run(until: "the journal has every record") { cluster.replica(on: 1)?.highWatermark == last + 1 }
    }

    @Test(arguments: [[3], [2, 3]])
    func aFollowerThatLacksOneRecordForTooLongIsNotInSync(stuck: [Int]) throws {
        let cluster = try cluster { $0.limits.raft.lagTimeMax = .seconds(10) }
        for id in stuck { cluster.world.network.stickBulkConnection(from: 0, to: id - 1, until: cluster.world.queue.now + 14_000_000_000) }
        _ = try cluster.beginAppend(.record(), on: 1)
        try cluster.run(for: .seconds(9))
        #expect(lagging(cluster) == [] && cluster.problems(on: 1).isEmpty)
        try cluster.run(for: .seconds(4))
        #expect(lagging(cluster) == stuck.map { NodeID(Int32($0)) })
        #expect(cluster.problems(on: 1) == (stuck.count == 2 ? [.writesStalled] : []))
        try cluster.run(for: .seconds(4))
        #expect(lagging(cluster) == [] && cluster.problems(on: 1).isEmpty)
    }

    @Test func aCoreThatGetsNoTurnIsReported() throws {
        let cluster = try cluster(nodes: 1)
        let node = try #require(cluster.node(1))
        cluster.world.pause(cluster.world.nodes[0], for: 32_000_000_000)
        for blocked in [[0], [], []] {
            try cluster.run(for: .seconds(31))
            #expect(node.gateway.health.cores.blockedCores(at: node.environment.clock.now) == blocked)
        }
    }

    /// No coordinator knows the transaction. One with an id that a coordinator could have assigned is known to hang, but its abort marker
    /// gets no segment. The other is overdue only after `transaction.max.timeout.ms`.
    @Test(arguments: [(Int64(7), 50), (Int64.max, 950)])
    func aTransactionThatDoesNotEndIsReported(producer: Int64, seconds: Int) throws {
        let cluster = try cluster(nodes: 1)
        let batch = AppendBatch.transactional(["open"], by: ProducerIdentity(id: producer - 1, epoch: 0), sequence: 0, in: 1, at: 0)
        _ = try cluster.append(batch, on: 1).get()
        begin(.inodes, on: 1, cluster)
        try cluster.run(for: .seconds(seconds - 25))
        #expect(!cluster.problems(on: 1).contains(.transactionStalled))
        try cluster.run(for: .seconds(30))
        #expect(cluster.node(1)?.problems.all.contains { $0.kind == .transactionStalled && $0.text.hasSuffix("at offset 1") } == true)
        guard producer == 7 else { return }
        cluster.world.nodes[0].disk.faults = DiskFaults()
        try cluster.run(until: "the transaction is aborted") { cluster.problems(on: 1).isEmpty }
    }
}
