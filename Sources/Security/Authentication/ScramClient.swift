/// The client side of SCRAM authentication.
public struct ScramClient: Sendable {
    private let mechanism: ScramMechanism
    private let password: String
    private let remembered: SaltedPassword
    private let nonce: String
    /// The first message without its GS2 header (`client-first-message-bare`).
    private let begun: String
    private var serverSignature: [UInt8] = []

    public init(_ mechanism: ScramMechanism, user: String, password: String, remembered: SaltedPassword = SaltedPassword()) {
        self.init(mechanism, user: user, password: password, remembered: remembered, nonce: ScramMessage.nonce())
    }

    init(_ mechanism: ScramMechanism, user: String, password: String, remembered: SaltedPassword = SaltedPassword(), nonce: String) {
        self.mechanism = mechanism
        self.password = password
        self.remembered = remembered
        self.nonce = nonce
        begun = "n=\(ScramMessage.escaped(user)),r=\(nonce)"
    }

    /// The first message.
    public var first: [UInt8] { Array("n,,\(begun)".utf8) }

    /// Computes the reply to the server's first message. Salting the password is slow by design, unless the result is cached.
    /// - Returns: nil if the message is malformed, or demands more than a million iterations.
    public mutating func prove(to message: [UInt8]) -> [UInt8]? {
        guard let text = ScramMessage.text(of: message), let asked = ScramMessage(text[...]), let full = asked["r", at: 0],
            full.hasPrefix(nonce), full.count > nonce.count, let salt = asked["s", at: 1].flatMap(ScramMessage.bytes(base64:)),
            let iterations = asked["i", at: 2].flatMap({ Int32($0) }), (1...1_000_000).contains(iterations)
        else { return nil }
        let salted = remembered.salted(mechanism, password, salt: salt, iterations: iterations)
        let clientKey = mechanism.code(of: "Client Key", key: salted)
        // biws: "n,," in base64.
        let last = "c=biws,r=\(full)"
        let talk = "\(begun),\(text),\(last)"
        let signature = mechanism.code(of: talk, key: mechanism.hash(clientKey))
        serverSignature = mechanism.code(of: talk, key: mechanism.code(of: "Server Key", key: salted))
        return Array("\(last),p=\(ScramMessage.base64(zip(clientKey, signature).map { $0 ^ $1 }))".utf8)
    }

    /// Whether the server's final message proves that the server has the user's credential.
    public func isProven(by message: [UInt8]) -> Bool {
        guard let text = ScramMessage.text(of: message), let value = ScramMessage(text[...])?["v", at: 0],
            let signature = ScramMessage.bytes(base64: value)
        else { return false }
        return !serverSignature.isEmpty && isEqual(signature, serverSignature)
    }
}
