package import Authentication
import ClusterMetadata
package import Environment
import KafkaProtocol

/// This node's settings for delegation tokens.
package struct TokenRules: Sendable {
    package let secret: TokenSecret
    /// The maximum lifetime of a token in milliseconds, including renewals.
    package let lifetimeMax: Int64
    /// Milliseconds until a token expires unless it is renewed.
    let expiry: Int64

    ///
    /// - Returns: nil if no secret is configured, which disables delegation tokens.
    init?(_ settings: [String: String]) {
        let key = BrokerConfigs.delegationTokenSecretKey.value(in: settings)
        guard !key.isEmpty else { return nil }
        secret = TokenSecret(key)
        lifetimeMax = BrokerConfigs.delegationTokenMaxLifetimeMilliseconds.value(in: settings)
        expiry = BrokerConfigs.delegationTokenExpiryTimeMilliseconds.value(in: settings)
    }

    /// The expiry time for a requested period, which is capped at ``expiry``. A period of 0 or less requests the cap.
    package func end(at now: WallTime, after wanted: Int64) -> WallTime { now.later(by: wanted > 0 ? min(wanted, expiry) : expiry) }
}

extension WallTime {
    /// Saturates, because a client may request a period that overflows.
    package func later(by milliseconds: Int64) -> WallTime {
        let (sum, overflow) = self.milliseconds.addingReportingOverflow(milliseconds)
        return WallTime(milliseconds: overflow ? .max : sum)
    }
}

extension Request {
    /// Whether the client has authenticated with a delegation token.
    package var isAuthenticatedByToken: Bool { connection.authentication.login?.token != nil }
}
