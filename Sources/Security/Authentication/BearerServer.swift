public import Environment

/// The server side of OAUTHBEARER authentication (RFC 7628).
public struct BearerServer: Sendable {
    /// The result of one client message.
    public enum Step: Sendable {
        /// The token is rejected. The client receives this error, and acknowledges it before authentication fails.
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

    /// Parses the client's first message: a header such as `n,a=alice,` (the authorization id is optional), then attributes. A byte 1 ends
    /// each part, and one more ends the message.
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

    /// The first message of a client that has a token.
    public static func message(with token: String) -> [UInt8] { Array("n,,\u{1}auth=Bearer \(token)\u{1}\u{1}".utf8) }

    /// The client's reply to a rejection.
    public static let acknowledgement: [UInt8] = [1]
}
