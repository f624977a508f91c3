/// The users of the PLAIN mechanism (RFC 4616). Only hashes of their passwords are kept in memory.
public struct PlainPasswords: Sendable {
    /// Keyed by the bytes of the user name, because `String` treats canonically equivalent names as equal.
    private let hashes: [[UInt8]: [UInt8]]
    /// An unknown user's password is compared with this hash, so that the response takes as long as for a known user.
    private let nobody = ScramMechanism.sha256.hash([])

    public init(_ passwords: [String: String] = [:]) { self.init(users: passwords.map { ($0.key, $0.value) }) }

    /// If a name is listed twice, its last password counts.
    public init(users: [(name: String, password: String)]) {
        hashes = Dictionary(users.map { (Array($0.name.utf8), ScramMechanism.sha256.hash(Array($0.password.utf8))) }) { _, last in last }
    }

    public var isEmpty: Bool { hashes.isEmpty }

    /// - Parameter token: the authorization id, the user name and the password, separated by zero bytes.
    /// - Returns: the authenticated user.
    public func user(provenBy token: [UInt8]) throws(LoginRefusal) -> String {
        let parts = token.split(separator: 0, omittingEmptySubsequences: false)
        guard parts.count == 3 else { throw .partsOfPlain(parts.count) }
        guard !parts[1].isEmpty else { throw .noUser }
        guard !parts[2].isEmpty else { throw .noPassword }
        let known = hashes[Array(parts[1])]
        guard isEqual(ScramMechanism.sha256.hash(Array(parts[2])), known ?? nobody), known != nil else { throw .wrongPassword }
        guard parts[0].isEmpty || parts[0] == parts[1] else { throw .anotherIdentity }
        return String(decoding: parts[1], as: UTF8.self)
    }
}
