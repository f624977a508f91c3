public import Authentication
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A user with SCRAM credentials.
public struct KnownUser: Sendable {
    public var name: String
    /// The user's mechanisms, each with its iteration count.
    public var mechanisms: [(mechanism: ScramMechanism, iterations: Int32)]
}

extension KafkaClient {
    /// The users that have SCRAM credentials.
    public func users() async throws(KafkaClientError) -> [KnownUser] {
        let response = try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(DescribeUserScramCredentialsRequest.with { $0.users = nil }, to: .any)
            try Self.check(response.errorCode, "users", response.errorMessage)
            return response
        }
        return response.results.map { result in
            KnownUser(
                name: result.user,
                mechanisms: result.credentialInfos.compactMap { info in
                    UInt8(exactly: info.mechanism).flatMap(ScramMechanism.init(rawValue:)).map { ($0, info.iterations) }
                })
        }
    }

    /// Sets a user's password for the given mechanisms. The client salts and hashes it, so the cluster never sees the password.
    public func setPassword(_ password: String, of user: String, _ mechanisms: [ScramMechanism], iterations: Int32)
        async throws(KafkaClientError)
    {
        for mechanism in mechanisms {
            let salt = (0..<24).map { _ in UInt8.random(in: 0...255) }
            let salted = mechanism.salted(password, salt: salt, iterations: max(1, iterations))
            try await alterUser(
                user,
                .with {
                    $0.upsertions = [
                        .with {
                            $0.name = user
                            $0.mechanism = Int8(mechanism.rawValue)
                            $0.iterations = iterations
                            $0.salt = ByteBuffer(bytes: salt)
                            $0.saltedPassword = ByteBuffer(bytes: salted)
                        }
                    ]
                })
        }
    }

    /// Deletes a user's credential for one mechanism. Existing connections stay open.
    public func deletePassword(of user: String, _ mechanism: ScramMechanism) async throws(KafkaClientError) {
        try await alterUser(
            user,
            .with {
                $0.deletions = [
                    .with {
                        $0.name = user
                        $0.mechanism = Int8(mechanism.rawValue)
                    }
                ]
            })
    }

    private func alterUser(_ user: String, _ request: AlterUserScramCredentialsRequest) async throws(KafkaClientError) {
        try await retryingAdmin { () async throws(KafkaClientError) in
            for result in try await self.send(request, to: .controller).results {
                try Self.check(result.errorCode, "user \(result.user)", result.errorMessage)
            }
        }
    }
}
