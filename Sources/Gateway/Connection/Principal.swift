package import KafkaProtocol

/// Who makes a request, as ACLs name them (`User:alice`). Every request carries one.
public struct Principal: Hashable, Sendable, CustomStringConvertible {
    public var type: String
    public var name: String

    public init(type: String = "User", name: String) {
        self.type = type
        self.name = name
    }

    /// - Parameter name: with the type, as rules have it.
    package init(_ name: Name) {
        // By bytes: a colon and a combining accent after it are one `Character`.
        let parts = name.text.utf8.split(separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
        self.init(type: String(decoding: parts[0], as: UTF8.self), name: parts.count == 2 ? String(decoding: parts[1], as: UTF8.self) : "")
    }

    /// By bytes: canonically equivalent names are different users.
    public static func == (one: Principal, other: Principal) -> Bool {
        one.name.hasSameBytes(as: other.name) && one.type.hasSameBytes(as: other.type)
    }

    /// A client that has not said who it is.
    public static let anonymous = Principal(name: "ANONYMOUS")

    public var description: String { "\(type):\(name)" }
}
