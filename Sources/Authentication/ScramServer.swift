/// The server's side of a login by SCRAM.
public struct ScramServer: Sendable {
    /// What comes next.
    public enum Step: Sendable {
        /// The client is to answer this.
        case answer([UInt8])
        /// It has shown that it knows the user's password; this shows it the same of the server.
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

    /// Takes a message of the client.
    /// - Parameters:
    ///   - credential: what is stored of a user.
    ///   - token: what is stored of a delegation token, for a client that says that it has one (KIP-48).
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
        // No mechanism with channel binding is offered. `n`: the client does not support it. `y`: it does, and has seen that this server does not
        // (RFC 5802, section 6).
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
        let answer = "r=\(nonce),s=\(ScramMessage.base64(credential.salt)),i=\(credential.iterations)"
        // librdkafka before 2.6.1, and so the kcat of most distributions, puts its own part before the whole. Kafka 4 no longer logs those in, but
        // the whole is there, and so is all that keeps a login from being used again.
        let nonces = [nonce, "\(clientNonce)\(nonce)"]
        // Kafka does not check `c=`, so clients may omit the authorization id there. It can only be the user's own name.
        let headers = ["\(parts[0]),\(parts[1]),", "\(parts[0]),,"]
        state = .asked(user: user, credential, Echoes(headers: headers, nonces: nonces), messages: "\(parts[2]),\(answer)")
        return Array(answer.utf8)
    }

    private func end(
        _ text: String, _ credential: ScramCredential, _ echoes: Echoes, _ messages: String
    ) throws(LoginRefusal) -> [UInt8] {
        guard let last = ScramMessage(text[...]), let header = last["c", at: 0].flatMap(ScramMessage.bytes(base64:)),
            echoes.headers.contains(where: { $0.utf8.elementsEqual(header) }),
            let echoed = last["r", at: 1], echoes.nonces.contains(where: { $0.utf8.elementsEqual(echoed.utf8) }),
            let encoded = last.last("p"), let proof = ScramMessage.bytes(base64: encoded)
        else { throw refusal }
        // What is signed is the whole talk, but for the proof itself.
        let talk = "\(messages),\(text.dropLast(encoded.count + 3))"
        let signature = mechanism.code(of: talk, key: credential.storedKey)
        guard proof.count == signature.count,
            isEqual(mechanism.hash(zip(proof, signature).map { $0 ^ $1 }), credential.storedKey)
        else { throw refusal }
        return Array("v=\(ScramMessage.base64(mechanism.code(of: talk, key: credential.serverKey)))".utf8)
    }
}
