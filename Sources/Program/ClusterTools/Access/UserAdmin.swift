package import Authentication
package import KafkaClient
import KafkaProtocol

/// What `martlet users` and the console do with SCRAM users.
package enum UserAdmin {
    /// The mechanisms for which a password is set by default.
    package static let mechanisms: [ScramMechanism] = [.sha512, .sha256]
    package static let iterations: Int32 = 4096

    /// - Returns: nil if there is no such user.
    package static func user(_ name: String, _ client: KafkaClient) async throws(KafkaClientError) -> KnownUser? {
        try await client.users().first { $0.name.hasSameBytes(as: name) }
    }

    /// Deletes the user's credentials for all mechanisms.
    /// - Returns: false if there is no such user.
    package static func delete(_ name: String, _ client: KafkaClient) async throws(KafkaClientError) -> Bool {
        guard let user = try await user(name, client) else { return false }
        for (mechanism, _) in user.mechanisms { try await client.deletePassword(of: name, mechanism) }
        return true
    }
}
