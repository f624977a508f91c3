import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

/// A share group moves only if it then neither repeats nor skips a record.
@Suite struct QueueMoveTests {
    private let pair: LinkedPair

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
        var reset = AlterShareGroupOffsetsRequest.with { $0.groupId = "g" }
        reset.topics = [.with { $0.topic = "orders" }]
        reset.topics[0].partitions = [.with { $0.startOffset = 0 }]
        try #require(pair.ask(reset, version: 0, on: pair.source).errorCode == .none)
        try pair.link()
    }

    private func beat(epoch: Int32 = 0, on node: NodeFixture) throws -> ErrorCode {
        var request = ShareGroupHeartbeatRequest()
        request.groupId = "g"
        request.memberId = "m"
        request.memberEpoch = epoch
        request.rackId = nil
        request.subscribedTopicNames = ["orders"]
        return try pair.ask(request, version: 1, on: node).errorCode
    }

    /// A consumer on the source accepts these records, releases the others, and leaves.
    private func work(on offsets: ClosedRange<Int64>) throws {
        let topic = try #require(pair.source.image.topics["orders"]).id
        try #require(beat(on: pair.source) == .none)
        try pair.run(for: .seconds(2))
        var fetch = ShareFetchRequest()
        fetch.groupId = "g"
        fetch.memberId = "m"
        fetch.maxWaitMs = 5000
        fetch.maxRecords = 100
        fetch.maxBytes = 1 << 20
        fetch.topics = [.with { $0.topicId = topic }]
        fetch.topics[0].partitions = [ShareFetchRequest.Partition()]
        try #require(pair.ask(fetch, version: 1, on: pair.source).errorCode == .none)
        var partition = ShareAcknowledgeRequest.Partition()
        partition.acknowledgementBatches = [.with { $0.acknowledgeTypes = [1] }]
        partition.acknowledgementBatches[0].firstOffset = offsets.lowerBound
        partition.acknowledgementBatches[0].lastOffset = offsets.upperBound
        var last = ShareAcknowledgeRequest()
        last.groupId = "g"
        last.memberId = "m"
        last.shareSessionEpoch = -1
        last.topics = [.with { $0.topicId = topic }]
        last.topics[0].partitions = [partition]
        try #require(pair.ask(last, version: 1, on: pair.source).topics.first?.partitions.first?.errorCode == ErrorCode.none)
        try pair.run(for: .seconds(2))
        try #require(beat(epoch: -1, on: pair.source) == .none)
    }

    @Test(arguments: [false, true]) func aQueueThatWouldRepeatRecordsWaitsAndBlocksThePromotion(finishes: Bool) throws {
        try work(on: 1...9)
        #expect(try pair.blockers() == ["queue-unfinished"])
        #expect(try beat(on: pair.mirror) == .coordinatorLoadInProgress)
        let finding = try #require(pair.status.findings.first { $0.code == "queue-unfinished" })
        #expect(finding.remedy.hasSuffix("`martlet mirror move-group old g`"))
        if finishes { try work(on: 0...0) } else { try pair.succeed(.moveGroups(link: "old", groups: ["g"])) }
        try pair.run { try beat(on: pair.mirror) == .none }
        #expect(try pair.blockers().isEmpty)
        var describe = DescribeShareGroupOffsetsRequest.with { $0.groups = [.with { $0.groupId = "g" }] }
        describe.groups[0].topics = nil
        let start = try pair.ask(describe, version: 0, on: pair.mirror).groups[0].topics.first?.partitions.first?.startOffset
        #expect(start == (finishes ? 10 : 0))
    }

    @Test func aBacklogAloneHoldsNoQueue() throws {
        try work(on: 0...3)
        #expect(try pair.blockers().isEmpty)
        #expect(try beat(on: pair.mirror) == .none)
    }
}

@Suite struct QueuePositionTests {
    /// Each state is that of ten records, from offset 100 on.
    private func response(_ states: [Int8]) -> ReadShareGroupStateResponse {
        var response = ReadShareGroupStateResponse()
        response.startOffset = 100
        for (index, state) in states.enumerated() {
            let first = Int64(100 + 10 * index)
            response.batches.append(.init(firstOffset: first, lastOffset: first + 9, state: state, deliveryCount: 1))
        }
        return response
    }

    @Test func kafkasLastAcknowledgementsRaiseTheStartOffset() {
        #expect(QueuePosition(response([])) == QueuePosition(start: 100))
        #expect(QueuePosition(response([2, 4, 0])) == QueuePosition(start: 120))
        #expect(QueuePosition(response([2, 0, 2])) == QueuePosition(start: 110, doubt: .finishedLaterRecords))
    }

    @Test func aRefusedStateIsADoubt() {
        #expect(QueuePosition(refusal: .fencedLeaderEpoch).doubt != nil)
        #expect(QueuePosition(refusal: .clusterAuthorizationFailed).doubt == .hidden)
    }

    @Test func aQueueWithoutAStartOffsetIsExactOnlyInAnEmptyPartition() {
        #expect(QueuePosition(unstartedWithEnd: 0) == QueuePosition(start: 0))
        #expect(QueuePosition(unstartedWithEnd: 1) == QueuePosition(doubt: .notStarted))
    }

    @Test func kafkasResponseIsDecodedAndATruncatedOneIsRejected() throws {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(UInt8(2), UInt64(7), UInt64(7), UInt8(2), Int32(0))
        bytes.writeMultipleIntegers(Int16(0), UInt8(0), Int32(1), Int64(100))
        bytes.writeMultipleIntegers(UInt8(2), Int64(100), Int64(199), Int8(2), Int16(1))
        bytes.writeRepeatingByte(0, count: 4)
        #expect(try QueuePosition(ReadShareGroupStateResponse.decode(bytes, version: 0)) == QueuePosition(start: 200))
        for length in 0..<bytes.readableBytes {
            let part = try #require(bytes.getSlice(at: 0, length: length))
            #expect(throws: ProtocolError.self) { try ReadShareGroupStateResponse.decode(part, version: 0) }
        }
    }
}
