import Environment
import Foundation

/// The percent-encoding of URLs and forms (RFC 3986).
package enum PercentEncoding {
    private static let unreserved = CharacterSet(charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")
    private static let unreservedAndSlash = unreserved.union(["/"])

    /// Encodes all but the unreserved characters, with digits in upper case. AWS Signature Version 4 requires exactly this form.
    package static func encode(_ text: String, keepingSlashes: Bool = false) -> String {
        guard let encoded = text.addingPercentEncoding(withAllowedCharacters: keepingSlashes ? unreservedAndSlash : unreserved) else {
            violated("every string must have a UTF-8 form")
        }
        return encoded
    }

    /// - Parameter plusIsSpace: true for a query, a form or a name in an S3 listing.
    /// - Returns: nil if an escape is malformed, or the result is not UTF-8.
    package static func decode(_ text: some StringProtocol, plusIsSpace: Bool = false) -> String? {
        let bytes = text.utf8.map { plusIsSpace && $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
        let spaced = String(decoding: bytes, as: UTF8.self)
        // Foundation takes 15 µs for an object's name, and a listing has millions, nearly all without an escape.
        guard bytes.contains(UInt8(ascii: "%")) else { return spaced }
        // Foundation drops a leading U+FEFF, which would make two names equal, so a space goes first.
        return (" " + spaced).removingPercentEncoding.map { String(decoding: $0.utf8.dropFirst(), as: UTF8.self) }
    }
}
