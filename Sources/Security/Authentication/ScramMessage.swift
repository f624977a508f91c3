import COpenSSL
import Foundation

/// A SCRAM message: attributes separated by commas, such as `n=alice,r=...`.
struct ScramMessage {
    private let attributes: [(name: Substring, value: Substring)]

    /// - Returns: nil if a part is not of the form `name=value`.
    init?(_ text: Substring) {
        var attributes: [(Substring, Substring)] = []
        for part in Self.parts(of: text) {
            guard let end = part.utf8.firstIndex(of: UInt8(ascii: "=")), end > part.startIndex else { return nil }
            attributes.append((part[..<end], part[part.utf8.index(after: end)...]))
        }
        self.attributes = attributes
    }

    /// Splits at commas. It works on bytes, because splitting by characters would take longer than the hashes of an authentication.
    static func parts(of text: Substring, splitsMax: Int = .max) -> [Substring] {
        text.utf8.split(separator: UInt8(ascii: ","), maxSplits: splitsMax, omittingEmptySubsequences: false).map { Substring($0) }
    }

    /// The optional attributes that follow the first `count` mandatory ones.
    func extensions(behind count: Int) -> ArraySlice<(name: Substring, value: Substring)> { attributes.dropFirst(count) }

    /// The value of the attribute at this position; nil if it has another name or is empty.
    subscript(_ name: Substring, at place: Int) -> Substring? {
        guard attributes.indices.contains(place), attributes[place].name == name, !attributes[place].value.isEmpty else { return nil }
        return attributes[place].value
    }

    /// The last attribute, if it has this name.
    func last(_ name: Substring) -> Substring? { attributes.last.flatMap { $0.name == name ? $0.value : nil } }

    static func text(of bytes: [UInt8]) -> String? { String(validating: bytes, as: UTF8.self) }

    /// A nonce from OpenSSL's generator. The environment's random numbers are not suitable for secrets.
    static func nonce() -> String {
        base64(
            [UInt8](unsafeUninitializedCapacity: 18) { bytes, count in
                precondition(RAND_bytes(bytes.baseAddress, 18) == 1, "the system must provide random bytes")
                count = 18
            })
    }

    static func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }
    static func bytes(base64 text: Substring) -> [UInt8]? { Data(base64Encoded: String(text)).map(Array.init) }

    /// Escapes the commas and equals signs in a user name.
    static func escaped(_ name: String) -> String { replacing(",", in: replacing("=", in: name, with: "=3D"), with: "=2C") }

    /// - Returns: nil if an equals sign begins neither `=2C` nor `=3D`.
    static func unescaped(_ name: Substring) -> String? {
        guard name.utf8.contains(UInt8(ascii: "=")) else { return String(name) }
        let withCommas = replacing("=2C", in: String(name), with: ",")
        guard !replacing("=3D", in: withCommas, with: "").utf8.contains(UInt8(ascii: "=")) else { return nil }
        return replacing("=3D", in: withCommas, with: "=")
    }

    /// Works on Unicode scalars, because a comma followed by a combining accent is one `Character`.
    private static func replacing(_ part: String, in text: String, with other: String) -> String {
        String(text.unicodeScalars.replacing(part.unicodeScalars, with: other.unicodeScalars))
    }
}
