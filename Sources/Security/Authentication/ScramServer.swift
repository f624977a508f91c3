/// The server side of SCRAM authentication.
public struct ScramServer: Sendable {
    /// The result of one client message.
    public enum Step: Sendable {
        /// A challenge, to which the client must reply.
        case answer([UInt8])
        /// The client has proved that it knows the user's password. The bytes are the server's proof.
        case loggedIn(user: String, [UInt8])
    }

    /// The values that the client may repeat in its final message.
    private struct Echoes {
        var headers: [String]
        var nonces: [String]
    }

    private enum State {
        case begun
        case asked(user: String, ScramCredential, Echoes, messages: String)
        case ended
    }

    public let mechanism: ScramMechanism
    private var state = State.begun

    public init(_ mechanism: ScramMechanism) { self.mechanism = mechanism }

    /// Processes a message from the client.
    /// - Parameters:
    ///   - credential: looks up a user's credential.
    ///   - token: looks up a delegation token's credential, for a client that sends `tokenauth=true` (KIP-48).
    public mutating func take(
        _ message: [UInt8], credential: (String) -> ScramCredential?, token: (String) -> ScramCredential?
    ) throws(LoginRefusal) -> Step {
        try take(message, nonce: ScramMessage.nonce(), credential: credential, token: token)
    }

    mutating func take(
        _ message: [UInt8], nonce: @autoclosure () -> String, credential: (String) -> ScramCredential?,
        token: (String) -> ScramCredential? = { _ in nil }
    ) throws(LoginRefusal) -> Step {
        let state = state
        self.state = .ended
        guard let text = ScramMessage.text(of: message) else { throw refusal }
        switch state {
        case .begun: return .answer(try begin(text, nonce(), credential, token))
        case .asked(let user, let credential, let echoes, let messages):
            return .loggedIn(user: user, try end(text, credential, echoes, messages))
        case .ended: throw refusal
        }
    }

    private var refusal: LoginRefusal { .wrongCredentials(mechanism.name) }

    private mutating func begin(
        _ text: String, _ serverNonce: String, _ credential: (String) -> ScramCredential?, _ token: (String) -> ScramCredential?
    ) throws(LoginRefusal) -> [UInt8] {
        // No mechanism with channel binding is offered. `n`: the client does not support it. `y`: it does, and has seen that this server
        // does not (RFC 5802, section 6).
        let parts = ScramMessage.parts(of: text[...], splitsMax: 2)
        guard parts.count == 3, parts[0] == "n" || parts[0] == "y", let first = ScramMessage(parts[2]), let name = first["n", at: 0],
            let user = ScramMessage.unescaped(name), let clientNonce = first["r", at: 1]
        else { throw refusal }
        if !parts[1].isEmpty {
            guard parts[1].hasPrefix("a="), let other = ScramMessage.unescaped(parts[1].dropFirst(2)) else { throw refusal }
            guard other.isSameText(as: user) else { throw .anotherIdentity }
        }
        let hasToken = first.extensions(behind: 2).contains { $0.name == "tokenauth" && $0.value.lowercased() == "true" }
        guard let credential = hasToken ? token(user) : credential(user) else { throw refusal }
        let nonce = "\(clientNonce)\(serverNonce)"
        let response = "r=\(nonce),s=\(ScramMessage.base64(credential.salt)),i=\(credential.iterations)"
        // librdkafka before 2.6.1, and therefore kcat in most distributions, sends its own nonce again before the combined nonce. Kafka 4
        // rejects that. Accepting it is safe: the combined nonce is still there, and it is what prevents a replay.
        let nonces = [nonce, "\(clientNonce)\(nonce)"]
        // Kafka does not check `c=`, so clients may omit the authorization id there. It can only be the user's own name.
        let headers = ["\(parts[0]),\(parts[1]),", "\(parts[0]),,"]
        state = .asked(user: user, credential, Echoes(headers: headers, nonces: nonces), messages: "\(parts[2]),\(response)")
        return Array(response.utf8)
    }

    private func end(
        _ text: String, _ credential: ScramCredential, _ echoes: Echoes, _ messages: String
    ) throws(LoginRefusal) -> [UInt8] {
        guard let last = ScramMessage(text[...]), let header = last["c", at: 0].flatMap(ScramMessage.bytes(base64:)),
            echoes.headers.contains(where: { $0.utf8.elementsEqual(header) }),
            let echoed = last["r", at: 1], echoes.nonces.contains(where: { $0.utf8.elementsEqual(echoed.utf8) }),
            let encoded = last.last("p"), let proof = ScramMessage.bytes(base64: encoded)
        else { throw refusal }
        // The signature covers all messages of the exchange, except the proof itself.
        let talk = "\(messages),\(text.dropLast(encoded.count + 3))"
        let signature = mechanism.code(of: talk, key: credential.storedKey)
        guard proof.count == signature.count,
            isEqual(mechanism.hash(zip(proof, signature).map { $0 ^ $1 }), credential.storedKey)
        else { throw refusal }
        return Array("v=\(ScramMessage.base64(mechanism.code(of: talk, key: credential.serverKey)))".utf8)
    }
}
