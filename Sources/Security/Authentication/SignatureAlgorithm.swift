import COpenSSL

/// The accepted signature algorithms, by their JWT names (RFC 7518, RFC 8037). `none` and the symmetric algorithms such as `HS256` are
/// omitted on purpose: with those, anybody who can read the published keys could sign a token.
enum SignatureAlgorithm: String {
    case rs256 = "RS256"
    case rs384 = "RS384"
    case rs512 = "RS512"
    case ps256 = "PS256"
    case ps384 = "PS384"
    case ps512 = "PS512"
    case es256 = "ES256"
    case es384 = "ES384"
    case es512 = "ES512"
    case edDSA = "EdDSA"
    /// The same under its newer name (RFC 9864).
    case ed25519 = "Ed25519"

    /// The type of key that an algorithm needs.
    enum KeyKind: Hashable {
        case rsa
        case curve(EllipticCurve)
        case ed25519
    }

    var keyKind: KeyKind {
        switch self {
        case .rs256, .rs384, .rs512, .ps256, .ps384, .ps512: .rsa
        case .es256: .curve(.p256)
        case .es384: .curve(.p384)
        case .es512: .curve(.p521)
        case .edDSA, .ed25519: .ed25519
        }
    }

    var isPadded: Bool { self == .ps256 || self == .ps384 || self == .ps512 }

    /// nil: the algorithm signs the message itself, not a digest.
    var digest: OpaquePointer? {
        switch self {
        case .rs256, .ps256, .es256: EVP_sha256()
        case .rs384, .ps384, .es384: EVP_sha384()
        case .rs512, .ps512, .es512: EVP_sha512()
        case .edDSA, .ed25519: nil
        }
    }
}

enum EllipticCurve: String {
    case p256 = "P-256"
    case p384 = "P-384"
    case p521 = "P-521"

    /// Bytes of a coordinate, and of each half of a signature.
    var bytes: Int {
        switch self {
        case .p256: 32
        case .p384: 48
        case .p521: 66
        }
    }
}
