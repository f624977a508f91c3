import ClusterMetadata
package import TransportSecurity

/// How the web console reaches the cluster. It is a client like any other, and has no identity of its own.
package struct ConsoleOptions {
    /// Nil if every listener would give users of the admin port more access than they have as clients.
    package var listener: ListenerOptions?
    /// A file with the CAs that the console trusts on that listener; nil for the system's trusted CAs.
    package var authorities: String?
    /// The password of that file, if it is a PKCS#12 store.
    package var authoritiesPassword: String?
    /// Sets up TLS for that listener. It reads the file on each call, unless the node replaces it.
    package var dialler: @Sendable () throws -> TLSDialler = { try TLSDialler(authorities: nil) }
    /// True only if the operator has named the listener. Otherwise an upgrade would let a token that was issued for metrics delete topics.
    package var tokenAllowsChanges = false
    /// The schema registry with which records are decoded; nil for none.
    package var registry: RegistryOptions?

    /// Nil if the console is switched off.
    init?(_ settings: [String: Setting], _ listeners: [ListenerOptions], admin: HostPort, peerHosts: [String]) throws(ConfigurationError) {
        if let setting = settings[OwnKey.consoleListener.rawValue] {
            if ["off", "false"].contains(setting.value.lowercased()) { return nil }
            guard let named = listeners.first(where: { $0.name == setting.value.uppercased() }) else {
                throw ConfigurationError(setting, allowed: "\(listeners.map(\.name).joined(separator: ", ")) or off")
            }
            guard !named.requiresCertificate else {
                throw ConfigurationError(
                    setting, "\(setting.key)=\(setting.value): that listener requires a client certificate, and the console has none")
            }
            listener = named
            tokenAllowsChanges = true
        } else {
            var fit = Self.fit(listeners, admin: admin).filter { !$0.requiresCertificate }
            // A single-address listener hides the nodes that the console shows.
            let hiding = ConfigKind.list(settings[BrokerConfigs.singleAddressListeners.name]?.value ?? "").map { $0.uppercased() }
            if fit.contains(where: { !hiding.contains($0.name) }) { fit.removeAll { hiding.contains($0.name) } }
            // Prefer a listener on a host that the nodes use for each other. They may not reach a port that is published for a container's
            // host.
            listener = fit.first { peerHosts.contains(($0.advertised ?? $0.address).host) } ?? fit.first
        }
        authorities = settings[OwnKey.consoleCA.rawValue]?.value ?? listener?.tls?.files.authorities
        authoritiesPassword = listener?.tls?.files.authoritiesPassword
        dialler = { [authorities, authoritiesPassword] in try TLSDialler(authorities: authorities, password: authoritiesPassword) }
        let names: RegistryOptions.Names = (
            OwnKey.registryURL.rawValue, OwnKey.registryUser.rawValue, OwnKey.registryPasswordFile.rawValue, OwnKey.registryCA.rawValue
        )
        // Templates of containers set unused variables to the empty string.
        func value(_ key: String) -> String? { settings[key].flatMap { $0.value.isEmpty ? nil : $0.value } }
        registry = try RegistryOptions(
            url: value(names.url), user: value(names.user), passwordFile: value(names.passwordFile), ca: value(names.ca), names: names)
    }

    /// The listeners that the console may use. SASL listeners come first. Without any, an admin port that other machines can reach may use
    /// only a listener that is as widely reachable, and none if a listener requires client certificates.
    private static func fit(_ listeners: [ListenerOptions], admin: HostPort) -> [ListenerOptions] {
        let withLogins = listeners.filter { $0.login != nil }
        if !withLogins.isEmpty { return withLogins }
        if admin.host.isLoopbackHost { return listeners }
        if listeners.contains(where: \.requiresCertificate) { return [] }
        return listeners.filter { $0.address.isOnAllAddresses || $0.address.host == admin.host }
    }
}

extension ListenerOptions {
    var tls: TLSOptions? { if case .tls(let options) = security { options } else { nil } }

    fileprivate var requiresCertificate: Bool { tls?.policy.peerCertificate == .required }
}
