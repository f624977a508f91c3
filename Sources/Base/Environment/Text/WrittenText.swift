/// Decodes hand-edited text files, regardless of which editor saved them.
public enum WrittenText {
    /// Replaces bytes that could not be decoded.
    public static let unreadable: Unicode.Scalar = "\u{FFFD}"

    /// Decodes UTF-8, and UTF-16 as Windows writes it. Removes byte-order marks and normalizes line endings to `\n`.
    ///
    /// A file in a legacy Windows code page does not identify its encoding, so its non-ASCII characters become ``unreadable``. That is
    /// harmless in a comment. Callers check the names and values that they use with ``isReadable(_:)``.
    public static func decode(_ bytes: [UInt8]) -> String {
        switch unitsOfTwoBytes(bytes) {
        case nil: withPlainLines(String(decoding: bytes, as: UTF8.self))
        case .bigEndian?: withPlainLines(utf16(bytes) { UInt16($0) << 8 | UInt16($1) })
        case .littleEndian?: withPlainLines(utf16(bytes) { UInt16($1) << 8 | UInt16($0) })
        }
    }

    public static func isReadable(_ text: some StringProtocol) -> Bool { !text.unicodeScalars.contains(unreadable) }

    private enum ByteOrder { case bigEndian, littleEndian }

    /// The byte order of UTF-16 text; nil for UTF-8. Uses the byte-order mark, or else the first character: an ASCII character in UTF-16
    /// has a zero byte, and UTF-8 text has none.
    private static func unitsOfTwoBytes(_ bytes: [UInt8]) -> ByteOrder? {
        guard bytes.count >= 2 else { return nil }
        switch (bytes[0], bytes[1]) {
        case (0xFE, 0xFF), (0, 1...): return .bigEndian
        case (0xFF, 0xFE), (1..., 0): return .littleEndian
        default: return nil
        }
    }

    private static func utf16(_ bytes: [UInt8], _ unit: (UInt8, UInt8) -> UInt16) -> String {
        String(decoding: stride(from: 0, to: bytes.count - 1, by: 2).map { unit(bytes[$0], bytes[$0 + 1]) }, as: UTF16.self)
    }

    private static func withPlainLines(_ text: String) -> String {
        let old = Array(text.utf8)
        var new: [UInt8] = []
        new.reserveCapacity(old.count)
        var index = 0
        while index < old.count {
            switch old[index] {
            case UInt8(ascii: "\r"):
                new.append(UInt8(ascii: "\n"))
                if index + 1 < old.count, old[index + 1] == UInt8(ascii: "\n") { index += 1 }
            // Concatenated files also have byte-order marks in the middle.
            case 0xEF where index + 2 < old.count && old[index + 1] == 0xBB && old[index + 2] == 0xBF: index += 2
            case let byte: new.append(byte)
            }
            index += 1
        }
        return String(decoding: new, as: UTF8.self)
    }
}
