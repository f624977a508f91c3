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
        #expect(json == #"{"type":"offset","value":7,"committed_at":1000,"metadata":"a\"b","origin":"martlet"}"#)
        var stored = map([(0, 0, 9)])
        func keeps(_ file: String) -> Bool { GatewayOffsetFiles.keeps(ByteBuffer(string: file), insteadOf: commit, by: stored) }
        #expect(!keeps(json) && !keeps("{"))
        #expect(keeps(#"{"value":3,"committed_at":1001}"#) && !keeps(#"{"value":12,"committed_at":999}"#))
        // The commit was read from the file, and lowered to the stored records.
        #expect(keeps(#"{"value":12,"committed_at":1000}"#) && !keeps(#"{"value":9,"committed_at":1000}"#))
        stored.generation = 2000 * 1_000_000
        #expect(!keeps(#"{"value":3,"committed_at":1001}"#))
        commit.committedAt = 999
        #expect(keeps(json))
    }

    @Test func aCommitAtTheGatewayComesBackWithoutSkippingARecord() throws {
        var stored = map([(5, 2, 3), (10, 5, 2), (12, 20, 2)])
        let numbers: [Int64] = [1, 2, 4, 5, 7, 19, 21, .max]
        #expect(numbers.map(stored.offset) == [nil, 5, 7, 10, 12, 12, 13, 14])

        var wanted = PublishedCommit(group: "g", topic: "t", partition: 0, offset: -1)
        wanted.source = "this"
        func translate(_ number: Int64) throws -> PublishedCommit? {
            let file = ByteBuffer(string: #"{"type":"offset","value":\#(number),"committed_at":1000,"metadata":"m"}"#)
            return GatewayOffsetFiles.translate(try #require(GatewayOffsetFiles.decode(file)), for: wanted, by: stored)
        }
        let (exact, early, none) = (try #require(try translate(6)), try #require(try translate(1)), try translate(-1))
        #expect(exact.offset == 11 && exact.metadata == "m" && exact.committedAt == 1000 && !exact.isEstimate)
        #expect(early.offset == 0 && early.isEstimate && none == nil)
        stored.source = "a deleted topic"
        #expect(try translate(6) == nil)
        (stored.source, stored.generation) = ("this", 2000 * 1_000_000)
        #expect(try translate(6) == nil)
    }

    @Test func anIdleCommitIsCheckedOnceAMinuteAndAChangedOneAtOnce() {
        var commit = PublishedCommit(group: "g", topic: "t", partition: 0, offset: 9)
        let stored = map([(0, 0, 5)])
        var offered = OfferedCommit(commit, by: stored, at: .origin)
        var checks: [Int] = []
        for second in stride(from: 2, through: 200, by: 2) where offered.isDue(commit, at: .origin + .seconds(second)) {
            let isSame = offered.confirm(OfferedCommit(commit, by: stored, at: .origin + .seconds(second)))
            if isSame { checks.append(second) }
        }
        #expect(checks == [2, 4, 8, 16, 32, 64, 124, 184])
        var recreated = stored
        recreated.generation = 1
        let confirmed = [map([(0, 0, 7)]), recreated].map { offered.confirm(OfferedCommit(commit, by: $0, at: .origin)) }
        #expect(confirmed == [false, false])
        commit.offset = 10
        #expect(offered.isDue(commit, at: .origin + .seconds(184)))
    }

    @Test func aGroupIdCannotLeaveItsDirectory() {
        let groups = ["billing", "a b.c", "", ".", "..", "../orders", "a\0", String(repeating: "a", count: 256)]
        #expect(groups.filter(PublishedCommit.isCopied) == ["billing", "a b.c"])
    }
}
