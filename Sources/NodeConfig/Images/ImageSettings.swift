import ClusterMetadata
import Environment

/// The settings that one of Kafka's container images would derive from the same variables, files and volumes. Martlet's own settings
/// override all of them.
struct ImageSettings {
    let image: ContainerImage
    var variables: KafkaVariables
    /// The SCRAM users to create in a new cluster.
    var firstUsers: [(name: String, password: String)] = []
    /// Martlet's own settings, by canonical key.
    let own: [String: Setting]
    private var derived: [String: Setting] = [:]
    /// Whether the variables or a mounted file configure a Kafka broker.
    private var describesBroker: Bool
    private var overridden: [Setting] = []

    init(_ environment: [String: String], own: [String: Setting], image: ContainerImage) throws(ConfigurationError) {
        self.own = own
        self.image = image
        variables = try KafkaVariables(environment)
        // Apache appends the variables to its mounted file. Bitnami's mounted file replaces them.
        let apache = try Self.mounted("/mnt/shared/config/server.properties", in: image)
        let bitnami = try Self.mounted("/bitnami/kafka/config/server.properties", in: image)
        describesBroker = variables.describesBroker || !apache.isEmpty || !bitnami.isEmpty
        derived = try SettingReader([bitnami, variables.settings, apache]).settings
        try fitOwnListeners()
        if describesBroker {
            deriveListeners()
            try derivePeers()
            try deriveTLS()
            try BitnamiConventions.deriveUsers(&self)
            try moveAdminPort()
            deriveLogLevel()
        }
        // Kafka's start script also reads KAFKA_OPTS without a container.
        if describesBroker || own[OwnKey.listen.rawValue]?.key == BrokerConfigs.listeners.name { try deriveJaas() }
        if self[OwnKey.dataDir.rawValue] == nil { suggest(try image.mountedDataDirectory()) }
    }

    /// The sources below Martlet's own, in order of precedence.
    var places: [[Setting]] {
        var settings = derived.sorted { $0.key < $1.key }.map(\.value)
        for index in settings.indices { settings[index].wasIgnoredBefore = true }
        // Kafka advertises the container's host name by default, at which other containers reach it.
        let advertisesAsKafka = describesBroker && own[OwnKey.listen.rawValue] == nil
        return [settings, image.defaults.filter { !advertisesAsKafka || $0.key != OwnKey.advertised.rawValue }]
    }

    var warnings: [String] {
        let lost = overridden + derived.filter { key, setting in own[key].map { $0.value != setting.value } ?? false }.values
        let names = lost.map { "\($0.key) from \($0.source)" }.sorted()
        return variables.warnings + (names.isEmpty ? [] : ["Martlet's own settings override \(names.joined(separator: ", "))"])
    }

    /// The effective setting.
    subscript(key: String) -> Setting? {
        let key = ListenerSettings.canonical(key)
        return own[key] ?? derived[key]
    }

    /// Adds a setting unless it is set already.
    mutating func suggest(_ setting: Setting?) {
        guard let setting, self[setting.key] == nil else { return }
        derived[ListenerSettings.canonical(setting.key)] = setting
    }

    /// Changes the value of a setting that is not Martlet's own.
    mutating func replace(_ key: String, with value: String) { derived[ListenerSettings.canonical(key)]?.value = value }

    func listeners() throws(ConfigurationError) -> DeclaredListeners { try DeclaredListeners(own.merging(derived) { own, _ in own }) }

    private static func mounted(_ path: String, in image: ContainerImage) throws(ConfigurationError) -> [Setting] {
        guard image.isPresent, let found = image.find([path]) else { return [] }
        return try ConfigFile.read(found)
    }

    // MARK: Addresses

    /// If Martlet's own settings name the listeners, what the variables say about other listeners no longer applies.
    private mutating func fitOwnListeners() throws(ConfigurationError) {
        guard own[OwnKey.listen.rawValue] != nil, !derived.isEmpty else { return }
        let names = try listeners().clients
        for (key, setting) in derived where ListenerSettings.isOwn(key) {
            guard !names.contains(where: { key.hasPrefix(ListenerSettings.key("", of: $0)) }) else { continue }
            overridden.append(setting)
            derived[key] = nil
        }
        guard let advertised = derived[OwnKey.advertised.rawValue] else { return }
        let entries = ConfigKind.list(advertised.value).filter { !$0.isEmpty }
        let fitting = entries.filter { entry in names.contains { entry.uppercased().hasPrefix("\($0)://") } }
        guard fitting.count < entries.count else { return }
        overridden.append(advertised)
        derived[OwnKey.advertised.rawValue] = fitting.isEmpty ? nil : advertised.with(advertised.key, fitting.joined(separator: ","))
    }

    /// Without `listeners`, Apache and Confluent listen on all addresses at the advertised ports. Bitnami keeps Kafka's default.
    private mutating func deriveListeners() {
        guard let advertised = derived[OwnKey.advertised.rawValue] else { return }
        let entries = ConfigKind.list(advertised.value).filter { !$0.isEmpty }
        let isBitnamis = advertised.source == .environment("KAFKA_CFG_ADVERTISED_LISTENERS")
        let value =
            isBitnamis && entries.allSatisfy { $0.hasPrefix("\(NodeDefaults.listenerName)://") }
            ? "\(NodeDefaults.listenerName)://0.0.0.0:\(NodeDefaults.clientPort)"
            : entries.map { $0.replacing(#/://.*:/#, with: "://0.0.0.0:") }.joined(separator: ",")
        suggest(advertised.with(BrokerConfigs.listeners.name, value))
    }

    private mutating func derivePeers() throws(ConfigurationError) {
        // Bitnami's list for a dynamic quorum has each voter's directory id at the end.
        if let initial = variables.take("KAFKA_INITIAL_CONTROLLERS") {
            let voters = ConfigKind.list(initial.value).map { $0.replacing(#/:[\w-]{22}$/#, with: "") }
            suggest(initial.with(KafkaQuorum.voters, voters.joined(separator: ",")))
        }
        guard let voters = self[OwnKey.peers.rawValue] else { return try checkIsAlone() }
        // A container's name may not resolve yet when it starts, so bind where the controller would.
        let peers = try PeerList(voters).peers
        guard own[OwnKey.peers.rawValue] == nil, peers.count > 1, !peers.allSatisfy(\.address.host.isLoopbackHost),
            let address = try listeners().controllerAddress
        else { return }
        suggest(voters.with(OwnKey.peerListen.rawValue, address.description))
    }

    /// Brokers that found each other through ZooKeeper would each form a cluster of their own.
    private func checkIsAlone() throws(ConfigurationError) {
        guard let zooKeeper = derived["zookeeper.connect"] else { return }
        let keys = [
            BrokerConfigs.defaultReplicationFactor.name, "offsets.topic.replication.factor", "transaction.state.log.replication.factor",
        ]
        guard let factor = keys.compactMap({ self[$0] }).first(where: { (Int($0.value) ?? 1) > 1 }) else { return }
        throw ConfigurationError(
            zooKeeper,
            "\(factor.key)=\(factor.value) needs several nodes, and Martlet does not find them through ZooKeeper: "
                + "list them in MARTLET_PEERS, for instance 1@kafka1:9094,2@kafka2:9094,3@kafka3:9094")
    }

    /// Kafka has no admin port, so a listener may have taken its default number.
    private mutating func moveAdminPort() throws(ConfigurationError) {
        guard let listen = derived[OwnKey.listen.rawValue] else { return }
        let taken = try listeners().all.map(\.address.port)
        var port = NodeDefaults.adminPort
        while taken.contains(port) { port += 1 }
        if port != NodeDefaults.adminPort { suggest(listen.with(OwnKey.adminListen.rawValue, "\(NodeDefaults.host):\(port)")) }
    }

    private mutating func deriveLogLevel() {
        let levels = ["TRACE": "debug", "DEBUG": "debug", "INFO": "info", "WARN": "warning"]
        guard let level = variables.take("KAFKA_LOG4J_ROOT_LOGLEVEL") else { return }
        // Errors alone would hide which settings have no effect.
        suggest(level.with(OwnKey.logLevel.rawValue, levels[level.value.uppercased()] ?? "warning"))
    }

    // MARK: Security

    private mutating func deriveTLS() throws(ConfigurationError) {
        let listeners = try listeners()
        guard listeners.usesTLS else {
            // Kafka does not open the stores then, so they need not exist.
            for key in [OwnKey.tlsCertificate, .tlsCA] { derived[key.rawValue] = nil }
            return
        }
        try BitnamiConventions.deriveTLS(&self)
        let secrets = image.path("/etc/kafka/secrets/")
        for (name, key) in [("KEYSTORE", BrokerConfigs.sslKeystoreLocation.name), ("TRUSTSTORE", BrokerConfigs.sslTruststoreLocation.name)]
        {
            guard let file = variables.take("KAFKA_SSL_\(name)_FILENAME") else { continue }
            derived[ListenerSettings.canonical(key)] = file.with(key, secrets + file.value)
        }
        let passwords = [
            ("KEY", BrokerConfigs.sslKeyPassword.name), ("KEYSTORE", BrokerConfigs.sslKeystorePassword.name),
            ("TRUSTSTORE", BrokerConfigs.sslTruststorePassword.name),
        ]
        for (name, key) in passwords {
            guard let file = variables.take("KAFKA_SSL_\(name)_CREDENTIALS") else { continue }
            do throws(FileProblem) {
                derived[key] = file.with(key, try PasswordText.read(secrets + file.value))
            } catch {
                // The variable may hold the password itself by mistake, so the message leaves out its value.
                throw ConfigurationError(file, "it must name a readable file in \(secrets) that holds the password")
            }
        }
        // In Kafka, ssl.client.auth applies to a SASL_SSL listener only with that listener's prefix (KIP-684).
        guard own[BrokerConfigs.sslClientAuth.name] == nil, let asked = derived[BrokerConfigs.sslClientAuth.name] else { return }
        for name in listeners.clients where listeners.securityProtocol(of: name) == "SASL_SSL" {
            suggest(asked.with(ListenerSettings.key(asked.key, of: name), "none"))
        }
    }

    /// Gives each SASL listener the login modules of the JAAS file, unless it has its own.
    private mutating func deriveJaas() throws(ConfigurationError) {
        let listeners = try listeners()
        let needs = listeners.clients.flatMap { name in
            ["PLAIN", "OAUTHBEARER"].filter(listeners.mechanisms(of: name).contains).map { (listener: name, mechanism: $0.lowercased()) }
        }.filter { self[ListenerSettings.key("\($0.mechanism).sasl.jaas.config", of: $0.listener)] == nil }
        guard !needs.isEmpty else { return }
        let named = variables.take("KAFKA_OPTS")?.value.matches(of: #/-Djava\.security\.auth\.login\.config==?["']?(?:file:)?([^\s"']+)/#)
            .last
        guard let path = named.map({ BitnamiConventions.locate(String($0.1), in: image) }) ?? BitnamiConventions.jaasFile(self) else {
            return
        }
        let file = try JaasFile(path)
        for (listener, mechanism) in needs {
            let key = ListenerSettings.key("\(mechanism).sasl.jaas.config", of: listener)
            suggest(file.module(for: mechanism, of: listener).map { Setting(key: key, value: $0, source: .file(path)) })
        }
    }
}
