package import Gateway
package import TransportSecurity

/// A listener: an address where clients connect, where they are told to connect, and what is spoken there.
package struct ListenerOptions {
    package enum Security: Hashable {
        case plaintext
        case tls(TLSOptions)
    }

    /// In upper case; unique in a node. Other nodes' addresses are told by the listener of the same name.
    package var name: String
    package var address: HostPort
    /// Nil, or with port 0: see ``advertisedAddress(hostName:)``.
    var advertised: HostPort?
    package var security = Security.plaintext
    /// How clients log in; nil: they do not.
    package var login: LoginRules?
    /// Where the keys come from by which tokens of OAUTHBEARER are checked; nil: it is not among the mechanisms.
    package var tokenKeys: TokenKeyOptions?

    /// Where clients are told to connect: as given; else the listener's own address; else, if it listens on all, the machine's name.
    ///
    /// - Returns: the address, and a warning if it was guessed.
    package func advertisedAddress(hostName: @autoclosure () -> String) -> (address: HostPort, warning: String?) {
        if let advertised {
            return (HostPort(host: advertised.host, port: advertised.port == 0 ? address.port : advertised.port), nil)
        }
        guard address.isOnAllAddresses else { return (address, nil) }
        let guess = HostPort(host: hostName(), port: address.port)
        return (guess, "advertising \(guess) to clients: if they cannot reach this machine by that name, set --advertised")
    }
}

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
