import COpenSSL

/// A mechanism by which client and server show each other that they know a password, without telling it (RFC 5802, RFC 7677).
public enum ScramMechanism: UInt8, CaseIterable, Sendable {
    // The numbers are those of Kafka's requests, and of what is stored.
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

    /// The authentication code (HMAC) of some bytes.
    func code(of bytes: [UInt8], key: [UInt8]) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: hashBytes) { code, count in
            let made = HMAC(digest, key, Int32(key.count), bytes, bytes.count, code.baseAddress, nil)
            precondition(made != nil, "computing an HMAC must not fail")
            count = hashBytes
        }
    }

    func code(of text: String, key: [UInt8]) -> [UInt8] { code(of: Array(text.utf8), key: key) }

    /// What stands for a password: made slowly, so that guessing is slow.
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

/// What is stored of a user's password: enough to check who logs in, and not to log in with.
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

    /// For a user who does not exist: nobody can prove to know it, and who tries to finds out no earlier than with that of somebody who does.
    /// - Parameter secret: the same on all nodes and at all times, and unknown to clients.
    public static func ofNobody(_ user: String, _ mechanism: ScramMechanism, secret: String) -> ScramCredential {
        let salt = ScramMechanism.sha512.code(of: "\(mechanism.name) \(user)", key: Array(secret.utf8)).prefix(24)
        let unknown = mechanism.hash(Array(ScramMessage.nonce().utf8))
        return ScramCredential(salt: Array(salt), iterations: iterationsAllowed.lowerBound, storedKey: unknown, serverKey: unknown)
    }

    /// With fewer a password is guessed too easily; more would keep clients busy. As in Kafka.
    public static let iterationsAllowed: ClosedRange<Int32> = 4096...16384
}

extension ScramCredential: CustomStringConvertible, CustomReflectable {
    /// Nothing of the keys: they must not stand in a log.
    public var description: String { "\(iterations) iterations" }
    public var customMirror: Mirror { Mirror(self, children: ["iterations": iterations]) }
}

/// Whether two secrets are equal, in a time that says nothing of where they differ.
func isEqual(_ a: [UInt8], _ b: [UInt8]) -> Bool { a.count == b.count && CRYPTO_memcmp(a, b, a.count) == 0 }
