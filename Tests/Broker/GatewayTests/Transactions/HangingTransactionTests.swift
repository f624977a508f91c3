import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import Raft
import Replication
import SimulatedDisk
import Storage
import Testing

@testable import TransactionCoordinator

/// A transaction with a record and an offset, whose coordinator then loses its state.
@Suite final class HangingTransactionTests: PartitionScript {
    private static let name = "payments"
    private var producer: (id: Int64, epoch: Int16) = (-1, -1)

    init() throws {
        super.init(try ClusterFixture(nodes: 3))
        try create(on: [1], policy: "delete")
        // Node 1 serves the client, so it must lead every coordinator.
        try cluster.setState("drained", ofNodes: [2, 3])
        try cluster.advance(by: .seconds(3))
    }

    private var transactionShards: [RaftGroupID] { cluster.members[1]?.cores[0].gateway.metadata.transactionShards?.groups ?? [] }

    private func initialize() throws {
        let request = InitProducerIdRequest.with {
            ($0.transactionalId, $0.transactionTimeoutMs, $0.producerId, $0.producerEpoch) = (Self.name, 600_000, -1, -1)
        }
        try cluster.run(until: "the producer has an id") {
            let response: InitProducerIdResponse = try cluster.send(request, version: 5)
            producer = (response.producerId, response.producerEpoch)
            return response.errorCode.isNone
        }
    }

    private func write(sequence: Int32 = 0) throws -> ErrorCode? {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch) = producer
        (options.baseSequence, options.isTransactional) = (sequence, true)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: ByteBuffer(string: "debit"), value: ByteBuffer(string: "1"), timestamp: timestamp)
        let batch = try builder.finish()
        let request = ProduceRequest.with {
            ($0.transactionalId, $0.acks, $0.timeoutMs) = (Self.name, -1, 1000)
            $0.topicData = [.with { ($0.name, $0.partitionData) = ("kv", [.with { $0.records = .bytes(batch) }]) }]
        }
        return (try cluster.send(request, version: 12) as ProduceResponse).responses.first?.partitionResponses.first?.errorCode
    }

    private func commitOffset() throws -> ErrorCode? {
        let request = TxnOffsetCommitRequest.with {
            ($0.transactionalId, $0.groupId, $0.producerId, $0.producerEpoch) = (Self.name, "g", producer.id, producer.epoch)
            $0.topics = [.with { ($0.name, $0.partitions) = ("kv", [.with { $0.committedOffset = 1 }]) }]
        }
        return (try cluster.send(request, version: 5) as TxnOffsetCommitResponse).topics.first?.partitions.first?.errorCode
    }

    private func begin() throws {
        try initialize()
        try #require(try write() == ErrorCode.none && commitOffset() == ErrorCode.none)
        try cluster.advance(by: .seconds(1))
    }

    /// Changes the transactional id in its coordinator without sending a marker.
    private func logInCoordinators(_ changes: TransactionRecord.Change...) {
        for shard in cluster.members[1]?.cores.flatMap(\.gateway.transactions.all) ?? [] {
            shard.submit { for change in changes { $0.log(change, of: Self.name, in: &$1) } }
        }
    }

    private func commit() throws -> ErrorCode {
        let request = EndTxnRequest.with {
            ($0.transactionalId, $0.producerId, $0.producerEpoch, $0.committed) = (Self.name, producer.id, producer.epoch, true)
        }
        return (try cluster.send(request, version: 5) as EndTxnResponse).errorCode
    }

    /// The group's stable offset; nil while a transaction has a pending one.
    private func stableOffset() throws -> Int64? {
        let request = OffsetFetchRequest.with {
            ($0.groupId, $0.requireStable, $0.topics) = ("g", true, [.with { ($0.name, $0.partitionIndexes) = ("kv", [0]) }])
        }
        let found = (try cluster.send(request, version: 7) as OffsetFetchResponse).topics.first?.partitions.first
        return found?.errorCode == ErrorCode.none ? found?.committedOffset : nil
    }

    /// Writes after 100 ms without a frame between the nodes, so that a round that began in that time sees a newer record at its end.
    private func writeDuringAnyRound(sequence: Int32) throws -> ErrorCode? {
        cluster.delaysFrames = true
        defer {
            cluster.delaysFrames = false
            cluster.settle()
        }
        try cluster.advance(by: .milliseconds(100))
        return try write(sequence: sequence)
    }

    private func loseMarkers() {
        let first = ProducerIdentity(id: producer.id, epoch: producer.epoch)
        logInCoordinators(.ending(commits: false, endedAs: first, producer: first, former: nil, participants: nil), .ended)
    }

    private func waitForAbort() throws {
        try cluster.run(until: "the transaction has ended everywhere") {
            try partition(on: 1)?.lastStableOffset == 2 && stableOffset() != nil
        }
        #expect(try committed(on: 1).isEmpty && stableOffset() == -1)
    }

    @Test func aLongTransactionIsLeftAlone() throws {
        try begin()
        try cluster.advance(by: .seconds(25))
        #expect(try partition(on: 1)?.lastStableOffset == 0 && stableOffset() == nil)
        #expect(try commit() == .none)
        try cluster.run(until: "the markers are written") { try committed(on: 1) == ["debit=1"] && stableOffset() == 1 }
    }

    @Test func aTransactionIsLeftAloneWhileItsCoordinatorHasNoLeader() throws {
        try begin()
        cluster.isolated = [1]
        try cluster.advance(by: .seconds(25))
        #expect(partition(on: 1)?.highWatermark == 1)
    }

    @Test func aTransactionThatItsCoordinatorHasForgottenIsAborted() throws {
        try begin()
        logInCoordinators(.forgotten)
        try waitForAbort()
        try cluster.advance(by: .seconds(15))
        #expect(partition(on: 1)?.highWatermark == 2, "one marker is enough")
    }

    @Test(arguments: [false, true])
    func aTransactionIsAbortedWhileItsForgottenOrReplacedProducerKeepsWriting(isReplaced: Bool) throws {
        try begin()
        if isReplaced {
            let old = producer
            loseMarkers()
            try initialize()
            producer = old
        } else {
            logInCoordinators(.forgotten)
        }
        var sequence: Int32 = 1
        while partition(on: 1)?.lastStableOffset == 0 {
            try #require(try sequence < 250 && writeDuringAnyRound(sequence: sequence) == ErrorCode.none)
            sequence += 1
        }
        #expect(try write(sequence: sequence) == (isReplaced ? .invalidProducerEpoch : .invalidProducerIdMapping))
        #expect(try partition(on: 1)?.lastStableOffset == Int64(sequence) + 1 && committed(on: 1).isEmpty)
    }

    /// With the same epoch, the partition cannot tell whether the new records belong to the producer's next transaction.
    @Test func recordsThatAnUnfencedProducerWritesDuringARoundAreNotAborted() throws {
        try begin()
        loseMarkers()
        for sequence in 1...250 as ClosedRange<Int32> { try #require(try writeDuringAnyRound(sequence: sequence) == ErrorCode.none) }
        #expect(partition(on: 1)?.lastStableOffset == 0)
        try cluster.run(until: "the idle transaction is aborted") { partition(on: 1)?.lastStableOffset == 252 }
    }

    /// The coordinator lists both participants again, for the next transaction, before the first round looks at them.
    @Test func aTransactionWhoseMarkersAreLostIsAbortedAndTheNextOneCommits() throws {
        try begin()
        let id = producer.id
        loseMarkers()
        try initialize()
        try #require(try producer.id == id && write() != ErrorCode.none && commitOffset() != ErrorCode.none)
        try waitForAbort()
        #expect(try write() == ErrorCode.none && commitOffset() == ErrorCode.none && commit() == .none)
        try cluster.run(until: "the markers are written") { try committed(on: 1) == ["debit=1"] && stableOffset() == 1 }
    }

    private func restart(checkpoints: Bool = true, isRestored: Bool = false) throws {
        let time = try #require(cluster.members[1]).environment.clock.wallTime
        for id in [1, 2, 3] as [Int32] { try cluster.stop(id, checkpoints: checkpoints) }
        if isRestored { for disk in cluster.disks.values { try RestoreNotice.write(at: time, to: disk) } }
        for id in [1, 2, 3] as [Int32] { try cluster.start(id) }
        try cluster.run(until: "node 1 leads the partition and the coordinators") {
            guard let member = cluster.members[1], member.node.isReady else { return false }
            return ([group, RaftGroupID(1)] + transactionShards).allSatisfy { led in member.cores.contains { $0.replication.isLed(led) } }
        }
    }

    /// The participants have lost the abort marker, and all that the next transaction wrote.
    @Test(arguments: [false, true])
    func theCommitOfTheNextTransactionDoesNotCommitOneWhoseMarkersAreLost(fromCheckpoint: Bool) throws {
        try begin()
        try restart(checkpoints: fromCheckpoint)
        loseMarkers()
        logInCoordinators(.joined([RaftGroupID(1), group]))
        try #require(try partition(on: 1)?.lastStableOffset == 0 && commit() == .none)
        try waitForAbort()
    }

    @Test func aNewLeaderKeepsTheNextTransactionOutOfOneWhoseMarkersAreLost() throws {
        try begin()
        try restart()
        loseMarkers()
        #expect(try write(sequence: 1) != ErrorCode.none && partition(on: 1)?.highWatermark == 1)
        try waitForAbort()
        #expect(try write(sequence: 1) == ErrorCode.none && commit() == .none)
        try cluster.run(until: "the marker is written") { partition(on: 1)?.lastStableOffset == 4 }
        #expect(try committed(on: 1) == ["debit=1"])
    }

    @Test func aBatchBehindOneThatANewLeaderCouldNotVerifyIsRetried() throws {
        try begin()
        try restart()
        let unverified = AppendBatch(
            bytes: ByteBuffer(), recordCount: 1, maxTimestamp: 0, producerID: producer.id, producerEpoch: producer.epoch, baseSequence: 1,
            isTransactional: true)
        var failure: StorageError?
        engine(on: 1)?.append(unverified, to: group) { outcome in
            if case .failure(let error) = outcome { failure = error }
        }
        #expect(failure == StorageError.transactionUnknown)
        #expect(try write(sequence: 2) == ErrorCode.notEnoughReplicas)
        #expect(try write(sequence: 1) == ErrorCode.none)
        #expect(try write(sequence: 2) == ErrorCode.none)
        #expect(try commit() == .none)
        try cluster.run(until: "the marker is written") { try committed(on: 1).count == 3 }
    }

    @Test func aRestoreFencesTheProducersFromBeforeItAndNoLaterOnes() throws {
        try begin()
        let old = producer.id
        try restart(isRestored: true)
        try waitForAbort()
        #expect(try commit() == .producerFenced)
        try begin()
        try restart()
        #expect(try producer.id != old && write(sequence: 1) == ErrorCode.none && commit() == .none)
        try cluster.run(until: "the markers are written") { try committed(on: 1) == ["debit=1", "debit=1"] && stableOffset() == 1 }
    }

    @Test func aRecoveryFencesTheProducerAlsoIfTheSurvivorRestartsAtOnce() throws {
        try begin()
        for id in [2, 3] as [Int32] { try cluster.stop(id) }
        for id in [2, 3] as [Int32] { try cluster.startEmpty(id) }
        try cluster.advance(by: .seconds(3))
        for group in [.metadata, RaftGroupID(1)] + transactionShards {
            for core in cluster.members[1]?.cores ?? [] { core.replication.refound(group, after: Term(100)) }
        }
        try cluster.stop(1, checkpoints: false)
        try cluster.start(1)
        try cluster.run(until: "node 1 is ready") { cluster.members[1]?.node.isReady == true }
        try cluster.run(until: "the producer is fenced") { try commit() == .producerFenced }
        try waitForAbort()
    }
}
