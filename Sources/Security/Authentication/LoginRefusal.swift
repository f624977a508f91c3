/// Why authentication failed. The client receives Kafka's wording, because scripts match it.
public enum LoginRefusal: Error, Hashable, Sendable {
    /// The user or the password is wrong; the client does not learn which. The value is the name of the mechanism.
    case wrongCredentials(String)
    /// The same for PLAIN.
    case wrongPassword
    /// An OAUTHBEARER token is rejected.
    case token(TokenRefusal)
    /// The client's authorization id differs from its user name.
    case anotherIdentity
    case noUser
    case noPassword
    /// A PLAIN message has this many parts instead of three.
    case partsOfPlain(Int)
    /// Re-authentication must not change the connection's principal.
    case changedPrincipal(from: String, to: String)
}

extension LoginRefusal: CustomStringConvertible {
    public var description: String {
        switch self {
        case .wrongCredentials(let mechanism):
            "Authentication failed during authentication due to invalid credentials with SASL mechanism \(mechanism)"
        case .token(let refusal): refusal.answer
        case .wrongPassword: "Authentication failed: Invalid username or password"
        case .anotherIdentity: "Authentication failed: Client requested an authorization id that is different from username"
        case .noUser: "Authentication failed: username not specified"
        case .noPassword: "Authentication failed: password not specified"
        case .partsOfPlain(let count): "Invalid SASL/PLAIN response: expected 3 tokens, got \(count)"
        case .changedPrincipal(let from, let to): "Cannot change principals during re-authentication from \(from): \(to)"
        }
    }
}

extension LoginRefusal {
    /// The text for the node's log, which may have more detail than the client receives.
    public var cause: String {
        if case .token(let refusal) = self { "the client's token is rejected: \(refusal.cause)" } else { description }
    }
}
