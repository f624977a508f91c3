import TransportSecurity

/// How the web console reaches the cluster. It is a client like any other, and has no identity of its own.
package struct ConsoleOptions {
    /// Nil: each would give whoever reaches the admin HTTP more than they have as a client.
    package var listener: ListenerOptions?
    /// The file of the CAs that it trusts there; nil: those of the system.
    package var authorities: String?
    /// Only where the operator has named the listener: a token that was handed out for metrics must not come to delete topics by an upgrade.
    package var tokenAllowsChanges = false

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
            let fit = Self.fit(listeners, admin: admin).filter { !$0.requiresCertificate }
            // Where nodes find each other they also find each other's listeners; a port that is published for a container's host they do not.
            listener = fit.first { peerHosts.contains(($0.advertised ?? $0.address).host) } ?? fit.first
        }
        authorities = settings[OwnKey.consoleCA.rawValue]?.value ?? listener?.tls?.files.authorities
    }

    /// A listener without logins beside one that asks who comes is the operator's own, and so is one that fewer reach than the admin HTTP.
    private static func fit(_ listeners: [ListenerOptions], admin: HostPort) -> [ListenerOptions] {
        let withLogins = listeners.filter { $0.login != nil }
        if !withLogins.isEmpty { return withLogins }
        if admin.host.isLoopbackHost { return listeners }
        if listeners.contains(where: \.requiresCertificate) { return [] }
        return listeners.filter { $0.address.isOnAllAddresses || $0.address.host == admin.host }
    }
}

extension ListenerOptions {
    fileprivate var tls: TLSOptions? { if case .tls(let options) = security { options } else { nil } }

    fileprivate var requiresCertificate: Bool { tls?.policy.peerCertificate == .required }
}
