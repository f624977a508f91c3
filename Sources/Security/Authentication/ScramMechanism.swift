import COpenSSL

/// A SCRAM mechanism: client and server prove that they know a password without sending it (RFC 5802, RFC 7677).
public enum ScramMechanism: UInt8, CaseIterable, Sendable {
    // The raw values are those of Kafka's requests, and are also stored.
    case sha256 = 1
    case sha512 = 2

    public var name: String {
        switch self {
        case .sha256: "SCRAM-SHA-256"
        case .sha512: "SCRAM-SHA-512"
        }
    }

    public init?(name: String) {
        guard let mechanism = Self.allCases.first(where: { $0.name == name }) else { return nil }
        self = mechanism
    }

    /// Bytes of a hash.
    public var hashBytes: Int { self == .sha256 ? 32 : 64 }

    private var digest: OpaquePointer { self == .sha256 ? EVP_sha256() : EVP_sha512() }

    func hash(_ bytes: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: hashBytes) { hash, count in
            precondition(EVP_Digest(bytes, bytes.count, hash.baseAddress, nil, digest, nil) == 1, "computing a hash must not fail")
            count = hashBytes
        }
    }

    /// The HMAC of some bytes.
    package func code(of bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: hashBytes) { code, count in
            let made = HMAC(digest, key, Int32(key.count), bytes, bytes.count, code.baseAddress, nil)
            precondition(made != nil, "computing an HMAC must not fail")
            count = hashBytes
        }
    }

    func code(of text: String, key: [UInt8]) -> [UInt8] { code(of: Array(text.utf8), key: key) }

    /// Derives the salted password with PBKDF2, which is slow so that guessing is slow.
    /// - Parameter iterations: at least 1.
    public func salted(_ password: String, salt: [UInt8], iterations: Int32) -> [UInt8] {
        let password = Array(password.utf8CString)
        return [UInt8](unsafeUninitializedCapacity: hashBytes) { salted, count in
            let isMade = PKCS5_PBKDF2_HMAC(
                password, Int32(password.count - 1), salt, Int32(salt.count), iterations, digest, Int32(hashBytes), salted.baseAddress)
            precondition(isMade == 1, "salting a password must not fail")
            count = hashBytes
        }
    }
}

/// The stored form of a user's password. It is enough to verify a client, but not to authenticate as one.
public struct ScramCredential: Hashable, Sendable {
    public var salt: [UInt8]
    public var iterations: Int32
    public var storedKey: [UInt8]
    public var serverKey: [UInt8]

    public init(salt: [UInt8], iterations: Int32, storedKey: [UInt8], serverKey: [UInt8]) {
        self.salt = salt
        self.iterations = iterations
        self.storedKey = storedKey
        self.serverKey = serverKey
    }

    /// - Parameter saltedPassword: see ``ScramMechanism/salted(_:salt:iterations:)``.
    public init(_ mechanism: ScramMechanism, saltedPassword: [UInt8], salt: [UInt8], iterations: Int32) {
        self.init(
            salt: salt, iterations: iterations, storedKey: mechanism.hash(mechanism.code(of: "Client Key", key: saltedPassword)),
            serverKey: mechanism.code(of: "Server Key", key: saltedPassword))
    }

    /// Whether this is the credential of a password. It is as slow as salting the password.
    package func matches(_ password: String, _ mechanism: ScramMechanism) -> Bool {
        let salted = mechanism.salted(password, salt: salt, iterations: iterations)
        return isEqual(ScramCredential(mechanism, saltedPassword: salted, salt: salt, iterations: iterations).storedKey, storedKey)
    }

    /// A fake credential for a user that does not exist. No password matches it, and the exchange fails at the same step as for a real
    /// user, so a client cannot find out which users exist.
    /// - Parameter secret: the same on all nodes and at all times, and unknown to clients.
    public static func ofNobody(_ user: String, _ mechanism: ScramMechanism, secret: String) -> ScramCredential {
        let salt = ScramMechanism.sha512.code(of: "\(mechanism.name) \(user)", key: Array(secret.utf8)).prefix(24)
        let unknown = mechanism.hash(Array(ScramMessage.nonce().utf8))
        return ScramCredential(salt: Array(salt), iterations: iterationsAllowed.lowerBound, storedKey: unknown, serverKey: unknown)
    }

    /// Kafka's range. Fewer iterations make guessing too easy, and more cost clients too much time.
    public static let iterationsAllowed: ClosedRange<Int32> = 4096...16384
}

extension ScramCredential: CustomStringConvertible, CustomReflectable {
    /// Omits the keys, which must not appear in a log.
    public var description: String { "\(iterations) iterations" }
    public var customMirror: Mirror { Mirror(self, children: ["iterations": iterations]) }
}

/// Compares two secrets in constant time.
func isEqual(_ a: [UInt8], _ b: [UInt8]) -> Bool { a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0 }
