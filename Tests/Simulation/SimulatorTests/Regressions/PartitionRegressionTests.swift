import Environment
import NIOCore
import Raft
import RecordLog
import Storage
import TestTraits
import Testing
import TransactionCoordinator

@testable import Simulator

/// Bugs in partitions that the simulator once found. See ``ScriptedCluster`` for the role of the mutants.
@Suite(.slow) struct PartitionRegressionTests {
    /// A producer's first batch stays with an isolated leader, and its second batch reaches the new leader first. If the new leader stored
    /// it, the retry of the first batch would be rejected for good.
    @Test(arguments: [Int64(1), 0])
    func aNewLeaderWaitsForTheFirstBatchOfAnUnknownProducer(earlierRecords: Int64) throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        for offset in 0..<earlierRecords { try #require(try cluster.append(.record(), on: 1) == .success(offset)) }
        cluster.isolate(1)
        _ = try cluster.beginAppend(.record(sequence: 0), on: 1)
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let leader = try #require(cluster.leader(among: [2, 3]))

        let results = try [1, 0, 1].map { try cluster.append(.record(sequence: $0), on: leader) }
        #expect(results == [.failure(.earlierBatchAwaited), .success(earlierRecords), .success(earlierRecords + 1)])
    }

    @Test func aLeaderWaitsForAFirstBatchThatItHasRejected() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        try #require(try cluster.append(.record(), on: 1) == .success(0))
        try cluster.run(for: .seconds(60))
        var rejected = try AppendBatch.record(sequence: 0)
        rejected.currentLeaderEpoch = .max
        try #require(try cluster.append(rejected, on: 1) == .failure(.unknownLeaderEpoch))

        let results = try [1, 0, 1].map { try cluster.append(.record(sequence: $0), on: 1) }
        #expect(results == [.failure(.earlierBatchAwaited), .success(1), .success(2)])
    }

    /// The simulated producers retry within seconds, so random runs almost never reach ``Coverage/sequenceOutOfOrder``.
    @Test func aSequenceGapIsRetriableAfterALeaderChangeAndOutOfOrderLater() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        try #require(try cluster.append(.record(sequence: 0), on: 1) == .success(0))
        cluster.kill(1)
        try cluster.run(until: "another node leads") { cluster.leader(among: [2, 3]) != nil }
        let leader = try #require(cluster.leader(among: [2, 3]))
        #expect(try cluster.append(.record(sequence: 2), on: leader) == .failure(.earlierBatchAwaited))
        try cluster.run(for: .seconds(30))
        #expect(try cluster.append(.record(sequence: 2), on: leader) == .failure(.outOfOrderSequence(expected: 1, got: 2)))
        #expect(try cluster.append(.record(sequence: 1), on: leader) == .success(1))
    }

    @Test func anIsolatedLeaderReportsNoSequenceGap() throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        try #require(try cluster.append(.record(sequence: 0), on: 1) == .success(0))
        try cluster.run(for: .seconds(30))
        cluster.isolate(1)
        #expect(try cluster.append(.record(sequence: 2), on: 1) == .failure(.notLeader(leader: nil)))
    }

    @Test(arguments: [Int64(-1), 1])
    func anIsolatedLeaderDoesNotJudgeADeletionByItsOwnLogEnd(offset: Int64) throws {
        let cluster = try ScriptedCluster(nodes: 3)
        try cluster.createPartition(on: [1, 2, 3])
        try cluster.deleteRecords(before: -1)
        cluster.isolate(1)
        #expect(throws: StorageError.notLeader(leader: nil)) { try cluster.deleteRecords(before: offset) }
    }

    /// A follower applies committed records before the leader does if the leader's own sync is the slowest. A consumer that read them there
    /// and returns to the leader must not get OFFSET_OUT_OF_RANGE, which would reset its position.
    @Test func theLeaderAcceptsAFetchOffsetThatAFollowerHasAlreadyServed() throws {
        let cluster = try ScriptedCluster(nodes: 3) { $0.syncMax = .milliseconds(50) }
        try cluster.createPartition(on: [1, 2, 3])
        let (leader, follower) = (try #require(cluster.replica(on: 1)), try #require(cluster.replica(on: 2)))
        for _ in 0..<100 where follower.highWatermark <= leader.highWatermark {
            let append = try cluster.beginAppend(.record(), on: 1)
            try cluster.run(until: "the record is applied") { append.result != nil || follower.highWatermark > leader.highWatermark }
        }
        try #require(follower.highWatermark > leader.highWatermark)

        let request = ReadRequest(offset: follower.highWatermark, bytesMax: 1000, atLeastOneBatch: true)
        let end = leader.highWatermark
        let result = try cluster.perform(on: 1) { $0.engine.read(request, from: cluster.partition, done: $1) }
        #expect(result.map(\.highWatermark) == .success(end))
    }

    /// Transaction 1 (epoch 0) wrote nothing to the partition. A record of transaction 2 (epoch 1) arrives before the marker of transaction
    /// 1, which carries epoch 1 too (KIP-890).
    @Test func aLateMarkerDoesNotEndTheNextTransaction() throws {
        let cluster = try ScriptedCluster(nodes: 1)
        try cluster.createPartition(on: [1])
        let producer = ProducerIdentity(id: 7, epoch: 1)
        let batch = AppendBatch.transactional(["value"], by: producer, sequence: 0, in: 2, at: cluster.world.queue.now)
        try #require(try cluster.append(batch, on: 1) == .success(0))

        let marker = TransactionEnd(producerID: 7, producerEpoch: 1, commits: true, serial: 1, coordinatorEpoch: 0, raisesEpoch: true)
        try cluster.perform(on: 1) { $0.engine.endTransaction(marker, in: cluster.partition, done: $1) }.get()
        #expect(cluster.replica(on: 1)?.lastStableOffset == 0)
    }

    /// The leader's first entry begins its epoch, which changes the replicated state. The count of applied entries must include it.
    @Test func aLeadersFirstEntryCountsAsAppliedWhenTheNextBatchFindsNoSpace() throws {
        let environment = ShadowEnvironment()
        let partition = Partition(
            group: .firstPartition, log: try PartitionLog.open(environment.disk, directory: "p", configuration: LogConfiguration()).log,
            image: PartitionImage(), directory: "p",
            settings: PartitionSettings(
                retentionMilliseconds: nil, retentionBytes: nil, segmentBytes: 1 << 30, segmentMilliseconds: 1 << 40),
            sections: [], environment: environment, limits: Limits())
        let entries = [
            LogEntry(index: LogIndex(1), term: Term(1), kind: .empty, payload: ByteBuffer()),
            LogEntry(index: LogIndex(2), term: Term(1), kind: .normal, payload: try AppendBatch.record().bytes),
        ]
        let before = partition.inspector.replicatedState
        environment.simulatedDisk.fill(leaving: 0)

        let applied = partition.replay(entries, at: .origin)
        try #require(partition.inspector.replicatedState != before && partition.highWatermark == 0)
        #expect(applied == 1)
    }
}
