public import Environment

/// The server's side of a login by a provider's token (OAUTHBEARER, RFC 7628).
public struct BearerServer: Sendable {
    /// What comes next.
    public enum Step: Sendable {
        /// The token is refused. The client is told so, and answers once more before the login ends.
        case refused([UInt8])
        case loggedIn(ProviderTokens.Bearer)
    }

    private enum State {
        case begun
        case refused(TokenRefusal)
    }

    private static let name = LoginMechanism.oauthBearer.name
    private var state = State.begun

    public init() {}

    public mutating func take(_ message: [UInt8], _ tokens: ProviderTokens, at now: WallTime) throws(LoginRefusal) -> Step {
        if case .refused(let refusal) = state { throw .token(refusal) }
        let (token, identity) = try Self.parts(of: message)
        let bearer: ProviderTokens.Bearer
        do throws(TokenRefusal) {
            bearer = try tokens.bearer(of: token, at: now)
        } catch {
            state = .refused(error)
            return .refused(Array(error.answer.utf8))
        }
        guard identity?.isSameText(as: bearer.name) ?? true else { throw .anotherIdentity }
        return .loggedIn(bearer)
    }

    /// `n,a=alice,` (who, if the client says), then attributes, each with a byte 1 behind it, one more of which ends the message.
    private static func parts(of message: [UInt8]) throws(LoginRefusal) -> (token: String, identity: String?) {
        guard let text = ScramMessage.text(of: message) else { throw .wrongCredentials(name) }
        let parts = text.split(separator: "\u{1}", omittingEmptySubsequences: false)
        guard parts.count >= 4, parts.suffix(2).allSatisfy(\.isEmpty), parts[0].hasPrefix("n,"), parts[0].hasSuffix(","),
            parts[0].count > 2,
            let auth = parts.dropFirst().first(where: { $0.hasPrefix("auth=") })?.dropFirst(5)
        else { throw .wrongCredentials(name) }
        let words = auth.split(separator: " ")
        guard words.count == 2, words[0].lowercased() == "bearer" else { throw .wrongCredentials(name) }
        let identity = parts[0].dropFirst(2).dropLast()
        guard !identity.isEmpty else { return (String(words[1]), nil) }
        guard identity.hasPrefix("a="), let name = ScramMessage.unescaped(identity.dropFirst(2)) else { throw .wrongCredentials(name) }
        return (String(words[1]), name)
    }

    /// What a client says that has a token.
    public static func message(with token: String) -> [UInt8] { Array("n,,\u{1}auth=Bearer \(token)\u{1}\u{1}".utf8) }

    /// What it answers to a refusal.
    public static let acknowledgement: [UInt8] = [1]
}
