package import KafkaProtocol

/// The identity of a client, as ACLs name it (`User:alice`). Every request has one.
package struct Principal: Hashable, Sendable, CustomStringConvertible {
    package var type: String
    package var name: String

    package init(type: String = "User", name: String) {
        self.type = type
        self.name = name
    }

    ///
    /// - Parameter name: `Type:name`, as in an ACL.
    package init(_ name: Name) {
        // Split the bytes, because a colon and a combining accent after it are one `Character`.
        let parts = name.text.utf8.split(separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
        self.init(type: String(decoding: parts[0], as: UTF8.self), name: parts.count == 2 ? String(decoding: parts[1], as: UTF8.self) : "")
    }

    /// Compares bytes, because canonically equivalent Unicode names are different users.
    package static func == (one: Principal, other: Principal) -> Bool {
        one.name.hasSameBytes(as: other.name) && one.type.hasSameBytes(as: other.type)
    }

    /// An unauthenticated client.
    package static let anonymous = Principal(name: "ANONYMOUS")

    package var description: String { "\(type):\(name)" }
}
