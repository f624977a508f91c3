import ClusterMetadata
import Environment

/// The admin port's address, and who may access more than its health endpoints.
package struct AdminOptions {
    package var listen = HostPort(host: NodeDefaults.host, port: NodeDefaults.adminPort)
    /// Nil: HTTP without TLS.
    package var tls: TLSOptions?
    package var token: String?
    /// The file that the token was read from. Its content may change at run time.
    package var tokenFile: String?
    /// `admin.security=open`
    package var isOpen = false
    /// `admin.security=open-metrics` or `open-console`
    package var metricsAreOpen = false
    /// `admin.security=open-console`
    package var consoleIsOpen = false
    /// Whether a client certificate opens the pages. On a protected node that needs the port's own `ssl.client.auth`, because a user
    /// whom the ACLs deny has a certificate too.
    package var certificatesOpenPages = false
    /// Whether the node must generate a token, because its users could otherwise get around the clients' protection.
    package var generatesToken = false

    package var asksForCertificates: Bool { tls.map { $0.policy.peerCertificate != .none } ?? false }
}

extension ListenerSettings {
    /// - Parameter isProtected: whether the node authenticates or authorizes its clients.
    func admin(isProtected: Bool) throws(ConfigurationError) -> AdminOptions {
        var options = try configuredAdmin()
        let isRestricted = isProtected && !options.isOpen
        let hasOwnClientAuth = settings[Self.key(BrokerConfigs.sslClientAuth.name, of: "ADMIN")] != nil
        options.certificatesOpenPages = options.asksForCertificates && (hasOwnClientAuth || !isRestricted)
        options.generatesToken = isRestricted && options.token == nil && !options.certificatesOpenPages
        return options
    }

    /// The admin port reveals who consumes what, and from where. If other machines can reach it, it therefore requires a token or a client
    /// certificate, unless `admin.security` is `open`.
    private func configuredAdmin() throws(ConfigurationError) -> AdminOptions {
        var options = AdminOptions()
        options.token = try adminToken()
        options.tokenFile = settings[OwnKey.adminTokenFile.rawValue]?.value
        let security = settings[OwnKey.adminSecurity.rawValue]
        options.isOpen = security?.value.lowercased() == "open"
        options.consoleIsOpen = security?.value.lowercased() == "open-console"
        options.metricsAreOpen = security?.value.lowercased() == "open-metrics" || options.consoleIsOpen
        if let security, !options.isOpen, !options.metricsAreOpen {
            throw ConfigurationError(security, allowed: OwnKey.adminSecurity.allowed)
        }
        guard let setting = settings[OwnKey.adminListen.rawValue] else { return options }
        let found = try ListenAddress.list(setting, portNeeded: true)
        guard found.count == 1, ["PLAINTEXT", "SSL"].contains(found[0].name ?? "PLAINTEXT") else {
            throw ConfigurationError(setting, allowed: "one address, HOST:PORT, or SSL://HOST:PORT for TLS")
        }
        options.listen = found[0].address
        if found[0].name == "SSL" { options.tls = try self.options(of: "ADMIN", setting) }
        guard options.listen.host.isLoopbackHost || options.token != nil || options.asksForCertificates || options.isOpen else {
            throw ConfigurationError(
                setting,
                "\(setting.key)=\(setting.value) exposes metrics, groups, connections and records to other machines: set admin.token (or admin.token-file) to a secret that "
                    + "requests must present, or require client certificates (SSL://HOST:PORT and listener.name.admin.ssl.client.auth), or set admin.security=open"
            )
        }
        return options
    }

    private func adminToken() throws(ConfigurationError) -> String? {
        let inline = settings[OwnKey.adminToken.rawValue]
        let file = settings[OwnKey.adminTokenFile.rawValue]
        if let file, inline != nil {
            throw ConfigurationError(file, "admin.token and admin.token-file are alternatives: set only one of them")
        }
        guard let setting = inline ?? file else { return nil }
        do throws(AdminToken.Problem) {
            return inline != nil ? try AdminToken.checked(setting.value) : try AdminToken.read(setting.value)
        } catch {
            throw ConfigurationError(setting, "\(setting.key): \(error)")
        }
    }
}

extension String {
    /// Whether only programs on the same machine can reach this host.
    package var isLoopbackHost: Bool { self == "localhost" || self == "::1" || hasPrefix("127.") }
}
