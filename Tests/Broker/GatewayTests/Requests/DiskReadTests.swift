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
    private func fixture(_ limits: Limits = Self.limits) throws -> NodeFixture {
        let fixture = try NodeFixture(partitions: 1, limits: limits)
        for number in 0..<20 { try produce(number, fixture) }
        return fixture
    }

    private func produce(_ number: Int, key: String? = nil, _ fixture: NodeFixture) throws {
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        let value = ByteBuffer(repeating: 0x78, count: 2000)
        try builder.append(key: key.map { ByteBuffer(string: $0) }, value: value, timestamp: time(of: number))
        let response: ProduceResponse = try fixture.ask(NodeFixture.produce(try builder.finish()), version: 9, on: fixture.connect())
        try #require(response.responses[0].partitionResponses[0].errorCode == .none)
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

    /// Compaction removes the file that a request is about to open, and does so again for each further attempt.
    private func askDuringCompactions<Answer: ResponseMessage>(_ request: some RequestMessage, version: Int16) throws -> Answer {
        var limits = Self.limits
        limits.recordLog.openFilesMax = 1
        let fixture = try NodeFixture(partitions: 1, limits: limits)
        let configs = [("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.cleanable.dirty.ratio", "0.01")]
        let change = IncrementalAlterConfigsRequest.with {
            $0.resources = [
                .with {
                    ($0.resourceType, $0.resourceName) = (2, NodeFixture.topic)
                    $0.configs = configs.map { name, value in .with { ($0.name, $0.value) = (name, value) } }
                }
            ]
        }
        let changed: IncrementalAlterConfigsResponse = try fixture.ask(change, version: 1, on: fixture.connect())
        try #require(changed.responses.map(\.errorCode) == [.none])
        for number in 0..<2 { try produce(number, key: "key", fixture) }

        return try ask(request, version: version, fixture) {
            for number in 2..<5 {
                try produce(number, key: "key", fixture)
                for _ in 0..<20 { fixture.advance(by: .seconds(1)) }
                fixture.environment.reads.release()
                fixture.environment.reads.hold()
                fixture.settle()
                try #require(fixture.environment.reads.jobCount > 0, "the attempt fails, and another begins")
            }
        }
    }

    @Test func aReadOutlastsAnyNumberOfCompactions() throws {
        let fetched: FetchResponse = try askDuringCompactions(fetch(from: 0), version: 12)
        #expect(fetched.responses[0].partitions[0].errorCode == .none && fetched.responses[0].partitions[0].records?.count ?? 0 > 2000)
        let sought: ListOffsetsResponse = try askDuringCompactions(listOffsets(time(of: 0)), version: 7)
        #expect(sought.topics[0].partitions[0].errorCode == .none && sought.topics[0].partitions[0].offset == 3)
    }

    /// Clients that time out and retry must not keep a slow disk busy with their earlier requests. With few descriptors, their searches
    /// wait on the core, and otherwise for a worker thread.
    @Test(arguments: [(ApiKey.fetch, 16), (.fetch, 100_000), (.listOffsets, 100_000)], [false, true])
    func waitingReadsOfAClientThatIsGoneAreSkipped(load: (api: ApiKey, descriptorsMax: Int), isReset: Bool) throws {
        var limits = Self.limits
        limits.recordLog.descriptorsMax = load.descriptorsMax
        let fixture = try fixture(limits)
        let request: any RequestMessage = load.api == .fetch ? fetch(from: 3, partitionBytesMax: 5000) : listOffsets(time(of: 3))
        var bytesRead: Int { Int(fixture.environment.simulatedDisk.statistics.bytesRead) }
        let before = bytesRead
        try fixture.send(request, version: 7, on: fixture.connect())
        let bytesOfOne = bytesRead - before

        let impatient = (0..<100).map { _ in fixture.connect() }
        fixture.environment.reads.hold()
        for gone in impatient {
            try fixture.send(request, version: 7, on: gone)
            fixture.advance(by: .milliseconds(50))
            if isReset { gone.connection.closedByPeer() } else { gone.connection.receivedEnd(at: fixture.environment.clock.now) }
        }
        let patient = fixture.connect()
        try fixture.send(fetch(from: 3, partitionBytesMax: 5000), version: 12, on: patient)
        fixture.environment.reads.release()
        fixture.settle()

        #expect(bytesRead - before <= 20 * bytesOfOne)
        let responses: [FetchResponse] = try fixture.answers(patient, version: 12)
        #expect(responses.first?.responses[0].partitions[0].records?.count ?? 0 > 4000)
        #expect(impatient.allSatisfy { !$0.connection.isOpen })
    }

    @Test func aClientThatHalfClosesGetsItsRecordsFromASlowDisk() throws {
        let fixture = try fixture()
        let client = fixture.connect()
        fixture.environment.reads.hold()
        try fixture.send(fetch(from: 3, partitionBytesMax: 5000), version: 12, on: client)
        client.connection.receivedEnd(at: fixture.environment.clock.now)
        fixture.advance(by: .seconds(1))
        fixture.environment.reads.release()
        fixture.settle()
        let responses: [FetchResponse] = try fixture.answers(client, version: 12)
        #expect(responses.first?.responses[0].partitions[0].records?.count ?? 0 > 4000)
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
