import ClusterMetadata
import DisplayText
package import NodeConfig

/// The command that starts a new node with the settings of an existing one: listeners, TLS, authentication, authorization and the rest.
package struct NewNodeCommand {
    /// Settings that belong to one node, or that the command derives. The `cluster.` entries are facts, not settings.
    private static let notCopied: Set<String> = [
        BrokerConfigs.nodeID.name, BrokerConfigs.brokerID.name, BrokerConfigs.brokerRack.name, BrokerConfigs.logDir.name,
        BrokerConfigs.cordonedLogDirs.name,
        BrokerConfigs.logDirs.name, BrokerConfigs.listeners.name, BrokerConfigs.advertisedListeners.name, "controller.quorum.voters",
        "cluster.feature.level", "cluster.feature.levels", "cluster.super.users", "cluster.allow.everyone.if.no.acl.found",
    ]

    package let text: String
    /// The placeholder for the new node's address: HOST, unless a setting contains that word, as a listener's name may.
    let host: String
    /// The settings whose values the cluster does not reveal. They belong in the file that the command calls SECRETS.
    package let secrets: [String]
    /// The certificate, key and CA files that the command names.
    let files: [String]
    private let needsRack: Bool

    /// - Parameters:
    ///   - peers: the value for `--peers`.
    ///   - model: the existing node.
    ///   - settings: those that it was started with; nil for a secret.
    package init(node: Int32, peers: String, like model: Int32, settings: [String: String?]) throws(ConfigurationError) {
        let modelPeer = peers.split(separator: ",").first { $0.hasPrefix("\(model)@") }.flatMap {
            HostPort($0.drop { $0 != "@" }.dropFirst())
        }
        let host = settings.values.contains { $0?.contains("HOST") == true } ? "NEW_ADDRESS" : "HOST"
        self.host = host
        var words = ["martlet serve --node-id \(node) --peers", Self.quoted(peers), "--peer-listen \(host):\(modelPeer?.port ?? 9094)"]
        let spansMachines = modelPeer?.host.isLoopbackHost == false
        words += try Self.listeners(settings.compactMapValues(\.self), host: host, spansMachines: spansMachines)
        words.append("--data-dir DIRECTORY --join-only")
        needsRack = settings[BrokerConfigs.brokerRack.name]??.isEmpty == false
        if needsRack { words.append("--set \(BrokerConfigs.brokerRack.name)=RACK") }
        var secrets: [String] = []
        var files: [String] = []
        for (name, value) in settings.sorted(by: { $0.key < $1.key }) where !Self.notCopied.contains(name) {
            let key = ListenerSettings.canonical(name)
            guard var value else {
                secrets.append(key)
                continue
            }
            if [OwnKey.tlsCertificate, .tlsKey, .tlsCA].contains(where: { key.hasSuffix($0.rawValue) }) {
                // scripts/certs names a node's files after the node.
                value = value.replacing("node-\(model).", with: "node-\(node).")
                if !files.contains(value) { files.append(value) }
            }
            if key == OwnKey.registryListen.rawValue, let address = HostPort(value), !address.isOnAllAddresses {
                let staysLocal = spansMachines && address.host.isLoopbackHost
                if !staysLocal { value = "\(host):\(address.port)" }
            }
            words += OwnKey(rawValue: key).map { [$0.flagName, Self.quoted(value)] } ?? ["--set", Self.quoted("\(key)=\(value)")]
        }
        if !secrets.isEmpty { words.append("--config SECRETS") }
        text = words.joined(separator: " ")
        self.secrets = secrets
        self.files = files
    }

    /// What the operator has to fill in or provide.
    package func instructions(for node: Int32) -> [String] {
        var lines = ["Replace \(host) with the new node's address, and DIRECTORY with its data directory."]
        if needsRack { lines.append("Replace RACK with its rack or zone. No replica moves to a node without one.") }
        if !files.isEmpty {
            lines.append(
                "It needs these files, with a certificate of its own (scripts/certs DIR node node-\(node) \(host)): "
                    + files.joined(separator: ", "))
        }
        if !secrets.isEmpty {
            lines.append(
                "Replace SECRETS with a configuration file that has the other nodes' values of: " + secrets.joined(separator: ", "))
        }
        return lines
    }

    /// The same names and ports on the new node's host.
    private static func listeners(_ settings: [String: String], host: String, spansMachines: Bool) throws(ConfigurationError) -> [String] {
        func addresses(_ key: String, portNeeded: Bool) throws(ConfigurationError) -> [ListenAddress] {
            guard let value = settings[key], !value.isEmpty else { return [] }
            return try ListenAddress.list(Setting(key: key, value: value, source: .flag("the cluster")), portNeeded: portNeeded)
        }
        let ofControllers = ConfigKind.list(settings["controller.listener.names"] ?? "").map { $0.uppercased() }
        let bound = try addresses(BrokerConfigs.listeners.name, portNeeded: true).filter { !ofControllers.contains($0.name ?? "") }
        guard !bound.isEmpty else { return ["--listen \(host):9092"] }
        let given = try addresses(BrokerConfigs.advertisedListeners.name, portNeeded: false)
        let shared = ConfigKind.list(settings[BrokerConfigs.singleAddressListeners.name] ?? "").map { $0.uppercased() }
        var listen: [String] = []
        var advertised: [String] = []
        for listener in bound {
            let name = listener.name ?? "PLAINTEXT"
            let address = listener.address
            let advertisedAddress = given.first { $0.name ?? name == name }?.address
            let port = advertisedAddress.flatMap { $0.port == 0 ? nil : $0.port } ?? address.port
            let prefix = listener.name.map { "\($0)://" } ?? ""
            // A listener that only the model's own machine reaches must not be opened to the network.
            let staysLocal = spansMachines && address.host.isLoopbackHost
            let keepsHost = staysLocal || address.isOnAllAddresses
            listen.append(prefix + (keepsHost ? "\(address)" : "\(host):\(address.port)"))
            if let advertisedAddress, shared.contains(name) {
                // All nodes advertise the load balancer.
                advertised.append("\(name)://\(HostPort(host: advertisedAddress.host, port: port))")
                continue
            }
            if staysLocal, advertisedAddress?.host.isLoopbackHost ?? true { continue }
            if keepsHost || port != address.port { advertised.append("\(name)://\(host):\(port)") }
        }
        let words = ["--listen", quoted(listen.joined(separator: ","))]
        return advertised.isEmpty ? words : words + ["--advertised", quoted(advertised.joined(separator: ","))]
    }

    /// Commas and equals signs need no quotes.
    private static func quoted(_ word: String) -> String {
        let rest = word.filter { $0 != "," && $0 != "=" }
        return rest.shellWord == rest ? word : word.shellWord
    }
}
