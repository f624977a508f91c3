package import TransportSecurity

/// The brokers and filers of one SeaweedFS cluster, and the credentials for them.
package struct SeaweedServers: Sendable {
    /// The gRPC addresses of brokers (`weed mq.broker`), in order of preference. They name the cluster's other brokers.
    let brokers: [ServerAddress]
    /// The HTTP addresses of filers, in order of preference.
    let filers: [ServerAddress]
    /// Nil for plaintext. It must offer the protocol `h2`.
    package var brokerTLS: ReloadingDialler?
    /// Nil for plain HTTP.
    package var filerTLS: ReloadingDialler?
    /// Reads the key that signs tokens for the filers. Nil: requests carry no token.
    package var signingKey: (@Sendable () throws -> String)?

    /// Neither list may be empty.
    package init(brokers: [ServerAddress], filers: [ServerAddress]) {
        self.brokers = brokers
        self.filers = filers
    }
}
