package import Authentication
import ClusterMetadata

/// The SASL settings of a listener.
package struct SaslSettings: Sendable {
    /// In the order in which SaslHandshake lists them.
    package var mechanisms: [LoginMechanism]
    /// The users of PLAIN. SCRAM users are stored in the cluster's metadata.
    package var passwords = PlainPasswords()
    /// Validates OAUTHBEARER tokens; nil if that mechanism is not enabled.
    package var tokens: ProviderTokens?
    /// The session lifetime (Kafka: `connections.max.reauth.ms`); nil if it is unlimited.
    package var sessionMax: Duration?
    /// Delays the response to a failed authentication, to slow down guessing (Kafka: `connection.failed.authentication.delay.ms`).
    package var refusalDelay = BrokerConfigs.connectionFailedAuthenticationDelay.defaultValue
    /// The size limit for a frame before authentication (Kafka: `sasl.server.max.receive.size`).
    package var frameBytesMax = BrokerConfigs.saslServerMaxReceiveSize.defaultValue

    package init(_ mechanisms: [LoginMechanism]) { self.mechanisms = mechanisms }
}
