import ClusterMetadata
import Environment

/// The settings that one of Kafka's container images would derive from the same variables, files and volumes. Martlet's own settings
/// override all of them.
struct ImageSettings {
    let image: ContainerImage
    var variables: KafkaVariables
    /// The SCRAM users to create in a new cluster.
    var firstUsers: [(name: String, password: String)] = []
    /// Set if this broker is evidently one of several, which would each form a cluster of their own.
    private(set) var missingPeers: ConfigurationError?
    /// Martlet's own sources, in order of precedence. Their references are resolved, because the image may declare the providers.
    let ownPlaces: [[Setting]]
    /// Martlet's own settings, by canonical key.
    let own: [String: Setting]
    private var derived: [String: Setting] = [:]
    /// Whether the variables or a mounted file configure a Kafka broker.
    private(set) var describesBroker: Bool
    private var overridden: [Setting] = []

    init(_ environment: [String: String], own written: [[Setting]], image: ContainerImage) throws(ConfigurationError) {
        self.image = image
        let variables = try KafkaVariables(environment)
        self.variables = variables
        // Apache appends the variables to its mounted file. Bitnami's mounted file replaces them.
        let apache = try Self.mounted(Self.baseFiles + (variables.describesBroker ? [] : Self.scriptFiles), in: image)
        let bitnami = try Self.mounted(["/bitnami/kafka/config/server.properties"], in: image)
        describesBroker = variables.describesBroker || !apache.isEmpty || !bitnami.isEmpty
        let resolved = try ConfigProviders.resolve(written + [bitnami, variables.settings, apache], environment: environment)
        ownPlaces = Array(resolved.prefix(written.count))
        own = try SettingReader(ownPlaces).settings
        derived = try SettingReader(Array(resolved.dropFirst(written.count))).settings
        try fitOwnListeners()
        fitOwnSecurity()
        if describesBroker {
            deriveListeners()
            try fitOwnAdvertised()
            try derivePeers()
            try deriveTLS()
            try BitnamiConventions.deriveUsers(&self)
            try moveAdminPort()
            deriveLogLevel()
        }
        if self[OwnKey.peers.rawValue] == nil { missingPeers = objectionToRunningAlone }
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

    /// The files to which the images add their variables.
    private static let baseFiles = ["/mnt/shared/config/server.properties", "/opt/bitnami/kafka/config/server.properties"]
    /// The files that people mount in place of variables, and often pass to Kafka's start script themselves.
    private static let scriptFiles = [
        "/etc/kafka/docker", "/etc/kafka/kraft", "/etc/kafka", "/opt/kafka/config/kraft", "/opt/kafka/config",
    ]
    .map { $0 + "/server.properties" }

    /// The settings of the first of these files that exists.
    private static func mounted(_ paths: [String], in image: ContainerImage) throws(ConfigurationError) -> [Setting] {
        guard image.isPresent, let found = image.find(paths) else { return [] }
        return try ConfigFile.read(found)
    }

    // MARK: Martlet's own settings

    private mutating func override(_ key: String, leaving value: String? = nil) {
        guard let setting = derived[key] else { return }
        overridden.append(setting)
        derived[key] = value.map { setting.with(setting.key, $0) }
    }

    /// Overrides the entries of a list that are not to be kept.
    private mutating func filter(_ key: String, keeping isKept: (String) -> Bool) {
        let entries = ConfigKind.list(derived[key]?.value ?? "").filter { !$0.isEmpty }
        let kept = entries.filter { entry in isKept(entry.uppercased().filter { !$0.isWhitespace }) }
        if kept.count < entries.count { override(key, leaving: kept.isEmpty ? nil : kept.joined(separator: ",")) }
    }

    /// Martlet's own TLS or SASL setting for all listeners also overrides a variable for one listener.
    private mutating func fitOwnSecurity() {
        for key in derived.keys.sorted() {
            guard let general = ListenerSettings.split(key)?.key, TLSSource.forms(of: general).contains(where: { own[$0] != nil }) else {
                continue
            }
            if ListenerSettings.ofTLS.contains(general) || ListenerSettings.ofLogin.contains(general) { override(key) }
        }
    }

    /// If Martlet's own settings name the listeners, what the variables say about other listeners no longer applies.
    private mutating func fitOwnListeners() throws(ConfigurationError) {
        guard own[OwnKey.listen.rawValue] != nil, !derived.isEmpty else { return }
        let names = try listeners().clients
        for key in derived.keys.sorted() where ListenerSettings.isOwn(key) {
            if !names.contains(where: { key.hasPrefix(ListenerSettings.key("", of: $0)) }) { override(key) }
        }
        filter(OwnKey.advertised.rawValue) { entry in names.contains { entry.hasPrefix("\($0)://") } }
        // A listener that is named after a secure protocol must not lose its TLS or SASL.
        let secure = names.filter(["SSL", "SASL_PLAINTEXT", "SASL_SSL"].contains)
        filter(BrokerConfigs.listenerSecurityProtocolMap.name) { entry in
            !secure.contains { entry.hasPrefix("\($0):") && entry != "\($0):\($0)" && entry != "\($0):SASL_SSL" }
        }
    }

    /// If Martlet's own `advertised` fits only the default listener, that listener replaces the variables', unless they use TLS or SASL.
    private mutating func fitOwnAdvertised() throws(ConfigurationError) {
        guard own[OwnKey.listen.rawValue] == nil, let advertised = own[OwnKey.advertised.rawValue] else { return }
        let declared = try listeners()
        let entries = try ListenAddress.list(advertised, portNeeded: false)
        guard entries.count == 1, declared.clients.allSatisfy({ declared.securityProtocol(of: $0) == "PLAINTEXT" }) else { return }
        let isAmbiguous = entries[0].name == nil && entries[0].address.port != 0 && declared.clients.count > 1
        let namesDefault = entries[0].name == NodeDefaults.listenerName && !declared.clients.contains(NodeDefaults.listenerName)
        if isAmbiguous || namesDefault { override(OwnKey.listen.rawValue) }
    }

    // MARK: Addresses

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
        guard let voters = self[OwnKey.peers.rawValue] else { return }
        // A container's name may not resolve yet when it starts, so bind where the controller would.
        let peers = try PeerList(voters).peers
        guard own[OwnKey.peers.rawValue] == nil, peers.count > 1, !peers.allSatisfy(\.address.host.isLoopbackHost),
            let address = try listeners().controllerAddress
        else { return }
        suggest(voters.with(OwnKey.peerListen.rawValue, address.description))
    }

    /// Brokers that found each other through ZooKeeper or a dynamic quorum do not name each other. A single one has the id 0 or 1, or none,
    /// and keeps one replica.
    private var objectionToRunningAlone: ConfigurationError? {
        guard let finder = self["zookeeper.connect"] ?? self["controller.quorum.bootstrap.servers"] else { return nil }
        let keys = [
            BrokerConfigs.nodeID.name, BrokerConfigs.defaultReplicationFactor.name, TopicConfigs.minInSyncReplicas.name,
            "offsets.topic.replication.factor",
            "transaction.state.log.replication.factor",
        ]
        guard let sign = keys.compactMap({ self[$0] }).first(where: { (Int($0.value) ?? 1) > 1 }) else { return nil }
        let peers = own[finder.key] == nil ? "MARTLET_PEERS" : "the setting peers"
        return ConfigurationError(
            finder,
            "\(sign.key)=\(sign.value) suggests several brokers, but Martlet does not find them through \(finder.key), "
                + "and each would be a cluster of its own: on every broker, list them in \(peers), "
                + "for instance 1@kafka1:9094,2@kafka2:9094,3@kafka3:9094; if this is the only broker, remove \(finder.key)")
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
        // OAUTHBEARER works without a module, so a node that 0.2.0 ran from a server.properties must not begin to depend on the file.
        let mechanisms = describesBroker ? ["PLAIN", "OAUTHBEARER"] : ["PLAIN"]
        let needs = listeners.clients.flatMap { name in
            mechanisms.filter(listeners.mechanisms(of: name).contains).map { (listener: name, mechanism: $0.lowercased()) }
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
            suggest(try file.module(for: mechanism, of: listener).map { Setting(key: key, value: $0, source: .file(path)) })
        }
    }
}
