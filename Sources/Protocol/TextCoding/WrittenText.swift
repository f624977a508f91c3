import Foundation

/// Decodes the text files that people write.
package enum WrittenText {
    package struct Undecodable: Error, CustomStringConvertible {
        package let description = "it is neither UTF-8, nor valid UTF-16 with a byte-order mark: save it as UTF-8"
    }

    /// Decodes UTF-8, or UTF-16 with a byte-order mark. Lines end in `\n`, and have no mark even where files were concatenated.
    ///
    /// A byte that is not UTF-8, as in a Windows code page, becomes U+FFFD. That is harmless in a comment, so callers check only the names
    /// and values that they use, with ``isReadable(_:)``. `String(contentsOfFile:usedEncoding:)` would reject the whole file.
    package static func decode(_ bytes: [UInt8]) throws(Undecodable) -> String {
        let isUTF16 = bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF])
        let decoded = isUTF16 ? String(bytes: bytes, encoding: .utf16) : String(decoding: bytes, as: UTF8.self)
        // Text has zero bytes only at its end, where a C program may leave one.
        guard let decoded, decoded.utf8.drop(while: { $0 != 0 }).allSatisfy({ $0 == 0 }) else { throw Undecodable() }
        let newline = UInt8(ascii: "\n")
        let carriageReturn = UInt8(ascii: "\r")
        let lines = Array(decoded.utf8).split(separator: newline, omittingEmptySubsequences: false)
        var plain: [UInt8] = []
        for line in lines {
            plain += withoutMark(line).lazy.map { $0 == carriageReturn ? newline : $0 }
            if line.last != carriageReturn, line.endIndex < decoded.utf8.count { plain.append(newline) }
        }
        return String(decoding: plain, as: UTF8.self)
    }

    package static func isReadable(_ text: some StringProtocol) -> Bool { !text.unicodeScalars.contains("\u{FFFD}") }

    /// UTF-8 without its byte-order mark.
    package static func withoutMark(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes
    }
}
