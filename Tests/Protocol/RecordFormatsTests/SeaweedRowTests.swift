import RecordFormats
import Testing

@Suite struct SeaweedRowTests {
    private func field(_ number: UInt8, _ content: [UInt8]) -> [UInt8] { [number << 3 | 2, UInt8(content.count)] + content }

    private func member(_ name: String, _ value: [UInt8]) -> [UInt8] { field(1, field(1, Array(name.utf8)) + field(2, value)) }

    private func json(_ bytes: [UInt8], bytesMax: Int = 10_000) -> String? {
        SeaweedRow.json(of: bytes[...], columns: ["a"], bytesMax: bytesMax)
    }

    @Test func eachTypeBecomesJSON() {
        let minusOne: [UInt8] = [16] + Array(repeating: 255, count: 9) + [1]
        let cases: [(value: [UInt8], text: String)] = [
            ([], "null"), ([8, 1], "true"), (minusOne, "-1"), ([24, 0], "0"), ([37, 0, 0, 0xC0, 0x3F], "1.5"),
            ([41, 0, 0, 0, 0, 0, 0, 0xF8, 0x7F], #""NaN""#), (field(6, [255]), #""/w==""#), (field(7, [34, 10]), #""\"\n""#),
            (field(8, [8, 5, 16, 1]), "5"), (field(9, []), "0"), (field(11, [8, 7]), "7"),
            (field(10, [10, 1, 100, 16, 5, 24, 2]), #"{"scale":2,"value":"ZA=="}"#),
            (field(14, field(1, [24, 1]) + field(1, [24, 2])), "[1,2]"), (field(15, member("b", [8, 0])), #"{"b":false}"#),
        ]
        for (value, text) in cases { #expect(json(member("z", [24, 9]) + member("a", value)) == #"{"a":\#(text),"z":9}"#) }
    }

    @Test func otherBytesAreNoRow() {
        let row = member("a", [24, 1])
        let others: [[UInt8]] = [
            [], Array(#"{"a":1}"#.utf8), member("b", [24, 1]), row + [16, 1], Array(row.dropLast()), member("a", [96, 1]),
            member("a", [8, 1, 24, 1]), member("a", field(7, [255])),
        ]
        for bytes in others { #expect(json(bytes) == nil) }
        #expect(json(row, bytesMax: 5) == nil)
    }
}
