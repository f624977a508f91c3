public import Authentication
import ClusterMetadata

/// The SASL settings of a listener.
public struct LoginRules: Sendable {
    /// In the order in which SaslHandshake lists them.
    public var mechanisms: [LoginMechanism]
    /// The users of PLAIN. SCRAM users are stored in the cluster's metadata.
    public var passwords = PlainPasswords()
    /// Validates OAUTHBEARER tokens; nil if that mechanism is not enabled.
    public var tokens: ProviderTokens?
    /// The session lifetime (Kafka: `connections.max.reauth.ms`); nil if it is unlimited.
    public var sessionMax: Duration?
    /// Delays the response to a failed authentication, to slow down guessing (Kafka: `connection.failed.authentication.delay.ms`).
    public var refusalDelay = BrokerConfigs.connectionFailedAuthenticationDelay.defaultValue
    /// The size limit for a frame before authentication (Kafka: `sasl.server.max.receive.size`).
    public var frameBytesMax = BrokerConfigs.saslServerMaxReceiveSize.defaultValue

    public init(_ mechanisms: [LoginMechanism]) { self.mechanisms = mechanisms }
}
