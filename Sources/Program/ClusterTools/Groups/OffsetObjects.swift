import Foundation

/// Committed offsets as JSON objects: one on each line, as `martlet groups export` writes them, or in a list, or spread over several lines,
/// as jq prints them.
enum OffsetObjects {
    static func read(_ text: String) throws(OffsetLine.Malformed) -> [OffsetLine] {
        let bytes = Array(text.utf8)
        let decoder = JSONDecoder()
        var lines: [OffsetLine] = []
        var line = 1
        var index = 0
        while index < bytes.count {
            switch bytes[index] {
            case UInt8(ascii: "\n"): line += 1
            case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: ","), UInt8(ascii: "["), UInt8(ascii: "]"): break
            case UInt8(ascii: "{"):
                let end = end(of: bytes, from: index)
                do {
                    lines.append(try decoder.decode(OffsetLine.self, from: Data(bytes[index..<end])))
                } catch {
                    throw OffsetLine.Malformed(line: line, "expected {\"group\":..,\"topic\":..,\"partition\":..,\"offset\":..}")
                }
                guard let last = lines.last, last.partition >= 0, last.offset >= 0 else {
                    throw OffsetLine.Malformed(line: line, "partition and offset must not be negative")
                }
                line += bytes[index..<end].count { $0 == UInt8(ascii: "\n") }
                index = end - 1
            default: throw OffsetLine.Malformed(line: line, "expected a JSON object; a file cannot mix CSV and JSON")
            }
            index += 1
        }
        return lines
    }

    /// The index after the object's closing brace, or the end of the input.
    private static func end(of bytes: [UInt8], from start: Int) -> Int {
        var depth = 0
        var isText = false
        var index = start
        while index < bytes.count {
            switch bytes[index] {
            case UInt8(ascii: "\\") where isText: index += 1
            case UInt8(ascii: "\""): isText.toggle()
            case UInt8(ascii: "{") where !isText: depth += 1
            case UInt8(ascii: "}") where !isText:
                depth -= 1
                if depth == 0 { return index + 1 }
            default: break
            }
            index += 1
        }
        return bytes.count
    }
}
