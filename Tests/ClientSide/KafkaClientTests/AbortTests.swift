import KafkaProtocol
import Synchronization
import TestTraits
import Testing

@testable import KafkaClient

/// A transaction that does not commit must not make its consumer skip the input.
@Suite(.realTime, .timeLimit(.minutes(1))) struct AbortTests {
    private struct Mishap: Error {}

    /// The consumer has polled the offsets 0 to 9, and the partition ends at 11.
    private func withInput(_ body: (KafkaProducer, KafkaConsumer, SharedLeader) async throws -> Void) async throws {
        try await withConsumer { consumer, shared in
            try #expect(await pollOffsets(consumer) == Array(0..<10))
            shared.leader.withLock { $0.log.append(0) }
            let producer = KafkaProducer(await consumer.client, options: ProducerOptions(transactionalID: "p"))
            try await body(producer, consumer, shared)
            await producer.close()
        }
    }

    private func abortAfterSendingOffsets(_ producer: KafkaProducer, _ consumer: KafkaConsumer) async throws {
        try await producer.beginTransaction()
        try await producer.sendOffsets(consumer.consumedOffsets())
        try await producer.abortTransaction()
    }

    @Test(arguments: [false, true]) func anAbortRewindsTheConsumer(programRewindsToo: Bool) async throws {
        try await withInput { producer, consumer, _ in
            try await abortAfterSendingOffsets(producer, consumer)
            if programRewindsToo { await consumer.rewind() }
            try #expect(await pollOffsets(consumer) == Array(0..<11))
        }
    }

    @Test func aFailureBeforeTheOffsetsAreSentRewindsToo() async throws {
        try await withInput { producer, consumer, _ in
            await #expect(throws: Mishap.self) {
                try await producer.transaction(consuming: consumer) { () throws -> Void in throw Mishap() }
            }
            try #expect(await pollOffsets(consumer) == Array(0..<11))
        }
    }

    /// The producer cannot know that the consumer of an earlier transaction is the input of this one too.
    @Test(arguments: [false, true]) func aTransactionWithoutOffsetsLeavesTheRewindToTheProgram(rewinds: Bool) async throws {
        try await withInput { producer, consumer, shared in
            try await producer.transaction(consuming: consumer) {}
            try #expect(await pollOffsets(consumer) == [10])
            shared.leader.withLock { $0.log.append(0) }
            await #expect(throws: Mishap.self) { try await producer.transaction { () throws -> Void in throw Mishap() } }
            if rewinds { await consumer.rewind() }
            let expected: [Int] = rewinds ? [10, 11] : [11]
            try #expect(await pollOffsets(consumer) == expected)
        }
    }

    @Test func aRejectedCommitRewindsTheConsumer() async throws {
        try await withInput { producer, consumer, shared in
            shared.leader.withLock { $0.endError = .producerFenced }
            try await producer.beginTransaction()
            try await producer.sendOffsets(consumer.consumedOffsets())
            await #expect(throws: KafkaClientError.self) { try await producer.commitTransaction() }
            try #expect(await pollOffsets(consumer) == Array(0..<11))
        }
    }

    @Test func aRepeatedTransactionCommitsThePositionsAndRepeatsNoRecord() async throws {
        try await withInput { producer, consumer, shared in
            try await abortAfterSendingOffsets(producer, consumer)
            try await producer.transaction(consuming: consumer) {}
            #expect(shared.leader.withLock { $0.committed.offset } == 10)
            try #expect(await pollOffsets(consumer) == [10])
        }
    }

    @Test func aSeekAfterAnAbortHolds() async throws {
        try await withInput { producer, consumer, _ in
            try await abortAfterSendingOffsets(producer, consumer)
            try await consumer.seek(TopicPartition("t", 0), to: 9)
            try #expect(await pollOffsets(consumer) == [9, 10])
        }
    }
}
