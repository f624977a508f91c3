import ClusterMetadata
package import Environment
package import Authorization
package import Gateway
package import TransportSecurity

/// A client listener: its bind address, its advertised address and its security protocol.
package struct ListenerOptions {
    package enum Security: Hashable {
        case plaintext
        case tls(TLSOptions)
    }

    /// The listener of a node whose settings name none.
    static var standard: ListenerOptions {
        ListenerOptions(name: NodeDefaults.listenerName, address: HostPort(host: NodeDefaults.host, port: NodeDefaults.clientPort))
    }

    /// In upper case, and unique within a node. A client is given the addresses of other nodes' listeners of the same name.
    package var name: String
    package var address: HostPort
    /// May be nil, or have port 0. ``advertisedAddress(hostName:)`` fills in what is missing.
    var advertised: HostPort?
    package var security = Security.plaintext
    /// The SASL configuration; nil if the listener does not use SASL.
    package var login: SaslSettings?
    /// The source of the keys that verify OAUTHBEARER tokens; nil if that mechanism is not enabled.
    package var tokenKeys: TokenKeyOptions?
    /// The addresses that may send a PROXY protocol header; nil if the listener expects none.
    package var trustedProxies: [HostRange]?
    /// Nil if only the node's `max.connections` applies.
    package var connectionsMax: Int?

    /// The address to advertise to clients. If none is configured, this is the bind address. The host name replaces a wildcard address.
    ///
    /// - Returns: the address, and a warning if it was guessed.
    package func advertisedAddress(hostName: @autoclosure () -> String) -> (address: HostPort, warning: String?) {
        var wanted = advertised ?? address
        if wanted.port == 0 { wanted.port = address.port }
        guard wanted.isOnAllAddresses else { return (wanted, nil) }
        let guess = HostPort(host: hostName(), port: wanted.port)
        return (guess, "advertising \(guess) to clients: if they cannot reach this machine by that name, set --advertised")
    }
}

/// A listener's TLS configuration.
package struct TLSOptions: Hashable {
    /// Which name in a client's certificate identifies the client. `ssl.principal.mapping.rules` is then applied to it.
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
    /// Whether client certificates are required only by the setting for all listeners.
    var inheritsClientAuth = false
}

extension ListenerOptions {
    /// Kafka applies `ssl.client.auth` to a SASL_SSL listener only with that listener's prefix (KIP-684). Martlet's releases apply it
    /// without the prefix too, and an upgrade must not drop that protection, so the operator has to choose.
    package var clientAuthProblem: NodeProblem? {
        guard case .tls(let tls) = security, tls.inheritsClientAuth, login != nil else { return nil }
        let key = ListenerSettings.key(BrokerConfigs.sslClientAuth.name, of: name)
        return NodeProblem(
            .securityDiffers,
            "unlike in Kafka, ssl.client.auth=required makes the SASL listener \(name) reject clients without a certificate",
            remedy: "set \(key) to none for Kafka's behavior, or to required to keep this one"
        )
    }
}
