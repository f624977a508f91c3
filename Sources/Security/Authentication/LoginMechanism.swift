/// A SASL mechanism.
public enum LoginMechanism: Hashable, Sendable {
    /// The client sends its password, so the connection should be encrypted.
    case plain
    case scram(ScramMechanism)
    /// The client sends a token that an identity provider has signed.
    case oauthBearer

    public init?(name: String) {
        guard let mechanism = Self.all.first(where: { $0.name == name }) else { return nil }
        self = mechanism
    }

    public var name: String {
        switch self {
        case .plain: "PLAIN"
        case .scram(let mechanism): mechanism.name
        case .oauthBearer: "OAUTHBEARER"
        }
    }

    public static let all: [LoginMechanism] = [.scram(.sha512), .scram(.sha256), .oauthBearer, .plain]
}
