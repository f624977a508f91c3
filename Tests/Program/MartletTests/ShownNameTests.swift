import DisplayText
import Environment
import Foundation
import NIOCore
import Testing
import TextCoding

@testable import ClusterTools
@testable import martlet

/// A name may have any character, and stays one value in each kind of output.
struct ShownNameTests {
    private static let parts = [
        "a", "caf\u{E9}", "cafe\u{301}", "\u{301}", " ", "\u{A0}", ",", ";", "\t", "\"", "'", "\\", "\\n", "\\u0041", "\n", "\r", "=", "-",
        "+1", "@",
        "\u{1B}[2J", "\u{9B}", "\u{202E}", "\u{2028}", "\u{FEFF}", "\u{FFFD}", "\u{600}", "{", "[", "sep=", "GROUP ", "$(x)", "!",
        "\u{1F600}",
    ]

    private static func names(seed: UInt64) -> [String] {
        var random = SeededRandom(seed: seed)
        var seen: Set<[UInt8]> = []
        let names = (0..<6).map { _ in (0..<Int.random(in: 0...4, using: &random)).compactMap { _ in parts.randomElement(using: &random) } }
        return (names.map { $0.joined() } + ["caf\u{E9}", "cafe\u{301}"]).filter { seen.insert(Array($0.utf8)).inserted }
    }

    @Test(arguments: ["csv", "json"]) func anImportReturnsEachExportedOffsetToItsGroup(format: String) throws {
        for seed in 0..<300 as Range<UInt64> {
            let names = Self.names(seed: seed)
            var output = OutputBuffer(bytesMax: .max)
            for (index, name) in names.enumerated() {
                let line = OffsetLine(group: name, topic: "t", partition: 0, offset: Int64(index), metadata: name)
                if format == "csv" { output.line(line.csv) } else { try output.json(line) }
            }
            let file = Array(output.take().readableBytesView)
            let text = String(decoding: file, as: UTF8.self)
            #expect(text.plain(keeping: "\n") == text && file.count { $0 == 0x0A } == names.count, "seed \(seed)")
            let groups = try ImportOffsets.groups(in: OffsetLine.read(WrittenText.decode(file)), named: nil)
            let found = groups.sorted { $0.lines[0].offset < $1.lines[0].offset }
            #expect(found.map { Array($0.name.utf8) } == names.map { Array($0.utf8) }, "seed \(seed): \(text)")
            if format == "json" { #expect(found.map { Array(($0.lines[0].metadata ?? "").utf8) } == names.map { Array($0.utf8) }) }
        }
    }

    @Test(arguments: [
        ("orders-app", "orders-app"), ("billing ", "\"billing \""), ("'quoted'", "\"'quoted'\""), ("=1+2", "\"'=1+2\""),
        ("-x", "\"'-x\""), ("a;=1", #""'a\u003b=1""#), ("a\nb", #""'a\nb""#),
    ])
    func aCellIsNoFormulaAndOtherwiseAsKafkaWritesIt(name: String, cell: String) { #expect(ShownName(name).csvCell == cell) }

    @Test func textIsOneWordOrAJSONString() throws {
        for name in (0..<100).flatMap({ Self.names(seed: $0) }) {
            let shown = ShownName(name).description
            let isQuoted = shown.utf8.first == UInt8(ascii: "\"")
            let read = isQuoted ? try JSONDecoder().decode(String.self, from: Data(shown.utf8)) : shown
            #expect(Array(read.utf8) == Array(name.utf8) && shown.plain() == shown && (isQuoted || !shown.utf8.contains(0x20)))
        }
    }

    @Test func aShellPassesOnTheNameOfASuggestedCommand() throws {
        let names = (0..<50).flatMap { Self.names(seed: $0) }
        let shell = Process()
        let output = Pipe()
        shell.executableURL = URL(fileURLWithPath: "/bin/bash")
        shell.arguments = [
            "-c", names.map { ShownName($0).command(#"printf '%s\0'"#, options: "--execute").plain() }.joined(separator: "\n"),
        ]
        shell.standardOutput = output
        try shell.run()
        let words = names.flatMap { $0.utf8.first == UInt8(ascii: "-") ? ["--execute", "--", $0] : [$0, "--execute"] }
        #expect(try output.fileHandleForReading.readToEnd() == Data(words.map { $0 + "\0" }.joined().utf8))
    }
}
