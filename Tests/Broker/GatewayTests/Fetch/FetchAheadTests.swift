import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import NodeFixtures
import Testing

/// Followers can know earlier than the leader that records are committed. Who has read them there goes on at the leader.
@Suite struct FetchAheadTests {
    @Test func aFetchMayStartAtAnUncommittedOffsetButNotPastTheEnd() throws {
        let fixture = try NodeFixture(partitions: 1)
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        try builder.append(key: nil, value: ByteBuffer(string: "one"), timestamp: 1_700_000_000_000)
        try builder.append(key: nil, value: ByteBuffer(string: "two"), timestamp: 1_700_000_000_000)
        let batch = try builder.finish()
        fixture.environment.journal.hold()
        let producer = fixture.connect()
        try fixture.send(NodeFixture.produce(batch), version: 9, on: producer)
        #expect(producer.connection.requestsInFlight == 1, "nothing is committed")

        let ahead: FetchResponse = try fixture.ask(NodeFixture.fetch(from: 2), version: 12, on: fixture.connect())
        let partition = ahead.responses[0].partitions[0]
        #expect(partition.errorCode == .none && partition.highWatermark == 0 && partition.records?.count ?? 0 == 0)
        let beyond: FetchResponse = try fixture.ask(NodeFixture.fetch(from: 3), version: 12, on: fixture.connect())
        #expect(beyond.responses[0].partitions[0].errorCode == .offsetOutOfRange)

        fixture.environment.journal.release()
        fixture.settle()
        let all: FetchResponse = try fixture.ask(NodeFixture.fetch(from: 0), version: 12, on: fixture.connect())
        #expect(all.responses[0].partitions[0].highWatermark == 2)
    }
}
