import Environment
import Foundation
import Testing
import TextCoding

@testable import ClusterTools

/// The tables of `kafka-consumer-groups.sh`, and the spans through which their offsets are translated.
struct OffsetTableTests {
    private static let table = """

        Consumer group 'app' has no active members.

        GROUP           TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID     HOST            CLIENT-ID
        app             orders          0          3               10              7               -               -               -
        app             orders          1          5               -               -               -               -               -

        """
    private static let rows = [
        OffsetLine(group: "app", topic: "orders", partition: 0, offset: 3),
        OffsetLine(group: "app", topic: "orders", partition: 1, offset: 5),
    ]
    private static let span = """
        {"topic":"t","partition":0,"sourceCluster":"a","sourceTopicId":"b","targetTopicId":"c","sourceStart":2,"sourceEnd":30,\
        "targetStart":100,"runs":[[10,100,5],[20,107,3]]}
        """

    @Test(arguments: [
        table, "\u{FEFF}" + table.replacing("\n", with: "\r\n"), "[2026-01-01 10:00:00,000] WARN slow\n$ kafka-consumer-groups\n" + table,
        table.split(separator: " ").joined(separator: " "), table + table,
        "GROUP TOPIC PARTITION LEADER-EPOCH CURRENT-OFFSET LOG-END-OFFSET LAG\napp orders 0 8 3 10 7\napp orders 1 - 5 4 -1\napp - - - - - -",
        "GROUP  TOPIC  PARTITION  NEW-OFFSET\napp  orders  0  3\napp  orders  1  5",
    ])
    func everyVariantOfKafkasTableMeansTheSame(_ text: String) throws {
        let lines = try OffsetLine.read(WrittenText.decode(Array(text.utf8)))
        #expect(Array(lines.prefix(2)) == Self.rows && lines.allSatisfy(Self.rows.contains))
    }

    @Test(arguments: [
        (table + "app             orders          2          12", "line 7: expected a complete row"),
        (table + "app orders -2 1 1 0", "line 7: expected a complete row"),
        (table + "Error: Consumer group 'b' does not exist.", "line 7: kafka-consumer-groups reported an error"),
        ("GROUP CONSUMER-ID HOST CLIENT-ID #PARTITIONS\napp a /b c 3", "line 1: this table has no offsets"),
    ])
    func aTableThatLacksOffsetsIsRejectedWithItsLine(_ text: String, _ message: String) {
        let error = #expect(throws: OffsetLine.Malformed.self) { _ = try OffsetLine.read(text) }
        #expect(error?.description.hasPrefix(message) == true)
    }

    @Test func anOffsetIsTranslatedToTheOneAfterTheLastRecordThatWasRead() throws {
        let span = try #require(CopiedSpan.read(Data(Self.span.utf8)))
        #expect([1, 2, 10, 11, 15, 20, 21, 23, 30, 31].map(span.translate) == [nil, 100, 100, 101, 105, 105, 108, 110, 110, nil])
    }

    @Test func damagedTablesAndSpansAreRejectedOrValid() {
        var state: UInt64 = 1
        func next(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        func damaged(_ text: String) -> String {
            let pieces = ["", " ", "\n", "-", "]", ",", "9223372036854775807", "😀", "\u{301}"]
            var parts = text.map(String.init)
            for _ in 0...next(4) { parts[next(parts.count)] = pieces[next(pieces.count)] }
            return parts.joined()
        }
        for _ in 0..<500 {
            let (table, span) = (damaged(Self.table), damaged(Self.span))
            if case .success(let lines) = Result(catching: { try OffsetLine.read(table) }) {
                #expect(lines.allSatisfy { $0.partition >= 0 && $0.offset >= 0 }, "\(table)")
            }
            #expect(CopiedSpan.read(Data(span.utf8))?.translate(22) ?? 0 >= 0, "\(span)")
        }
    }
}
