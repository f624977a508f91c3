import Environment
import Testing

@Suite struct WrittenTextTests {
    private static let text = "a: 1\nb: \u{FC}\n"

    private func utf16(_ text: String, bigEndian: Bool, mark: Bool = true) -> [UInt8] {
        ((mark ? "\u{FEFF}" : "") + text).utf16.flatMap { unit in
            let bytes = [UInt8(unit >> 8), UInt8(unit & 0xFF)]
            return bigEndian ? bytes : bytes.reversed()
        }
    }

    @Test func everyEncodingThatSaysWhatItIsGivesTheSameText() {
        #expect(WrittenText.decode(Array(Self.text.utf8)) == Self.text)
        #expect(WrittenText.decode([0xEF, 0xBB, 0xBF] + Array(Self.text.utf8)) == Self.text)
        for bigEndian in [true, false] {
            for mark in [true, false] {
                #expect(WrittenText.decode(utf16(Self.text, bigEndian: bigEndian, mark: mark)) == Self.text)
            }
        }
    }

    @Test func linesEndAlikeWhateverProgramWroteThem() {
        #expect(WrittenText.decode(Array("a\r\nb\rc\n\r\n\r".utf8)) == "a\nb\nc\n\n\n")
        #expect(WrittenText.decode(utf16("a\r\nb", bigEndian: false)) == "a\nb")
    }

    @Test func marksAreLeftOutWhereFilesWereJoined() {
        #expect(WrittenText.decode(Array("\u{FEFF}a\n\u{FEFF}b\n".utf8)) == "a\nb\n")
    }

    @Test func aLegacyEncodingIsNotGuessed() {
        let text = WrittenText.decode(Array("# f".utf8) + [0xFC] + Array("r\na: 1".utf8))
        let lines = text.split(separator: "\n")
        #expect(lines.map { WrittenText.isReadable($0) } == [false, true])
        #expect(lines[1] == "a: 1")
    }

    @Test func littleIsEnough() {
        #expect(WrittenText.decode([]).isEmpty)
        #expect(WrittenText.decode([0x61]) == "a")
        #expect(WrittenText.decode([0xFF, 0xFE]).isEmpty)
        #expect(WrittenText.decode([0xFF, 0xFE, 0x61]).isEmpty)
    }
}
