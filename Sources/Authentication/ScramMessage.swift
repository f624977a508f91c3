import COpenSSL
import Foundation

/// The text of one of SCRAM's messages: attributes with a letter each, `n=alice,r=...`.
struct ScramMessage {
    private let attributes: [(name: Substring, value: Substring)]

    /// nil: some part is no attribute.
    init?(_ text: Substring) {
        var attributes: [(Substring, Substring)] = []
        for part in Self.parts(of: text) {
            guard let end = part.utf8.firstIndex(of: UInt8(ascii: "=")), end > part.startIndex else { return nil }
            attributes.append((part[..<end], part[part.utf8.index(after: end)...]))
        }
        self.attributes = attributes
    }

    /// What stands between commas. By bytes: letters would take longer than the hashes of a login.
    static func parts(of text: Substring, splitsMax: Int = .max) -> [Substring] {
        text.utf8.split(separator: UInt8(ascii: ","), maxSplits: splitsMax, omittingEmptySubsequences: false).map { Substring($0) }
    }

    /// The names and values behind the first ones, which each message has in an order of its own.
    func extensions(behind count: Int) -> ArraySlice<(name: Substring, value: Substring)> { attributes.dropFirst(count) }

    /// The value of an attribute that must stand at this place, and have one.
    subscript(_ name: Substring, at place: Int) -> Substring? {
        guard attributes.indices.contains(place), attributes[place].name == name, !attributes[place].value.isEmpty else { return nil }
        return attributes[place].value
    }

    /// The last attribute, if it has this name.
    func last(_ name: Substring) -> Substring? { attributes.last.flatMap { $0.name == name ? $0.value : nil } }

    static func text(of bytes: [UInt8]) -> String? { String(validating: bytes, as: UTF8.self) }

    /// Text that nobody can guess and that never was there before: the environment's chance is not for secrets.
    static func nonce() -> String {
        base64(
            [UInt8](unsafeUninitializedCapacity: 18) { bytes, count in
                precondition(RAND_bytes(bytes.baseAddress, 18) == 1, "the system must provide random bytes")
                count = 18
            })
    }

    static func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }
    static func bytes(base64 text: Substring) -> [UInt8]? { Data(base64Encoded: String(text)).map(Array.init) }

    /// A user's name, in which commas and equals signs would end it.
    static func escaped(_ name: String) -> String { replacing(",", in: replacing("=", in: name, with: "=3D"), with: "=2C") }

    /// nil: an equals sign that begins neither.
    static func unescaped(_ name: Substring) -> String? {
        guard name.utf8.contains(UInt8(ascii: "=")) else { return String(name) }
        let withCommas = replacing("=2C", in: String(name), with: ",")
        guard !replacing("=3D", in: withCommas, with: "").utf8.contains(UInt8(ascii: "=")) else { return nil }
        return replacing("=3D", in: withCommas, with: "=")
    }

    /// By code points: a comma and an accent behind it are one character.
    private static func replacing(_ part: String, in text: String, with other: String) -> String {
        String(text.unicodeScalars.replacing(part.unicodeScalars, with: other.unicodeScalars))
    }
}
