/// Bytes written with backslash escapes, as in separators and format strings.
package enum EscapedBytes {
    private static let backslash = UInt8(ascii: "\\")
    private static let simple: [UInt8: UInt8] = [
        UInt8(ascii: "t"): 9, UInt8(ascii: "n"): 10, UInt8(ascii: "r"): 13, UInt8(ascii: "0"): 0, backslash: backslash,
    ]

    /// Replaces `\t`, `\n`, `\r`, `\0`, `\\` and `\xNN`. Any other backslash stands for itself.
    package static func read(_ text: some Sequence<UInt8>) -> [UInt8] {
        var rest = Array(text)[...]
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == backslash, let meant = rest.first.flatMap({ simple[$0] }) {
                bytes.append(meant)
                rest.removeFirst()
            } else if byte == backslash, rest.first == UInt8(ascii: "x"), let meant = hexadecimal(rest.dropFirst().prefix(2)) {
                bytes.append(meant)
                rest.removeFirst(3)
            } else {
                bytes.append(byte)
            }
        }
        return bytes
    }

    private static func hexadecimal(_ digits: ArraySlice<UInt8>) -> UInt8? {
        let text = String(decoding: digits, as: UTF8.self)
        return text.count == 2 && text.allSatisfy(\.isHexDigit) ? UInt8(text, radix: 16) : nil
    }
}
