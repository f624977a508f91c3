import Foundation

/// Base64 with the alphabet for URLs (RFC 4648, section 5).
package enum Base64URL {
    /// Also accepts padding and the standard alphabet.
    /// - Returns: nil for any other text.
    package static func decode(_ text: some StringProtocol) -> [UInt8]? {
        var bytes = text.utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0 }
        while bytes.last == UInt8(ascii: "=") { bytes.removeLast() }
        while bytes.count % 4 != 0 { bytes.append(UInt8(ascii: "=")) }
        return Data(base64Encoded: Data(bytes)).map { [UInt8]($0) }
    }
}
