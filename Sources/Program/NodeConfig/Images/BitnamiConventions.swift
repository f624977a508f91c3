import ClusterMetadata

/// What Bitnami's image derives from its special variables and from the files in its configuration directory.
enum BitnamiConventions {
    /// The special variables whose value may be in the file that `NAME_FILE` names.
    static let readFromFiles = Set(
        [
            "CLIENT_USERS", "CLIENT_PASSWORDS", "INTER_BROKER_USER", "INTER_BROKER_PASSWORD", "CERTIFICATE_PASSWORD", "TLS_CLIENT_AUTH",
            "OPTS",
        ]
        .map { "KAFKA_\($0)" } + ["KAFKA_TLS_TYPE", "KAFKA_TLS_TRUSTSTORE_FILE"])

    /// At its start the image copies the first directory over the second.
    private static let directories = ["/bitnami/kafka/config/", "/opt/bitnami/kafka/config/"]

    private static func find(_ name: String, in image: ContainerImage) -> String? { image.find(directories.map { $0 + name }) }

    /// Where the file is that the image would have copied to this path.
    static func locate(_ path: String, in image: ContainerImage) -> String {
        guard let directory = directories.first(where: path.hasPrefix) else { return path }
        return find(String(path.dropFirst(directory.count)), in: image) ?? path
    }

    /// The JAAS file that replaces the users in the variables.
    static func jaasFile(_ settings: ImageSettings) -> String? {
        settings.image.isPresent || settings.variables.isForBitnami ? find("kafka_jaas.conf", in: settings.image) : nil
    }

    static func deriveTLS(_ settings: inout ImageSettings) throws(ConfigurationError) {
        let keyStore = BrokerConfigs.sslKeystoreLocation.name
        let trustStore = BrokerConfigs.sslTruststoreLocation.name
        let image = settings.image
        let clientAuth = BrokerConfigs.sslClientAuth.name
        let ending = settings.variables.take("KAFKA_TLS_TYPE")?.value.uppercased() == "PEM" ? "pem" : "jks"
        func mounted(_ name: String, as key: String) -> Setting? {
            find("certs/\(name)", in: image).map { Setting(key: key, value: $0, source: .file($0)) }
        }
        for name in try settings.listeners().clients where settings.own[clientAuth] == nil {
            settings.suggest(settings.variables.take("KAFKA_TLS_\(name)_CLIENT_AUTH", as: ListenerSettings.key(clientAuth, of: name)))
        }
        settings.suggest(settings.variables.take("KAFKA_TLS_CLIENT_AUTH", as: clientAuth))
        let certificate = mounted("kafka.keystore.\(ending)", as: keyStore)
        // Files for the other images often have a stray KAFKA_CFG_ variable.
        let isBitnamis = settings.variables.isForBitnami && !settings.variables.namesKeyStoreAsApache
        guard isBitnamis || (certificate != nil && image.isPresent) else { return }
        // A listener that has both its address and its certificate from Martlet's own settings is not Bitnami's.
        let hasImagesCertificate = settings.own[OwnKey.tlsCertificate.rawValue] == nil && (certificate ?? settings[keyStore]) != nil
        guard hasImagesCertificate || settings.own[OwnKey.listen.rawValue] == nil else { return }
        if ending == "pem", settings[keyStore] == nil { settings.suggest(mounted("kafka.keystore.key", as: OwnKey.tlsKey.rawValue)) }
        settings.suggest(certificate)
        settings.suggest(settings.variables.take("KAFKA_TLS_TRUSTSTORE_FILE", as: trustStore))
        settings.suggest(mounted("kafka.truststore.\(ending)", as: trustStore))
        for key in [keyStore, trustStore] {
            if let store = settings[key] { settings.replace(key, with: locate(store.value, in: image)) }
        }
        let password = settings.variables.take("KAFKA_CERTIFICATE_PASSWORD")
        for key in [BrokerConfigs.sslKeyPassword.name, BrokerConfigs.sslKeystorePassword.name, BrokerConfigs.sslTruststorePassword.name] {
            settings.suggest(password.map { $0.with(key, $0.value) })
        }
        settings.suggest(Setting(key: clientAuth, value: "required", source: .environment("KAFKA_TLS_CLIENT_AUTH (Bitnami's default)")))
    }

    /// The users of `KAFKA_CLIENT_USERS` for PLAIN and SCRAM. Bitnami's default password is public, so no user gets it.
    static func deriveUsers(_ settings: inout ImageSettings) throws(ConfigurationError) {
        var listeners = try settings.listeners()
        guard listeners.clients.contains(where: listeners.usesSASL) else { return }
        let clients = try users(&settings.variables, "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS")
        let broker = try users(&settings.variables, "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD")
        let file = jaasFile(settings)
        guard !clients.isEmpty || file != nil else { return }
        let source = file.map(SettingSource.file) ?? .environment("KAFKA_CLIENT_USERS")
        // PLAIN cannot be enabled on a listener that has no users for it.
        var hasPlainUsers = true
        if let file, clients.isEmpty, settings[BrokerConfigs.saslEnabledMechanisms.name] == nil {
            let jaas = try JaasFile(file)
            for name in listeners.clients.filter(listeners.usesSASL) {
                if try jaas.module(for: "plain", of: name)?.contains("user_") != true { hasPlainUsers = false }
            }
        }
        if hasPlainUsers {
            settings.suggest(
                Setting(key: BrokerConfigs.saslEnabledMechanisms.name, value: "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", source: source))
        }
        listeners = try settings.listeners()
        if listeners.clients.flatMap(listeners.mechanisms).contains(where: { $0.hasPrefix("SCRAM") }) {
            let brokersUseSCRAM = settings["sasl.mechanism.inter.broker.protocol"]?.value.hasPrefix("SCRAM") ?? false
            settings.firstUsers = clients + (brokersUseSCRAM ? broker : [])
        }
        for name in listeners.clients where file == nil && listeners.mechanisms(of: name).contains("PLAIN") {
            let module = JaasText.plainModule(users: clients + (name == listeners.interBroker ? broker : []))
            settings.suggest(Setting(key: ListenerSettings.key("plain.sasl.jaas.config", of: name), value: module, source: source))
        }
    }

    private static func users(
        _ variables: inout KafkaVariables, _ namesVariable: String, _ passwordsVariable: String
    ) throws(ConfigurationError) -> [(name: String, password: String)] {
        func list(_ setting: Setting?) -> [String]? { setting?.value.split { ",;".contains($0) || $0.isWhitespace }.map(String.init) }
        let given = variables.take(namesVariable)
        let secrets = variables.take(passwordsVariable)
        guard let setting = given ?? secrets else { return [] }
        let names = list(given) ?? ["user"]
        let passwords = list(secrets) ?? []
        guard names.count == passwords.count else {
            throw ConfigurationError(
                setting,
                "\(namesVariable) has \(names.count) names, but \(passwordsVariable) has \(passwords.count): give each user a password")
        }
        return zip(names, passwords).map { (name: $0, password: $1) }
    }
}
