import Authorization
import ClusterMetadata

/// Reads which listeners expect the PROXY protocol, and from which addresses.
enum ProxySettings {
    /// Sets the ``ListenerOptions/trustedProxies`` of the listeners that the settings name.
    /// - Returns: warnings to log at startup.
    static func apply(_ settings: [String: Setting], to listeners: inout [ListenerOptions]) throws(ConfigurationError) -> [String] {
        let listenersKey = BrokerConfigs.proxyProtocolListeners.name
        let trustedKey = BrokerConfigs.proxyProtocolTrustedAddresses.name
        let names = ConfigKind.list(settings[listenersKey]?.value ?? "").map { $0.uppercased() }
        let ranges = ConfigKind.list(settings[trustedKey]?.value ?? "").map { HostRange($0) }
        if let setting = settings[trustedKey], !ranges.isEmpty {
            guard !ranges.contains(HostRange.none) else {
                throw ConfigurationError(setting, allowed: "IP addresses and ranges, for instance 10.0.0.7,10.1.0.0/16, or * for all")
            }
            guard !names.isEmpty else {
                throw ConfigurationError(setting, "\(trustedKey) restricts only the listeners in \(listenersKey), which is not set")
            }
        }
        guard let setting = settings[listenersKey] else { return [] }
        var warnings: [String] = []
        for name in names {
            guard let index = listeners.firstIndex(where: { $0.name == name }) else {
                let known = listeners.map(\.name).joined(separator: ", ")
                throw ConfigurationError(setting, "\(listenersKey) names \(name), but the listeners are \(known)")
            }
            listeners[index].trustedProxies = ranges.isEmpty ? [.every] : ranges
            if ranges.isEmpty, !listeners[index].address.host.isLoopbackHost {
                warnings.append("a client that reaches listener \(name) without the proxy can claim any address: set \(trustedKey)")
            }
        }
        return warnings
    }
}
