import Authentication
import ClusterMetadata
import Foundation
import KafkaClient
import KafkaProtocol
import TextCoding

/// How long the credentials of a console session stay valid. The session's connections are authenticated only when they open, and would
/// otherwise outlive a deleted user.
enum LoginValidity: Sendable {
    /// PLAIN passwords change only with a restart, which ends all sessions.
    case untilRestart
    /// Until the user's password is changed or deleted.
    case whileStored(user: String, ScramMechanism, ScramCredential?)
    /// Until an OAuth token expires.
    case until(Date)

    /// Call it before the login is verified, so that a password that changes meanwhile ends the session.
    init(_ login: ClientLogin?, _ image: MetadataImage) {
        guard let login else {
            self = .untilRestart
            return
        }
        switch login.mechanism {
        case .plain: self = .untilRestart
        case .scram(let mechanism): self = .whileStored(user: login.user, mechanism, image.users[login.user]?[mechanism])
        case .oauthBearer: self = .until(Self.expiry(of: login.password))
        }
    }

    func holds(_ image: @autoclosure () -> MetadataImage) -> Bool {
        switch self {
        case .untilRestart: true
        case .whileStored(let user, let mechanism, let credential): image().users[user]?[mechanism] == credential
        case .until(let expiry): Date() < expiry
        }
    }

    /// The `exp` claim of a JSON Web Token. The listener verifies the signature, and rejects a token that has no such claim.
    private static func expiry(of token: String) -> Date {
        struct Claims: Decodable { var exp: Double }
        let parts = token.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let json = Base64URL.decode(parts[1]) else { return .distantPast }
        do {
            return Date(timeIntervalSince1970: try JSONDecoder().decode(Claims.self, from: Data(json)).exp)
        } catch {
            return .distantPast
        }
    }
}
