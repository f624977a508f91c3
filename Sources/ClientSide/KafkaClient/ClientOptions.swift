public import TransportSecurity

/// The settings of a client.
public struct ClientOptions: Sendable {
    /// The client id that is sent with each request.
    public var clientID = "martlet"
    /// The software name and version, sent in ApiVersions v3 and later (KIP-511). Servers use them to infer what a client supports.
    public var software = (name: "martlet", version: "1")
    /// How long it may take to establish a connection.
    public var connectTimeout: Duration = .seconds(5)
    /// How long to wait for a response before closing the connection.
    public var requestTimeout: Duration = .seconds(30)
    /// How long a call is retried after retriable errors.
    public var retryTimeout: Duration = .seconds(30)
    /// The delay between retries.
    public var retryBackoff: Duration = .milliseconds(100)
    /// Called with the latest error when a call is still being retried after one second. Called at most once per call.
    public var waits: @Sendable (KafkaClientError) -> Void = { _ in }
    /// The maximum size of a response in bytes. The connection is closed if a node announces a larger one.
    public var answerBytesMax = 256 << 20
    /// The TLS configuration; nil for plaintext.
    public var tls: TLSDialler?
    /// The SASL credentials; nil if the client does not authenticate.
    public var login: ClientLogin?
    /// How long a new connection waits for its first response; nil for `requestTimeout`. A frozen node still accepts connections.
    package var handshakeTimeout: Duration?
    /// Any other broker rejects the connection with `REBOOTSTRAP_REQUIRED`, before authentication (KIP-1242). Older servers do not check.
    package var expectedBroker: (clusterID: String, id: Int32)?
    /// How long to wait for metadata; nil for `requestTimeout`. A value below `retryTimeout` leaves time to try another node.
    package var metadataTimeout: Duration?

    public init() {}
}
