import Browsing
import KafkaClient
import NIOCore
import Testing

@testable import ClusterTools
@testable import martlet

@Suite struct RecordInputTests {
    private func lines(_ bytes: [UInt8], inPiecesOf size: Int, delimiter: String? = nil) throws -> [String] {
        var splitter = LineSplitter(encoding: .auto, delimiter: delimiter.map { Array($0.utf8) })
        var lines: [ByteBuffer] = []
        for start in stride(from: 0, to: bytes.count, by: size) { lines += try splitter.take(Array(bytes[start...].prefix(size))) }
        return (lines + (try splitter.take([]))).map { String(buffer: $0) }
    }

    @Test func linesDoNotDependOnHowTheInputArrives() throws {
        let text = "\u{FEFF}é😀\r\n\r\n\u{0A0A}last"
        let little = text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        let big = text.utf16.flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
        for size in 1...9 {
            for bytes in [Array(text.utf8), little, big] { #expect(try lines(bytes, inPiecesOf: size) == ["é😀", "", "\u{0A0A}last"]) }
            #expect(try lines(Array("a--|b\n-|-|c-".utf8), inPiecesOf: size, delimiter: "-|") == ["a-", "b\n", "", "c-"])
        }
    }

    @Test func anUnknownEscapeStandsForItself() {
        #expect(EscapedBytes.read(#"\t\x1F\0\\t"#.utf8) == [9, 0x1F, 0] + Array(#"\t"#.utf8))
        for text in [#"\"#, #"\|"#, #"\x"#, #"\x+1"#] { #expect(EscapedBytes.read(text.utf8) == Array(text.utf8)) }
    }

    @Test func anOffsetOptionIsReadAsKcatAndRpkReadIt() throws {
        func time(_ milliseconds: Int64) -> ReadBounds.Position { .point(.timestamp(milliseconds)) }
        let cases: [(String, ReadBounds.Position?, ReadBounds.Position?)] = [
            ("beginning", .point(.earliest), nil), (":end", nil, .point(.latest)), ("-5", .beforeEnd(5), nil), ("+5", .afterStart(5), nil),
            ("3:7", .point(.offset(3)), .point(.offset(7))), ("3:", .point(.offset(3)), nil), ("s@5", time(5), nil), ("e@5", nil, time(5)),
            ("@-2s:-1s", time(8000), time(9000)), ("@1970-01-02:1s", time(86_400_000), time(86_401_000)),
            ("@1970-01-01T01:00:01+01:00", time(1000), nil), ("@1970-01-01T00:00:01Z:1970-01-01T01:00:02+01:00", time(1000), time(2000)),
        ]
        for (text, from, until) in cases {
            #expect(try ReadBounds(from: nil, until: nil, offsets: [text], now: 10_000) == ReadBounds(from: from, until: until), "\(text)")
        }
        for wrong in ["", "x", "7:3", "1:x", "s@x", "@1970-01-01T00:00:01Z:x"] {
            #expect(throws: (any Error).self, "\(wrong)") { try ReadBounds(from: nil, until: nil, offsets: [wrong]) }
        }
    }

    /// A rejected text is as good as an accepted one here, so long as some of each occur.
    @Test func randomTextsAreAcceptedOrRejectedWithoutACrash() {
        let words = [
            "%", "{", "}", "h", "k", "d", "\\", "x", "@", ":", "-", "+", "1", "9223372036854775807", "s", "é", "\n", "\0", "\"key\"",
            "null",
        ]
        var state: UInt64 = 1
        func random(_ count: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % count
        }
        var outcomes: Set<Bool> = []
        for _ in 0..<1000 {
            let text = (0..<random(8)).map { _ in words[random(words.count)] }.joined()
            var json = JSONRecords(ProducerRecord(topic: "t", value: nil), keepsPartitions: true)
            let readers: [() throws -> Void] = [
                { _ = try RecordTemplate(text) },
                { _ = try ReadBounds(from: nil, until: nil, offsets: [text]) },
                { _ = try lines([0xFF, 0xFE].prefix(random(3)) + Array(text.utf8), inPiecesOf: 1 + random(4)) },
                { _ = try json.take([ByteBuffer(string: "{" + text + "}")]) },
            ]
            for read in readers {
                if case .success = Result(catching: read) { outcomes.insert(true) } else { outcomes.insert(false) }
            }
        }
        #expect(outcomes == [true, false])
    }
}
