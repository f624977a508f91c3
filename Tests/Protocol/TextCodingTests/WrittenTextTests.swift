import Testing
import TextCoding

@Suite struct WrittenTextTests {
    private static let text = "a: 1\nb: \u{FC}\n"

    private func utf16(_ text: String, bigEndian: Bool, mark: Bool = true) -> [UInt8] {
        ((mark ? "\u{FEFF}" : "") + text).utf16.flatMap { unit in
            let bytes = [UInt8(unit >> 8), UInt8(unit & 0xFF)]
            return bigEndian ? bytes : bytes.reversed()
        }
    }

    @Test func everyEncodingThatSaysWhatItIsGivesTheSameText() throws {
        let marked = [Array("\u{FEFF}\(Self.text)".utf8), utf16(Self.text, bigEndian: true), utf16(Self.text, bigEndian: false)]
        for bytes in marked + [Array(Self.text.utf8)] { #expect(try WrittenText.decode(bytes) == Self.text) }
    }

    @Test func unmarkedOrBrokenUTF16AndUTF32AreRejected() {
        let files: [[UInt8]] = [
            utf16(Self.text, bigEndian: true, mark: false), utf16(Self.text, bigEndian: false, mark: false),
            [0xFF, 0xFE, 0, 0xD8, 0x61, 0], [0xFF, 0xFE, 0, 0, 0x61, 0, 0, 0], [0, 0, 0xFE, 0xFF, 0, 0, 0, 0x61],
        ]
        for bytes in files { #expect(throws: WrittenText.Undecodable.self) { try WrittenText.decode(bytes) } }
    }

    @Test func linesEndAlikeWhateverProgramWroteThem() throws {
        #expect(try WrittenText.decode(Array("a\r\nb\rc\n\r\n\r".utf8)) == "a\nb\nc\n\n\n")
        #expect(try WrittenText.decode(utf16("a\r\nb", bigEndian: false)) == "a\nb")
    }

    @Test func marksAreLeftOutWhereFilesWereJoined() throws {
        #expect(try WrittenText.decode(Array("\u{FEFF}a\n\u{FEFF}b\n".utf8)) == "a\nb\n")
    }

    @Test func anOddByteSpoilsOnlyItsOwnLine() throws {
        let lines = try WrittenText.decode(Array("# f".utf8) + [0xFC] + Array("r\na: 1".utf8)).split(separator: "\n")
        #expect(lines.map { WrittenText.isReadable($0) } == [false, true])
        #expect(lines[1] == "a: 1")
    }

    @Test(arguments: [([], ""), ([0x61], "a"), ([0x61, 0], "a\0"), ([0xFF, 0xFE], "")] as [([UInt8], String)])
    func littleIsEnough(bytes: [UInt8], text: String) throws {
        #expect(try WrittenText.decode(bytes) == text)
    }
}
