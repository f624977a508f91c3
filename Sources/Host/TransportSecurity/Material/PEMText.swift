import TextCoding

/// Normalizes a PEM file for BoringSSL. Files that went through mail, Windows or a web form may have text around their blocks, be indented
/// or in UTF-16, have everything on one line, or have `\n` written out instead of line ends.
enum PEMText {
    /// Characters on a line of PEM (RFC 7468).
    private static let lineLength = 64

    /// Empty for a binary file, such as DER, which has no blocks.
    static func text(_ bytes: [UInt8]) -> String {
        do { return try WrittenText.decode(bytes) } catch { return "" }
    }

    /// The blocks of the file; empty if it has none.
    static func plain(_ bytes: [UInt8]) -> [UInt8] {
        var decoded = Self.text(bytes)
        if decoded.utf8.contains(UInt8(ascii: "\\")) { decoded = decoded.replacing("\\r", with: "").replacing("\\n", with: "\n") }
        let text = Array(decoded.utf8)
        var blocks: [UInt8] = []
        var place = 0
        while let begin = find("-----BEGIN ", in: text, from: place), let head = find("-----", in: text, from: begin.upperBound) {
            let label = String(decoding: text[begin.upperBound..<head.lowerBound], as: UTF8.self)
            guard let end = find("-----END \(label)-----", in: text, from: head.upperBound) else { break }
            blocks += text[begin.lowerBound..<head.upperBound] + [UInt8(ascii: "\n")]
            blocks += content(text[head.upperBound..<end.lowerBound])
            blocks += text[end] + [UInt8(ascii: "\n")]
            place = end.upperBound
        }
        return blocks
    }

    private static func find(_ word: String, in text: [UInt8], from start: Int) -> Range<Int>? {
        let word = Array(word.utf8)
        var place = start
        while place + word.count <= text.count {
            if text[place] == word[0], text[place..<place + word.count].elementsEqual(word) { return place..<place + word.count }
            place += 1
        }
        return nil
    }

    private static func content(_ text: ArraySlice<UInt8>) -> [UInt8] {
        // A legacy encrypted key has headers and an empty line before the key data.
        if text.contains(UInt8(ascii: ":")) {
            let lines = String(decoding: text, as: UTF8.self).split(separator: "\n", omittingEmptySubsequences: false).dropFirst()
            return Array(lines.map { $0.split(whereSeparator: \.isWhitespace).joined(separator: " ") }.joined(separator: "\n").utf8)
        }
        var lines: [UInt8] = []
        var length = 0
        for byte in text where byte > UInt8(ascii: " ") {
            if length == lineLength {
                lines.append(UInt8(ascii: "\n"))
                length = 0
            }
            lines.append(byte)
            length += 1
        }
        return lines + [UInt8(ascii: "\n")]
    }
}
