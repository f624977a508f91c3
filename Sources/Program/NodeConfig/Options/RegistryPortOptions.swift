import TransportSecurity

/// The HTTP port of the built-in schema registry. It has no security settings of its own, but uses those of a client listener.
package struct RegistryPortOptions {
    package var listen: HostPort
    package let listener: ListenerOptions

    /// Nil if the registry is off.
    init?(_ settings: [String: Setting], _ listeners: [ListenerOptions]) throws(ConfigurationError) {
        // Templates of containers set unused variables to the empty string.
        func given(_ key: OwnKey) -> Setting? { settings[key.rawValue].flatMap { $0.value.isEmpty ? nil : $0 } }
        guard let address = given(.registryListen), !["off", "false"].contains(address.value.lowercased()) else { return nil }
        guard !address.value.contains("://") else {
            throw ConfigurationError(address, allowed: "HOST:PORT; \(OwnKey.registryListener.rawValue) decides whether it uses TLS")
        }
        listen = try ListenAddress.read(address, portNeeded: true)
        let name = given(.registryListener)
        let candidates = listeners.filter { name == nil || $0.name == name?.value.uppercased() }
        guard let chosen = candidates.max(by: { Self.strength(of: $0) < Self.strength(of: $1) }) else {
            throw ConfigurationError(name ?? address, allowed: listeners.map(\.name).joined(separator: ", "))
        }
        listener = chosen
    }

    private static func strength(of listener: ListenerOptions) -> Int {
        guard case .tls(let tls) = listener.security else { return listener.login == nil ? 0 : 2 }
        return listener.login != nil ? 4 : tls.policy.peerCertificate == .required ? 3 : 1
    }

    package var url: String { "\(listener.security == .plaintext ? "http" : "https")://\(listen)" }
}
