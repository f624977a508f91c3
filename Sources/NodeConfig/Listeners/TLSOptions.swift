import Gateway
package import TransportSecurity

/// How a listener speaks TLS.
package struct TLSOptions: Hashable {
    /// Which name in a client's certificate stands for the client, before `ssl.principal.mapping.rules`.
    package enum ClientName: String, CaseIterable {
        /// `CN=alice,OU=users,C=US`, as in Kafka.
        case subject
        /// The first subject alternative name of that kind.
        case host, email, uri
    }

    package var files: TLSFiles
    package var policy = TLSPolicy()
    package var clientName = ClientName.subject
    package var clientRules = "DEFAULT"
}
