import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import PeerCalls
import SimulatedDisk
import Storage
import Synchronization
import Testing

/// No core waits for the disk to read: what is not in memory is read on a lane, and the partition may be another when it comes back.
@Suite struct DiskReadTests {
    /// Nothing of the records stays in memory.
    private static var limits: Limits {
        var limits = Limits()
        limits.groups.shards = 3
        limits.recordLog.tailBytesMax = 0
        limits.recordLog.nodeTailBytesMax = 0
        return limits
    }

    /// Of partition 0 of the topic: 20 batches of one record, each a second newer than the one before.
    private func fixture() throws -> NodeFixture {
        let fixture = try NodeFixture(partitions: 1, limits: Self.limits)
        let client = fixture.connect()
        for number in 0..<20 {
            var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
            try builder.append(key: nil, value: ByteBuffer(repeating: 0x78, count: 2000), timestamp: time(of: number))
            let batch = try builder.finish()
            let response: ProduceResponse = try fixture.ask(NodeFixture.produce(batch), version: 9, on: client)
            try #require(response.responses[0].partitionResponses[0].errorCode == .none)
        }
        return fixture
    }

    private func time(of number: Int) -> Int64 { 1_700_000_000_000 + Int64(number) * 1000 }

    private func fetch(from offset: Int64, partitionBytesMax: Int32 = 1 << 20) -> FetchRequest {
        NodeFixture.fetch(from: offset, partitionBytesMax: partitionBytesMax, maxWaitMs: 500)
    }

    private func listOffsets(_ timestamp: Int64) -> ListOffsetsRequest {
        .with {
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitions = [.with { $0.timestamp = timestamp }]
                }
            ]
        }
    }

    /// Sends while the lane holds its jobs back: the core must have read nothing, and not answered.
    private func ask<Answer: ResponseMessage>(
        _ request: some RequestMessage, version: Int16, _ fixture: NodeFixture, meanwhile: () throws -> Void = {}
    ) throws -> Answer {
        let client = fixture.connect()
        let before = fixture.environment.simulatedDisk.statistics.bytesRead
        fixture.environment.reads.hold()
        try fixture.send(request, version: version, on: client)
        #expect(fixture.environment.simulatedDisk.statistics.bytesRead == before, "\(Answer.self): a core reads from the disk")
        #expect(client.connection.requestsInFlight == 1)
        try meanwhile()
        // One read may ask for the next.
        while fixture.environment.reads.jobCount > 0 {
            fixture.environment.reads.release()
            fixture.settle()
        }
        let responses: [Answer] = try fixture.answers(client, version: version)
        return try #require(responses.first)
    }

    private func deleteRecords(before offset: Int64, _ fixture: NodeFixture) throws {
        let request = DeleteRecordsRequest.with {
            $0.timeoutMs = 1000
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitions = [.with { $0.offset = offset }]
                }
            ]
        }
        let response: DeleteRecordsResponse = try fixture.ask(request, version: 2, on: fixture.connect())
        try #require(response.topics[0].partitions[0].lowWatermark == offset)
    }

    private func deleteTopic(_ fixture: NodeFixture) throws {
        let request = DeleteTopicsRequest.with {
            $0.timeoutMs = 1000
            $0.topicNames = [NodeFixture.topic]
        }
        let response: DeleteTopicsResponse = try fixture.ask(request, version: 5, on: fixture.connect())
        try #require(response.responses[0].errorCode == .none)
        fixture.settle()
    }

    /// Few bytes are copied, many are sent from the file; old versions get another format.
    @Test(arguments: [(Int16(12), Int32(5000)), (12, 1 << 20), (2, 1 << 20), (0, 5000)])
    func fetchesOfOldRecordsWaitOnTheLane(version: Int16, partitionBytesMax: Int32) throws {
        let fixture = try fixture()
        let response: FetchResponse = try ask(fetch(from: 3, partitionBytesMax: partitionBytesMax), version: version, fixture)
        let partition = try #require(response.responses.first?.partitions.first)
        #expect(partition.errorCode == .none && partition.highWatermark == 20)
        #expect((partition.records?.count ?? 0) > (partitionBytesMax == 5000 ? 4000 : 30_000))
    }

    @Test func recordsAreSoughtByTimeOnTheLane() throws {
        let fixture = try fixture()
        let found: ListOffsetsResponse = try ask(listOffsets(time(of: 7) - 1), version: 7, fixture)
        #expect(found.topics[0].partitions[0].offset == 7 && found.topics[0].partitions[0].timestamp == time(of: 7))
        let newest: ListOffsetsResponse = try ask(listOffsets(-3), version: 7, fixture)
        #expect(newest.topics[0].partitions[0].offset == 19)
    }

    @Test func theDirectoryIsMeasuredOnTheLane() throws {
        let fixture = try fixture()
        let response: DescribeLogDirsResponse = try ask(DescribeLogDirsRequest.with { $0.topics = nil }, version: 4, fixture)
        #expect(response.results[0].usableBytes > 0)
    }

    @Test func timesOfRecordsForLagAreReadOnTheLane() throws {
        let fixture = try fixture()
        let group = try #require(fixture.cores[0].gateway.metadata.topics[NodeFixture.topic]?.partitions[0].group)
        let before = fixture.environment.simulatedDisk.statistics.bytesRead
        fixture.environment.reads.hold()
        let reported = Mutex<[Int64?]>([])
        let call = RecordTimesCall(offsets: [PartitionOffset(group: group, offset: 5)])
        _ = fixture.node.peerClient.send(call, to: fixture.node.configuration.id) { times in
            reported.withLock { $0 = (times ?? []).map { $0?.milliseconds } }
        }
        fixture.settle()
        #expect(fixture.environment.simulatedDisk.statistics.bytesRead == before && reported.withLock { $0.isEmpty })
        fixture.environment.reads.release()
        #expect(reported.withLock { $0 } == [time(of: 5)])
    }

    @Test func recordsDeletedDuringAReadAreNotReturned() throws {
        let fetched = try fixture()
        let gone: FetchResponse = try ask(fetch(from: 3), version: 12, fetched) { try deleteRecords(before: 10, fetched) }
        #expect(gone.responses[0].partitions[0].errorCode == .offsetOutOfRange)
        let sought = try fixture()
        let next: ListOffsetsResponse = try ask(listOffsets(time(of: 7)), version: 7, sought) { try deleteRecords(before: 10, sought) }
        #expect(next.topics[0].partitions[0].offset == 10, "the first that is left")
    }

    @Test func aPartitionThatIsGoneMeanwhileIsLedBySomebodyElse() throws {
        let fetched = try fixture()
        let gone: FetchResponse = try ask(fetch(from: 3), version: 12, fetched) { try deleteTopic(fetched) }
        #expect(gone.responses[0].partitions[0].errorCode == .notLeaderOrFollower)
        let sought = try fixture()
        let none: ListOffsetsResponse = try ask(listOffsets(time(of: 7)), version: 7, sought) { try deleteTopic(sought) }
        #expect(none.topics[0].partitions[0].errorCode == .notLeaderOrFollower)
    }
}
