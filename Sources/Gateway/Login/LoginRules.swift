public import Authentication
import ClusterMetadata

/// How clients of a listener say who they are (SASL).
public struct LoginRules: Sendable {
    /// In the order in which clients are told of them.
    public var mechanisms: [LoginMechanism]
    /// The users of PLAIN. Those of SCRAM stand in the cluster's metadata.
    public var passwords = PlainPasswords()
    /// Which tokens of OAUTHBEARER are good; nil: it is not among the mechanisms.
    public var tokens: ProviderTokens?
    /// How long a login holds (Kafka: `connections.max.reauth.ms`); nil: as long as the connection.
    public var sessionMax: Duration?
    /// What a client waits for the answer to a failed login, so that guessing is slow (Kafka: `connection.failed.authentication.delay.ms`).
    public var refusalDelay = BrokerConfigs.connectionFailedAuthenticationDelay.defaultValue
    /// Bytes of a frame before the login (Kafka: `sasl.server.max.receive.size`).
    public var frameBytesMax = BrokerConfigs.saslServerMaxReceiveSize.defaultValue

    public init(_ mechanisms: [LoginMechanism]) { self.mechanisms = mechanisms }
}
