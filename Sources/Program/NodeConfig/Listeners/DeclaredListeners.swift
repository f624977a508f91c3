import ClusterMetadata
import Environment

/// The listeners as Kafka sees them, including the controller's: their names, security protocols and roles. Names are in upper case.
struct DeclaredListeners {
    let all: [ListenAddress]
    /// Kafka's controller listeners. The first is the one that other nodes use.
    let controllers: [String]
    private let protocols: [String: String]
    private let settings: [String: Setting]

    /// - Parameter settings: by canonical key.
    init(_ settings: [String: Setting]) throws(ConfigurationError) {
        self.settings = settings
        if let listen = settings[OwnKey.listen.rawValue] {
            all = try ListenAddress.list(listen, portNeeded: true)
        } else {
            all = []
        }
        controllers = Self.controllers(in: settings)
        protocols = try Self.protocols(in: settings)
    }

    static func controllers(in settings: [String: Setting]) -> [String] {
        ConfigKind.list(settings["controller.listener.names"]?.value ?? "").map { $0.uppercased() }
    }

    /// The security protocol of each listener's name.
    static func protocols(in settings: [String: Setting]) throws(ConfigurationError) -> [String: String] {
        let defaults = ConfigKind.list(BrokerConfigs.listenerSecurityProtocolMap.defaultValue).map { $0.split(separator: ":") }
        var protocols = Dictionary(uniqueKeysWithValues: defaults.map { (String($0[0]), String($0[1])) })
        guard let map = settings[BrokerConfigs.listenerSecurityProtocolMap.name] else { return protocols }
        for entry in ConfigKind.list(map.value) where !entry.isEmpty {
            let parts = entry.filter { !$0.isWhitespace }.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, !parts[0].isEmpty else {
                throw ConfigurationError(map, allowed: "NAME:PROTOCOL, for instance CLIENTS:SSL,LOCAL:PLAINTEXT")
            }
            protocols[parts[0].uppercased()] = parts[1].uppercased()
        }
        return protocols
    }

    var clients: [String] {
        all.isEmpty ? [NodeDefaults.listenerName] : all.map { $0.name ?? NodeDefaults.listenerName }.filter { !controllers.contains($0) }
    }

    /// The listener through which Kafka's brokers replicate.
    var interBroker: String {
        let setting = settings["inter.broker.listener.name"] ?? settings["security.inter.broker.protocol"]
        return setting?.value.uppercased() ?? NodeDefaults.listenerName
    }

    var controllerAddress: HostPort? { all.first { $0.name != nil && $0.name == controllers.first }?.address }

    var usesTLS: Bool { (clients + controllers).contains { usesTLS($0) } }

    func usesTLS(_ name: String) -> Bool { securityProtocol(of: name).hasSuffix("SSL") }

    /// Whether the listener is bound to a loopback address, as the default one is.
    func isLoopback(_ name: String) -> Bool {
        all.first { $0.name ?? NodeDefaults.listenerName == name }?.address.host.isLoopbackHost ?? true
    }

    /// Kafka's default for a controller listener is plaintext.
    func securityProtocol(of name: String) -> String { protocols[name] ?? "PLAINTEXT" }

    func usesSASL(_ name: String) -> Bool { securityProtocol(of: name).hasPrefix("SASL") }

    /// Empty for a listener without SASL.
    func mechanisms(of name: String) -> [String] {
        let key = BrokerConfigs.saslEnabledMechanisms
        guard usesSASL(name) else { return [] }
        return (settings[ListenerSettings.key(key.name, of: name)] ?? settings[key.name]).map { ConfigKind.list($0.value) }
            ?? key.defaultValue
    }
}
