/// Why a login failed, as the client is told: in Kafka's words, which scripts look for.
public enum LoginRefusal: Error, Hashable, Sendable {
    /// A user or password is wrong. Which of them is not told.
    case wrongCredentials(String)
    /// The same for PLAIN.
    case wrongPassword
    /// A provider's token lets nobody in.
    case token(TokenRefusal)
    /// The client wants to act as somebody else.
    case anotherIdentity
    case noUser
    case noPassword
    /// PLAIN has three parts.
    case partsOfPlain(Int)
    /// Who logs in again on a connection stays who he is.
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
    /// For the node's log, which may say more than the client learns.
    public var cause: String {
        if case .token(let refusal) = self { "the client's token is rejected: \(refusal.cause)" } else { description }
    }
}
