/// The secret from which the passwords of delegation tokens are derived (KIP-48). All nodes have the same one. The metadata stores neither
/// the secret nor the passwords, so its contents are not enough to authenticate.
public struct TokenSecret: Sendable {
    private let key: [UInt8]

    public init(_ text: String) { key = Array(text.utf8) }

    public func password(of token: String) -> [UInt8] { ScramMechanism.sha512.code(of: token, key: key) }

    /// The hash by which a token is found when a client presents its password.
    public static func fingerprint(of password: [UInt8]) -> [UInt8] { ScramMechanism.sha256.hash(password) }

    /// The SCRAM credential for a token's password. Deriving it takes as long as for a user's password.
    public static func credential(for password: [UInt8], _ mechanism: ScramMechanism) -> ScramCredential {
        let salt = Array(ScramMessage.nonce().utf8)
        let iterations = ScramCredential.iterationsAllowed.lowerBound
        // Clients use the base64 form as their SCRAM password.
        let salted = mechanism.salted(ScramMessage.base64(password), salt: salt, iterations: iterations)
        return ScramCredential(mechanism, saltedPassword: salted, salt: salt, iterations: iterations)
    }
}

extension TokenSecret: CustomStringConvertible, CustomReflectable {
    public var description: String { "a secret" }
    public var customMirror: Mirror { Mirror(self, children: []) }
}
