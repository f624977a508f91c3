import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Node

/// What a partition knows of idempotent producers, and for how long.
@Suite struct IdempotentProducerTests {
    private static func limits(_ change: (inout Limits) -> Void = { _ in }) -> Limits {
        var limits = Limits()
        limits.groups.shards = 1
        change(&limits)
        return limits
    }

    /// What a record came to.
    private struct Appended: Equatable {
        var code: ErrorCode
        var offset: Int64
    }

    private func stored(at offset: Int64) -> Appended { Appended(code: .none, offset: offset) }

    private func batch(producer: Int64, sequence: Int32, timestamp: Int64) throws -> ByteBuffer {
        var options = RecordBatchBuilder.Options()
        (options.producerID, options.producerEpoch, options.baseSequence) = (producer, 0, sequence)
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: timestamp)
        return try builder.finish()
    }

    /// Sends one record.
    private func produce(
        _ fixture: NodeFixture, producer: Int64, sequence: Int32, timestamp: Int64
    ) throws -> Appended {
        let records = try batch(producer: producer, sequence: sequence, timestamp: timestamp)
        let response = try fixture.ask(NodeFixture.produce(records), version: 9, on: fixture.connect(), as: ProduceResponse.self)
        let partition = try #require(response.responses.first?.partitionResponses.first)
        return Appended(code: partition.errorCode, offset: partition.baseOffset)
    }

    private func setExpiration(_ milliseconds: Int, in fixture: NodeFixture) throws {
        let change = IncrementalAlterConfigsRequest.with {
            $0.resources = [
                .with {
                    $0.resourceType = 4
                    $0.configs = [
                        .with {
                            $0.name = "producer.id.expiration.ms"
                            $0.value = "\(milliseconds)"
                        }
                    ]
                }
            ]
        }
        let changed = try fixture.ask(change, version: 1, on: fixture.connect(), as: IncrementalAlterConfigsResponse.self)
        #expect(changed.responses.map(\.errorCode) == [.none])
    }

    private func pass(_ seconds: Int, _ fixture: NodeFixture) {
        for _ in 0..<(seconds / 10) { fixture.advance(by: .seconds(10)) }
    }

    private func known(_ fixture: NodeFixture) throws -> Int {
        let request = DescribeProducersRequest.with {
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitionIndexes = [0]
                }
            ]
        }
        let response = try fixture.ask(request, version: 0, on: fixture.connect(), as: DescribeProducersResponse.self)
        return try #require(response.topics.first?.partitions.first).activeProducers.count
    }

    @Test func aBatchThatIsSentAgainIsKnownHoweverOldItsRecordsAre() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits())
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: 1000) == stored(at: 0))
        pass(30, fixture)
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: 1000) == stored(at: 0))
        try fixture.restart()
        pass(30, fixture)
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: 1000) == stored(at: 0))
        #expect(try produce(fixture, producer: 5, sequence: 1, timestamp: 1000) == stored(at: 1))
    }

    @Test func batchesThatWaitForRoomKeepTheirSequence() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.raft.uncommittedBytesMax = 1 << 20 })
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: 1000) == stored(at: 0))
        #expect(try produce(fixture, producer: 5, sequence: 2, timestamp: 1000).code == .outOfOrderSequenceNumber)
        // Somebody else's batch takes all the room for what is not committed.
        var large = RecordBatchBuilder()
        try large.append(key: nil, value: ByteBuffer(repeating: 0, count: (1 << 20) - 80), timestamp: 1000)
        var request = NodeFixture.produce(try large.finish())
        for sequence: Int32 in 1...2 {
            request.topicData[0].partitionData +=
                NodeFixture.produce(try batch(producer: 5, sequence: sequence, timestamp: 1000)).topicData[0].partitionData
        }
        let response = try fixture.ask(request, version: 9, on: fixture.connect(), as: ProduceResponse.self)
        #expect(response.responses.flatMap(\.partitionResponses).map(\.errorCode) == [.none, .none, .none])
        #expect(try produce(fixture, producer: 5, sequence: 1, timestamp: 1000) == stored(at: 2))
        #expect(try produce(fixture, producer: 5, sequence: 4, timestamp: 1000).code == .outOfOrderSequenceNumber)
    }

    @Test func aProducerIsForgottenWhenItHasBeenSilentByTheNodesClock() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits())
        try setExpiration(60_000, in: fixture)
        // One record with a time to come, and others that are years old, one every ten seconds.
        let ahead = fixture.environment.clock.wallTime.milliseconds + 3_000_000
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: ahead) == stored(at: 0))
        for sequence: Int32 in 0..<10 {
            #expect(try produce(fixture, producer: 6, sequence: sequence, timestamp: 1000) == stored(at: Int64(sequence) + 1))
            pass(10, fixture)
        }
        #expect(try produce(fixture, producer: 6, sequence: 9, timestamp: 1000) == stored(at: 10), "it was never silent")
        pass(80, fixture)
        #expect(try known(fixture) == 0)
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: ahead) == stored(at: 11), "forgotten, and so stored again")
    }

    @Test func aPartitionRemembersNoMoreProducersThanItMay() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.recordLog.producersMax = 16 })
        for producer: Int64 in 1...100 {
            #expect(try produce(fixture, producer: producer, sequence: 0, timestamp: producer) == stored(at: producer - 1))
            #expect(try known(fixture) <= 17)
        }
        #expect(try produce(fixture, producer: 100, sequence: 0, timestamp: 100) == stored(at: 99), "the newest is known")
    }

    /// Each producer writes its first batch.
    private func write(_ producers: Range<Int64>, to fixture: NodeFixture) throws {
        let client = fixture.connect()
        for producer in producers {
            let records = try batch(producer: producer, sequence: 0, timestamp: 1000)
            try fixture.push(NodeFixture.produce(records), version: 9, on: client)
            guard producer % 100 == 99 || producer == producers.last else { continue }
            fixture.settle()
            let responses: [ProduceResponse] = try fixture.answers(client, version: 9)
            try #require(responses.allSatisfy { $0.responses[0].partitionResponses[0].errorCode == ErrorCode.none })
        }
    }

    private func problems(_ fixture: NodeFixture) -> [NodeProblem.Kind] {
        fixture.advance(by: .seconds(10))
        return fixture.node.gateway.health.localProblems(fixture.node.gateway.metadata.current, diskRoomBytes: nil).map(\.kind)
    }

    @Test(.slow) func aProducerIsKeptUntilTheMemoryIsUsedUpAndTheNodeWarnsBeforeAndAfter() throws {
        // Room for 875 producers beyond those that are assured.
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.memory.bytesMax = 8 * 320 * 1000 })
        try write(0..<8000, to: fixture)
        #expect(problems(fixture) == [])
        try write(8000..<10_875, to: fixture)
        #expect(try produce(fixture, producer: 0, sequence: 0, timestamp: 1000) == stored(at: 0), "the retry is recognized")
        #expect(problems(fixture) == [.limitReached])
        try write(10_875..<10_876, to: fixture)
        try write(10_876..<10_877, to: fixture)
        #expect(try known(fixture) < 10_000 && problems(fixture) == [.limitReached])
        pass(600, fixture)
        #expect(problems(fixture) == [.limitNear])
        try write(10_877..<11_500, to: fixture)
        // The remedy. An active producer with old timestamps does not keep the others.
        try setExpiration(60_000, in: fixture)
        for sequence: Int32 in 0..<12 {
            _ = try produce(fixture, producer: 20_000, sequence: sequence, timestamp: 1)
            pass(10, fixture)
        }
        #expect(try known(fixture) == 1 && problems(fixture) == [])
    }

    @Test(.slow) func producersOfEarlierLeadersExpireByTheirTimestamps() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits())
        let now = fixture.environment.clock.wallTime.milliseconds
        try write(0..<5, to: fixture)
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: now) == stored(at: 5))
        try write(6..<10_010, to: fixture)
        try fixture.restart()
        fixture.advance(by: .seconds(60))
        #expect(try known(fixture) == 10_010, "they may still retry")
        for _ in 0..<15 { fixture.advance(by: .seconds(60)) }
        #expect(try known(fixture) == 10_005)
        #expect(try produce(fixture, producer: 5, sequence: 0, timestamp: now) == stored(at: 5))
    }

    private func capacity(_ fixture: NodeFixture) -> Int? {
        pass(20, fixture)
        return fixture.node.problems.limits.all.first { $0.limit.name == "partition_producers" }?.max
    }

    @Test func followersTakeAtMostHalfOfTheMemoryForProducers() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.memory.bytesMax = 8 * 320 * 1600 })
        #expect(capacity(fixture) == 11_400)
        var followed = NodeTotal.Part(of: fixture.node.shares.extraProducers.followed)
        followed.set(5000)
        #expect(capacity(fixture) == 10_700)
    }

    @Test func aLimitOnProducersThatIsSetHoldsWithoutFreeMemory() throws {
        let limits = Self.limits { ($0.memory.bytesMax, $0.recordLog.producersMax) = (8 * 320 * 1600, 50_000) }
        #expect(capacity(try NodeFixture(partitions: 1, limits: limits)) == 50_000)
    }

    @Test func onlyMemoryLimitsTheProducersOnceTheyAreOutsideTheManifest() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.memory.bytesMax = 8 * 320 * 800_000 })
        #expect(capacity(fixture) == 710_000)
    }

    @Test func evictionKeepsAnActiveProducerWhoseRecordsHaveOldTimestamps() throws {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits { $0.recordLog.producersMax = 16 })
        for sequence: Int32 in 0..<40 {
            let first = try produce(fixture, producer: 1000, sequence: sequence, timestamp: 1)
            _ = try produce(fixture, producer: Int64(sequence), sequence: 0, timestamp: 5000 + Int64(sequence))
            try #require(try produce(fixture, producer: 1000, sequence: sequence, timestamp: 1) == first, "a retry is deduplicated")
            #expect(try known(fixture) <= 17)
        }
    }
}
