/// A search string for names and records. ASCII letters match case-insensitively.
///
/// It uses the Knuth-Morris-Pratt algorithm, so the search takes linear time whatever a user searches for.
package struct Needle: Sendable {
    private let bytes: [UInt8]
    /// The failure function: for each match length, the length that still matches when the next byte differs.
    private var fallback = [0, 0]

    package init(_ text: String) {
        bytes = text.utf8.map(Self.folded)
        for byte in bytes.dropFirst() { fallback.append(step(fallback[fallback.count - 1], byte)) }
    }

    package func isIn(_ text: String) -> Bool {
        var text = text
        return text.withUTF8 { isIn(bytes: UnsafeRawBufferPointer($0)) }
    }

    func isIn(bytes text: UnsafeRawBufferPointer) -> Bool {
        var matched = 0
        for byte in text {
            if matched == bytes.count { break }
            matched = step(matched, Self.folded(byte))
        }
        return matched == bytes.count
    }

    private func step(_ matched: Int, _ byte: UInt8) -> Int {
        var matched = matched
        while matched > 0, bytes[matched] != byte { matched = fallback[matched] }
        return bytes[matched] == byte ? matched + 1 : 0
    }

    private static func folded(_ byte: UInt8) -> UInt8 { byte >= UInt8(ascii: "A") && byte <= UInt8(ascii: "Z") ? byte | 0x20 : byte }
}
