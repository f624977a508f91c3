import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import SimulatedDisk
import Testing

/// What goes by itself, and when. The node's clock stands in November 2023.
@Suite struct RetentionTests {
    private static let year: Int64 = 365 * 86_400_000
    private static let now: Int64 = 1_700_000_000_000

    private struct Topic {
        let fixture: NodeFixture
        let name: String

        init(_ fixture: NodeFixture, _ name: String = "old", _ configs: [String: String] = [:]) throws {
            self.fixture = fixture
            self.name = name
            let request = CreateTopicsRequest.with {
                $0.timeoutMs = 1000
                $0.topics = [
                    .with {
                        $0.name = name
                        $0.numPartitions = 1
                        $0.replicationFactor = 1
                        $0.configs = configs.sorted { $0.key < $1.key }.map { key, value in
                            .with {
                                $0.name = key
                                $0.value = value
                            }
                        }
                    }
                ]
            }
            let made: CreateTopicsResponse = try fixture.ask(request, version: 7, on: fixture.connect())
            #expect(made.topics.map(\.errorCode) == [.none])
        }

        /// One batch of a record for each time.
        @discardableResult
        func produce(_ times: [Int64], producer: Int64 = -1, sequence: Int32 = -1) throws -> Int64 {
            var options = RecordBatchBuilder.Options()
            options.producerID = producer
            options.producerEpoch = producer >= 0 ? 0 : -1
            options.baseSequence = sequence
            var builder = RecordBatchBuilder(options)
            for time in times { try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: time) }
            let records = try builder.finish()
            let request = NodeFixture.produce(records, to: name)
            let response: ProduceResponse = try fixture.ask(request, version: 8, on: fixture.connect())
            let partition = response.responses[0].partitionResponses[0]
            #expect(partition.errorCode == .none)
            return partition.baseOffset
        }

        /// How many records can still be read.
        var count: Int64 {
            get throws { try offset(-1) - offset(-2) }
        }

        private func offset(_ timestamp: Int64) throws -> Int64 {
            let request = ListOffsetsRequest.with {
                $0.topics = [
                    .with {
                        $0.name = name
                        $0.partitions = [.with { $0.timestamp = timestamp }]
                    }
                ]
            }
            let response: ListOffsetsResponse = try fixture.ask(request, version: 4, on: fixture.connect())
            return response.topics[0].partitions[0].offset
        }
    }

    private func fixture(interval: Duration = .seconds(300)) throws -> NodeFixture {
        var limits = Limits()
        limits.groups.shards = 3
        limits.recordLog.retentionInterval = interval
        return try NodeFixture(limits: limits)
    }

    private func advance(_ fixture: NodeFixture, by duration: Duration) {
        var left = duration
        while left > .zero {
            fixture.advance(by: min(left, .seconds(5)))
            left -= .seconds(5)
        }
    }

    @Test func historyThatIsLoadedWithItsOldTimesCanBeReadForAWholeInterval() throws {
        let fixture = try fixture()
        let topic = try Topic(fixture)
        // Just before retention looks for the first time.
        advance(fixture, by: .seconds(25))
        try topic.produce([Self.now - Self.year, Self.now - Self.year + 1])
        advance(fixture, by: .seconds(300))
        #expect(try topic.count == 2)
        advance(fixture, by: .seconds(310))
        #expect(try topic.count == 0)
    }

    @Test func theIntervalIsWhatTheSettingSays() throws {
        let fixture = try fixture(interval: .seconds(2))
        let topic = try Topic(fixture)
        try topic.produce([Self.now - Self.year])
        advance(fixture, by: .seconds(10))
        #expect(try topic.count == 0)
    }

    @Test func aFullDiskDoesNotWaitForTheInterval() throws {
        let fixture = try fixture()
        let topic = try Topic(fixture)
        try topic.produce([Self.now - Self.year])
        fixture.environment.simulatedDisk.fill(leaving: 1 << 20)
        // What is free shows when something is written.
        try topic.produce([Self.now - Self.year])
        advance(fixture, by: .seconds(15))
        #expect(try topic.count == 0)
    }

    /// A producer is as old as its newest record says.
    @Test func aProducerThatWritesHistoryIsKnownLongEnoughToRepeatItself() throws {
        let fixture = try fixture()
        let topic = try Topic(fixture, "old", ["retention.ms": "-1"])
        let first = try topic.produce([Self.now - Self.year], producer: 4, sequence: 0)
        advance(fixture, by: .seconds(120))
        #expect(try topic.produce([Self.now - Self.year], producer: 4, sequence: 0) == first)
        #expect(try topic.count == 1)
    }

    @Test func anEmptyCleanupPolicyKeepsForEver() throws {
        let fixture = try fixture(interval: .seconds(2))
        let kept = try Topic(fixture, "kept", ["cleanup.policy": ""])
        let altered = try Topic(fixture, "altered")
        let subtraction = IncrementalAlterConfigsRequest.with {
            $0.resources = [
                .with {
                    $0.resourceType = 2
                    $0.resourceName = altered.name
                    $0.configs = [
                        .with {
                            $0.name = "cleanup.policy"
                            $0.configOperation = 3
                            $0.value = "delete"
                        }
                    ]
                }
            ]
        }
        let response: IncrementalAlterConfigsResponse = try fixture.ask(subtraction, version: 1, on: fixture.connect())
        #expect(response.responses.map(\.errorCode) == [.none])
        for topic in [kept, altered] { try topic.produce([Self.now - Self.year]) }
        advance(fixture, by: .seconds(30))
        #expect(try kept.count == 1)
        #expect(try altered.count == 1)
    }

    @Test func recordsWithoutTimestampsGoByWhenTheyCameAlsoAfterARestart() throws {
        let fixture = try fixture(interval: .seconds(10))
        let topic = try Topic(fixture, "old", ["retention.ms": "60000"])
        try topic.produce([-1])
        advance(fixture, by: .seconds(20))
        try fixture.restart()
        advance(fixture, by: .seconds(35))
        #expect(try topic.count == 1)
        advance(fixture, by: .seconds(25))
        #expect(try topic.count == 0)
    }
}
