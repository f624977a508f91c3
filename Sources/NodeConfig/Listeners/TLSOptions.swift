import Gateway
import TransportSecurity

/// How a listener speaks TLS.
struct TLSOptions: Hashable {
    /// Which name in a client's certificate stands for the client, before `ssl.principal.mapping.rules`.
    enum ClientName: String, CaseIterable {
        /// `CN=alice,OU=users,C=US`, as in Kafka.
        case subject
        /// The first subject alternative name of that kind.
        case host, email, uri
    }

    var files: TLSFiles
    var policy = TLSPolicy()
    var clientName = ClientName.subject
    var clientRules = "DEFAULT"
}
