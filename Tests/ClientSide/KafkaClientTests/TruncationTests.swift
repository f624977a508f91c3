import KafkaMessages
import KafkaProtocol
import Synchronization
import TestTraits
import Testing

@testable import KafkaClient

/// A restore or an unclean election gives the offsets of lost records to new ones (KIP-320).
@Suite(.realTime, .timeLimit(.minutes(1))) struct TruncationTests {
    private static let place = TopicPartition("t", 0)

    @Test func aRunningConsumerContinuesAtTheFirstNewRecord() async throws {
        try await withConsumer { consumer, shared in
            try #expect(await pollOffsets(consumer) == Array(0..<10))
            #expect(shared.leader.withLock { $0.epochQueries } == 0)
            shared.leader.withLock { $0.restore() }
            try #expect(await pollOffsets(consumer) == Array(5..<15))
        }
    }

    @Test func anElectionRepeatsNoRecord() async throws {
        try await withConsumer { consumer, shared in
            try #expect(await pollOffsets(consumer) == Array(0..<10))
            for epoch in 1...2 as ClosedRange<Int32> {
                shared.leader.withLock { ($0.epoch, $0.log) = (epoch, $0.log + [epoch]) }
                try #expect(await pollOffsets(consumer) == [9 + Int(epoch)])
            }
            #expect(shared.leader.withLock { $0.epochQueries } == 2)
        }
    }

    @Test func aCommittedOffsetHasItsEpochAndIsValidated() async throws {
        try await withConsumer { consumer, shared in
            try #expect(await pollOffsets(consumer) == Array(0..<10))
            try await consumer.commit()
            #expect(shared.leader.withLock { $0.committed == (10, 0) })
            shared.leader.withLock { $0.restore() }
            await consumer.rewind()
            try #expect(await pollOffsets(consumer) == Array(5..<15))
            for (offset, epoch) in [(5, 0), (6, 100), (16, -1)] as [(Int64, Int32)] {
                try await consumer.commit([Self.place: offset])
                #expect(shared.leader.withLock { $0.committed.epoch } == epoch)
            }
        }
    }

    @Test func withoutAStartEveryPollReportsTheTruncationUntilASeek() async throws {
        try await withConsumer(start: nil) { consumer, shared in
            shared.leader.withLock {
                $0.committed = (10, 0)
                $0.restore()
            }
            let detail = "the log was truncated, and new records begin at offset 5"
            for _ in 0..<2 {
                await #expect(throws: KafkaClientError.refused(.offsetOutOfRange, about: "offset 10 of t-0", detail: detail)) {
                    try await pollOffsets(consumer)
                }
            }
            try await consumer.seek(Self.place, to: 5)
            try #expect(await pollOffsets(consumer) == Array(5..<15))
        }
    }

    @Test func aServerWithoutEpochQueriesIsStillRead() async throws {
        try await withConsumer { consumer, shared in
            shared.leader.withLock { ($0.supportsEpochQueries, $0.committed) = (false, (8, 0)) }
            try #expect(await pollOffsets(consumer) == [8, 9])
            #expect(shared.leader.withLock { $0.epochQueries } == 0)
        }
    }

    @Test func anEpochThatTheLeaderDoesNotKnowIsOutOfRange() {
        var reader = PartitionReader(Self.place, at: 10, epoch: 3)
        let error = #expect(throws: KafkaClientError.self) { try reader.validate(against: .init(), in: 1, mayRewind: true) }
        #expect(error?.code == .offsetOutOfRange && reader.epochToValidate(in: 1) == 3)
    }

    /// Epoch 1 may end anywhere in the gap, so it would look truncated at the position of the next record.
    @Test func aGapOfCompactionBelongsToTheBatchAfterIt() {
        var epochs = ReadEpochs(at: 0, epoch: nil)
        epochs.note(1, upTo: 5)
        epochs.note(2, upTo: 10)
        let found: [Int32?] = [0, 5, 9, 10, 11].map { epochs.epoch(at: $0) }
        #expect(found == [nil, 1, 2, 2, nil])
    }
}
