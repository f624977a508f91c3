import ClusterMetadata
import Environment

/// Resolves the older names that Kafka accepts beside, or in place of, the current ones.
enum KafkaSpellings {
    /// - Parameter place: the settings of one source.
    static func resolved(_ place: [Setting]) -> [Setting] {
        func given(_ key: String) -> Setting? { place.first { $0.key == key } }
        var superseded: Set<String> = []
        if let old = given(BrokerConfigs.brokerID.name), let id = given(BrokerConfigs.nodeID.name), [id.value, "-1"].contains(old.value) {
            superseded.insert(old.key)
        }
        if given(BrokerConfigs.logDirs.name) != nil { superseded.insert(BrokerConfigs.logDir.name) }
        var added: [Setting] = []
        // Elsewhere `port` is a mistake, and must not open a listener on all addresses.
        let listeners = given(BrokerConfigs.listeners.name)
        let advertised = given(BrokerConfigs.advertisedListeners.name)
        if listeners != nil || given(BrokerConfigs.brokerID.name) != nil || given("zookeeper.connect") != nil {
            let host = given("host.name")
            let port = given("port")
            let advertisedHost = given("advertised.host.name")
            let advertisedPort = given("advertised.port")
            if listeners == nil, let origin = host ?? port ?? (advertised == nil ? advertisedHost : nil) {
                let address = "\(host?.value ?? ""):\(port?.value ?? "\(NodeDefaults.clientPort)")"
                added.append(origin.with(BrokerConfigs.listeners.name, "\(NodeDefaults.listenerName)://\(address)"))
            }
            if advertised == nil, let advertisedHost {
                let address = advertisedHost.value + (advertisedPort.map { ":\($0.value)" } ?? "")
                added.append(advertisedHost.with(BrokerConfigs.advertisedListeners.name, address))
            }
            superseded.formUnion(["host.name", "port", "advertised.host.name"])
            if advertised != nil || advertisedHost != nil { superseded.insert("advertised.port") }
        }
        return place.filter { !superseded.contains($0.key) } + added
    }

    /// As in Kafka 3.6 to 3.9, one limit for timestamps applies in each direction that no source has limited.
    /// - Parameter settings: those of all sources, by canonical key.
    static func splitTimestampLimit(in settings: inout [String: Setting]) {
        guard let both = settings.removeValue(forKey: "log.message.timestamp.difference.max.ms") else { return }
        for key in ["log.message.timestamp.before.max.ms", "log.message.timestamp.after.max.ms"] {
            if settings[key].map({ Int64($0.value) == .max }) ?? true { settings[key] = both.with(key, both.value) }
        }
    }
}
