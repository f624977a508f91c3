import Environment
import Storage
import TestTraits
import Testing
import TransactionCoordinator

@testable import Simulator

/// A producer retries a batch that a former leader stored, after it has sent more than five later batches to a new leader.
@Suite(.slow) struct OvertakenBatchTests {
    private func cluster() throws -> ScriptedCluster {
        let cluster = try ScriptedCluster(nodes: 3) { $0.limits.recordLog.producersMax = 8 }
        try cluster.createPartition(on: [1, 2, 3])
        return cluster
    }

    /// Appends one record for each sequence number, which is then also its offset.
    private func append(_ sequences: Range<Int32>, to cluster: ScriptedCluster, on node: Int) throws {
        for sequence in sequences { try #require(try cluster.append(.record(sequence: sequence), on: node) == .success(Int64(sequence))) }
    }

    /// Isolates the leader, and returns its successor.
    private func replace(_ leader: Int, in cluster: ScriptedCluster) throws -> Int {
        let others = [1, 2, 3].filter { $0 != leader }
        cluster.isolate(leader)
        try cluster.run(until: "another node leads") { cluster.leader(among: others) != nil }
        return try #require(cluster.leader(among: others))
    }

    @Test func theRetryGetsItsOriginalOffset() throws {
        let cluster = try cluster()
        try append(0..<7, to: cluster, on: 1)
        let leader = try replace(1, in: cluster)
        try append(7..<27, to: cluster, on: leader)
        for sequence in 2..<7 as Range<Int32> {
            let result = try cluster.append(.record(sequence: sequence), on: leader)
            #expect(result == .success(Int64(sequence)))
        }
        // These cannot have been in flight at the leader change, and are rejected as in Kafka.
        for sequence in [1, 7] as [Int32] {
            #expect(
                try cluster.append(.record(sequence: sequence), on: leader) == .failure(.outOfOrderSequence(expected: 27, got: sequence)))
        }
        #expect(cluster.replica(on: leader)?.highWatermark == 27)
    }

    @Test func theRetrySucceedsWhileTheLaterBatchesAreUncommitted() throws {
        let cluster = try cluster()
        try append(0..<1, to: cluster, on: 1)
        let leader = try replace(1, in: cluster)
        for sequence in 1..<9 as Range<Int32> { _ = try cluster.beginAppend(.record(sequence: sequence), on: leader) }
        try #require(cluster.replica(on: leader)?.highWatermark == 1)
        #expect(try cluster.append(.record(sequence: 0), on: leader) == .success(0))
    }

    @Test func theRetrySucceedsAfterASecondLeaderChange() throws {
        let cluster = try cluster()
        try append(0..<1, to: cluster, on: 1)
        let second = try replace(1, in: cluster)
        try append(1..<11, to: cluster, on: second)
        cluster.healNetwork()
        try cluster.run(until: "node 1 has caught up") { cluster.replica(on: 1)?.highWatermark == 11 }
        let third = try replace(second, in: cluster)
        try append(11..<21, to: cluster, on: third)
        #expect(try [0, 10].map { try cluster.append(.record(sequence: $0), on: third) } == [.success(0), .success(10)])
    }

    @Test func deletingRecordsIsNoLeaderChange() throws {
        let cluster = try cluster()
        try append(0..<1, to: cluster, on: 1)
        let leader = try replace(1, in: cluster)
        for sequence in 1..<30 as Range<Int32> {
            try append(sequence..<sequence + 1, to: cluster, on: leader)
            _ = try cluster.perform(on: leader) { $0.engine.deleteRecords(before: Int64(sequence) + 1, in: cluster.partition, done: $1) }
                .get()
        }
        #expect(try cluster.append(.record(sequence: 0), on: leader) == .success(0))
    }

    @Test func theBatchesOfAnEvictedProducerAreForgotten() throws {
        let cluster = try cluster()
        try append(0..<5, to: cluster, on: 1)
        let leader = try replace(1, in: cluster)
        try append(5..<15, to: cluster, on: leader)
        for other in 100..<120 as Range<Int64> { _ = try cluster.append(.record(sequence: 0, producer: other), on: leader).get() }

        try #require(try cluster.append(.record(sequence: 0), on: leader) == .success(35))
        #expect(try cluster.append(.record(sequence: 3), on: leader) == .failure(.earlierBatchAwaited))
        for sequence in 1..<10 as Range<Int32> { _ = try cluster.append(.record(sequence: sequence), on: leader).get() }
        #expect(try cluster.append(.record(sequence: 3), on: leader) == .failure(.outOfOrderSequence(expected: 10, got: 3)))
    }

    /// After an abort, librdkafka uses the sequence numbers of unacknowledged batches for other records.
    @Test func aBatchOfAFinishedTransactionIsNoDuplicate() throws {
        let cluster = try cluster()
        let producer = ProducerIdentity(id: 7, epoch: 0)
        func send(_ sequence: Int32, in transaction: UInt64, on node: Int) throws -> Result<Int64, StorageError> {
            try cluster.append(
                .transactional(["value"], by: producer, sequence: sequence, in: transaction, at: cluster.world.queue.now), on: node)
        }
        try #require(try send(0, in: 1, on: 1) == .success(0))
        let leader = try replace(1, in: cluster)
        for sequence in 1..<8 as Range<Int32> { try #require(try send(sequence, in: 1, on: leader) == .success(Int64(sequence))) }
        #expect(try send(0, in: 1, on: leader) == .success(0))

        let abort = TransactionEnd(producerID: 7, producerEpoch: 0, commits: false, serial: 1, coordinatorEpoch: 0, raisesEpoch: false)
        try cluster.perform(on: leader) { $0.engine.endTransaction(abort, in: cluster.partition, done: $1) }.get()
        #expect(try send(0, in: 2, on: leader) == .failure(.outOfOrderSequence(expected: 8, got: 0)))
        try #require(try send(8, in: 2, on: leader) == .success(9))
        #expect(try send(0, in: 2, on: leader) == .failure(.outOfOrderSequence(expected: 9, got: 0)))
    }

    /// Such runs retry across leader changes, but rarely reach an overtaken batch. The scripts above prove that case with the mutant.
    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func producersWithAWindowForEachConnectionSurviveLeaderChanges(seed: UInt64) throws {
        let world = SimulatedWorld(seed: seed) { Simulation.weather(for: .overtakenBatchForgotten, &$0) }
        defer { world.end() }
        try world.live()
        #expect(world.coverage[.retryAcknowledged] != nil)
    }
}
