import Environment
import NIOCore
import Testing

@testable import SeaweedMQ

@Suite("Committed offsets for SeaweedFS's Kafka gateway")
struct GatewayOffsetTests {
    private func map(_ runs: [(offset: Int64, number: Int64, count: Int64)]) -> MQOffsetMap {
        var map = MQOffsetMap()
        for run in runs { map.add(offset: run.offset, number: run.number, count: run.count) }
        return map
    }

    @Test func aTranslationSkipsGapsAndNeverPassesTheStoredRecords() {
        let gaps = map([(5, 0, 2), (7, 2, 1), (10, 3, 2)])
        let offsets: [Int64] = [0, 5, 7, 8, 9, 10, 11, 12, .max]
        #expect(gaps.runs.count == 2)
        #expect(offsets.map(gaps.number) == [0, 0, 2, 3, 3, 3, 4, 5, 5])
    }

    @Test func resentRecordsAndReusedNumbersReplaceEarlierOnes() {
        let offsets: [Int64] = [3, 6, 8, 10]
        #expect(offsets.map(map([(0, 0, 10), (6, 15, 2)]).number) == [3, 15, 17, 17])
        #expect(offsets.map(map([(0, 0, 10), (10, 5, 3)]).number) == [3, 5, 5, 5])
        #expect(offsets.map(map([(4, 0, 2), (8, 2, 2), (0, 20, 4)]).number) == [23, 24, 24, 24])
    }

    @Test func aFullMapRepeatsOldRecordsAndSkipsNone() {
        let full = map((0...Int64(MQOffsetMap.runsMax)).map { (2 * $0, $0, 1) })
        #expect(full.runs.count < MQOffsetMap.runsMax && full.isValid)
        #expect(full.number(for: 3) == 1 && full.number(for: 4) == 2 && full.number(for: 2000) == 1000)
    }

    @Test func onlyStoredRecordsAreMapped() throws {
        var records = SentRecords()
        records.map = MQOffsetMap()
        for offset: Int64 in [3, 4, 6] { records.note(sent: offset) }
        for number: Int64 in [7, 8, 9] { try records.note(taken: number) }
        records.note(storedUpTo: 7)
        #expect(records.map?.number(for: 7) == 8)
        records.note(storedUpTo: 9)
        #expect(records.map == map([(3, 7, 2), (6, 9, 1)]))
    }

    @Test func aFileHasTheGatewaysFormatAndALaterOneIsKept() throws {
        var commit = PublishedCommit(group: "g", topic: "t", partition: 0, offset: 9)
        (commit.metadata, commit.committedAt) = ("a\"b", 1000)
        let json = try GatewayOffsetFiles.json(of: commit, number: 7)
        #expect(json == #"{"type":"offset","value":7,"committed_at":1000,"metadata":"a\"b"}"#)
        #expect(!GatewayOffsetFiles.isLater(ByteBuffer(string: json), than: commit))
        commit.committedAt = 999
        #expect(GatewayOffsetFiles.isLater(ByteBuffer(string: json), than: commit))
        #expect(!GatewayOffsetFiles.isLater(ByteBuffer(string: "{"), than: commit))
    }

    @Test func aGroupIdCannotLeaveItsDirectory() {
        let groups = ["billing", "a b.c", "", ".", "..", "../orders", "a\0", String(repeating: "a", count: 256)]
        #expect(groups.filter(GatewayOffsetFiles.isDirectoryName) == ["billing", "a b.c"])
    }
}
