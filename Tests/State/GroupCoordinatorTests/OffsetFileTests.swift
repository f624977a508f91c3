import Environment
import Testing

@testable import GroupCoordinator

@Suite("A group's file in the archive")
struct OffsetFileTests {
    private func table(_ offsets: [(topic: String, partition: Int32, offset: Int64, metadata: String)]) -> OffsetTable {
        var table = OffsetTable()
        for entry in offsets {
            table.set(
                GroupPartition(topic: entry.topic, partition: entry.partition),
                CommittedOffset(
                    offset: entry.offset, leaderEpoch: entry.partition == 0 ? -1 : 3, metadata: entry.metadata,
                    committedAt: WallTime(milliseconds: 0)))
        }
        return table
    }

    @Test func hasTheLinesOfAnExport() {
        let file = OffsetFile(group: "orders \"app\"", offsets: table([("orders", 1, 7, "a\nb\u{1}"), ("orders", 0, 5, "")]))
        #expect(
            String(buffer: file.content) == #"""
                {"group":"orders \"app\"","offset":5,"partition":0,"topic":"orders"}
                {"group":"orders \"app\"","leaderEpoch":3,"metadata":"a\u000ab\u0001","offset":7,"partition":1,"topic":"orders"}

                """#)
    }

    @Test func hasANameThatAnyStoreTakes() {
        func name(_ group: String) -> String { OffsetFile(group: group, offsets: OffsetTable()).name }
        #expect(name("orders-app_1.0") == "groups/orders-app_1.0.json")
        #expect(name("../a b/ü~") == "groups/..~2Fa~20b~2F~C3~BC~7E.json")
        let long = [String(repeating: "x", count: 30_000), String(repeating: "x", count: 30_001), String(repeating: "é", count: 200)]
        let names = Set(long.map(name))
        #expect(names.count == long.count && names.allSatisfy { $0.utf8.count <= 255 })
    }

    @Test func waitsUntilItIsTakenAndOnlyOnce() {
        var groups = UncopiedGroups()
        for group in ["d", "b", "e", "d"] { groups.note(group) }
        #expect(groups.take() == ["d", "b", "e"])
        groups.note("b")
        #expect(groups.take() == ["b"])
        #expect(groups.take().isEmpty)
    }
}
