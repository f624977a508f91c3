package import Authentication
import ClusterMetadata
package import Environment
import KafkaProtocol

/// How this node makes delegation tokens.
package struct TokenRules: Sendable {
    package let secret: TokenSecret
    /// Milliseconds that a token may last, however often it is prolonged.
    package let lifetimeMax: Int64
    /// Milliseconds until it ends if nobody prolongs it.
    let expiry: Int64

    /// - Returns: nil if there are none without a secret.
    init?(_ settings: [String: String]) {
        let key = BrokerConfigs.delegationTokenSecretKey.value(in: settings)
        guard !key.isEmpty else { return nil }
        secret = TokenSecret(key)
        lifetimeMax = BrokerConfigs.delegationTokenMaxLifetimeMilliseconds.value(in: settings)
        expiry = BrokerConfigs.delegationTokenExpiryTimeMilliseconds.value(in: settings)
    }

    /// When a token ends that is to last for so long; nothing and less mean as long as may be.
    package func end(at now: WallTime, after wanted: Int64) -> WallTime { now.later(by: wanted > 0 ? min(wanted, expiry) : expiry) }
}

extension WallTime {
    /// What clients ask for may be more than there is time.
    package func later(by milliseconds: Int64) -> WallTime {
        let (sum, overflow) = self.milliseconds.addingReportingOverflow(milliseconds)
        return WallTime(milliseconds: overflow ? .max : sum)
    }
}

extension Request {
    /// Whether the client has authenticated with a delegation token.
    package var isAuthenticatedByToken: Bool { connection.authentication.login?.token != nil }
}
