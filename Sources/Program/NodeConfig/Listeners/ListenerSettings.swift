import ClusterMetadata
import Environment
import TransportSecurity

/// Builds the listeners from `listen`, `advertised`, `listener.security.protocol.map` and the TLS settings. A listener can override the TLS
/// settings, as in `listener.name.NAME.ssl.client.auth`.
package struct ListenerSettings {
    static let ownPrefix = "listener.name."
    /// The TLS settings that can be set per listener.
    static let ofTLS = Set(TLSSource.textKeys.values).union([
        "tls.certificate", "tls.key", "tls.ca", "tls.crl", "tls.principal", BrokerConfigs.sslCipherSuites.name,
        BrokerConfigs.sslClientAuth.name,
        BrokerConfigs.sslEnabledProtocols.name,
        BrokerConfigs.sslKeyPassword.name, BrokerConfigs.sslKeystoreType.name, BrokerConfigs.sslPrincipalMappingRules.name,
        BrokerConfigs.sslTruststoreType.name, BrokerConfigs.sslKeystorePassword.name, BrokerConfigs.sslTruststorePassword.name,
    ])
    /// All settings that have an effect for one listener.
    static let effective = ofTLS.union(ofLogin).union([BrokerConfigs.maxConnections.name])
    /// Kafka's per-listener settings that have no effect here, and whose absence grants no access.
    private static let idle = Set(
        """
        max.connection.creation.rate num.network.threads ssl.allow.dn.changes ssl.allow.san.changes
        ssl.endpoint.identification.algorithm ssl.protocol ssl.secure.random.implementation
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    /// By ``canonical(_:)`` key.
    let settings: [String: Setting]
    var warnings: [String] = []
    /// The settings that name files, including per-listener settings.
    /// - Parameter used: the options of all ports with TLS. As in Kafka, a default that all of them override need not exist.
    func files(used: [TLSOptions]) -> [Setting] {
        let keys = [OwnKey.tlsCertificate, .tlsKey, .tlsCA, .tlsCRL].map(\.rawValue)
        let paths = used.map(\.files).flatMap { files -> [String?] in
            [files.certificate, files.key, files.authorities, files.revocationLists]
        }
        return settings.sorted { $0.key < $1.key }.filter { key, setting in
            if keys.contains(key), !used.isEmpty, !paths.contains(setting.value) { return false }
            let name = Self.split(key)?.key ?? key
            return keys.contains(name) || (name == Self.bearerTokenFile && !setting.value.isEmpty)
        }.map(\.value)
    }

    /// Kafka's controller listeners. Martlet does not open them: clients do not use them, and nodes have a separate peer address.
    private let ofControllers: Set<String>

    init(_ settings: [String: Setting]) {
        self.settings = settings
        ofControllers = Set(DeclaredListeners.controllers(in: settings))
    }

    private func isForClients(_ entry: ListenAddress) -> Bool { entry.name.map { !ofControllers.contains($0) } ?? true }

    /// Maps all aliases of a setting to one key.
    package static func canonical(_ key: String) -> String {
        guard let (listener, rest) = split(key) else {
            return key == BrokerConfigs.brokerID.name ? BrokerConfigs.nodeID.name : OwnKey(kafka: key)?.rawValue ?? key
        }
        return "\(ownPrefix)\(listener).\(OwnKey(kafka: rest)?.rawValue ?? rest)"
    }

    /// Whether a key is a per-listener setting.
    static func isOwn(_ key: String) -> Bool { key.hasPrefix(ownPrefix) }

    /// The key of a listener's own setting.
    static func key(_ key: String, of listener: String) -> String { "\(ownPrefix)\(listener.lowercased()).\(key)" }

    /// Whether Kafka or Martlet has this per-listener setting.
    /// - Parameter key: without `listener.name.NAME.`.
    static func isKnown(_ key: String) -> Bool {
        effective.contains(canonical(key)) || idle.contains(key) || KafkaSecuritySettings.name(ofListenerKey: key) != nil
    }

    /// Splits `listener.name.NAME.KEY` into NAME, in lower case, and KEY.
    static func split(_ key: String) -> (listener: String, key: String)? {
        guard key.hasPrefix(ownPrefix) else { return nil }
        let parts = key.dropFirst(ownPrefix.count).split(separator: ".", maxSplits: 1)
        return parts.count == 2 ? (parts[0].lowercased(), String(parts[1])) : nil
    }

    // MARK: Listeners

    mutating func listeners() throws(ConfigurationError) -> [ListenerOptions] {
        var listeners = [ListenerOptions.standard]
        if let listen = settings[OwnKey.listen.rawValue] {
            listeners = try addresses(listen)
            for index in listeners.indices {
                let name = listeners[index].name
                let (speaksTLS, asksForLogin) = try spoken(by: name, listen)
                if speaksTLS { listeners[index].security = .tls(try options(of: name, listen)) }
                if asksForLogin {
                    let login = try login(of: name, listen)
                    listeners[index].login = login.rules
                    listeners[index].tokenKeys = login.tokenKeys
                }
            }
        }
        if let advertised = settings[OwnKey.advertised.rawValue] { try advertise(advertised, &listeners) }
        for index in listeners.indices { listeners[index].connectionsMax = try connectionsMax(of: listeners[index].name) }
        try checkOwn(listeners)
        let certificates = TLSSource.forms(of: OwnKey.tlsCertificate.rawValue).compactMap { settings[$0] }
        if let certificate = certificates.first, !listeners.contains(where: { $0.security != .plaintext }) {
            warnings.append("\(certificate.key) is set, but no listener uses TLS: add one to listen, for instance SSL://0.0.0.0:9093")
        }
        warnings += oldVersionWarnings + suiteWarnings + listeners.compactMap(\.clientAuthProblem).map { "\($0.text): \($0.remedy)" }
        return listeners
    }

    /// The node's `max.connections` is no default for this: it limits all listeners together.
    private func connectionsMax(of listener: String) throws(ConfigurationError) -> Int? {
        let key = BrokerConfigs.maxConnections.name
        guard settings[Self.key(key, of: listener)] != nil else { return nil }
        return try value(key, of: listener).flatMap { Int($0.value) }
    }

    private func addresses(_ listen: Setting) throws(ConfigurationError) -> [ListenerOptions] {
        var listeners: [ListenerOptions] = []
        let found = try ListenAddress.list(listen, portNeeded: true)
        for entry in found where isForClients(entry) {
            guard found.count == 1 || entry.name != nil else {
                throw ConfigurationError(
                    listen, allowed: "one address, or several with names, for instance PLAINTEXT://127.0.0.1:9092,SSL://0.0.0.0:9093")
            }
            let name = entry.name ?? NodeDefaults.listenerName
            if listeners.contains(where: { $0.name == name }) {
                throw ConfigurationError(listen, "\(listen.key) has two listeners named \(name)")
            }
            if entry.address.port != 0, let other = listeners.first(where: { $0.address == entry.address }) {
                throw ConfigurationError(listen, "\(listen.key) has \(other.name) and \(name) both at \(entry.address)")
            }
            listeners.append(ListenerOptions(name: name, address: entry.address))
        }
        guard !listeners.isEmpty else {
            throw ConfigurationError(
                listen,
                "\(listen.key) has only controller listeners, but every node serves clients: add a client listener, for instance PLAINTEXT://0.0.0.0:9092"
            )
        }
        return listeners
    }

    private func spoken(
        by name: String, _ listen: Setting
    ) throws(ConfigurationError) -> (speaksTLS: Bool, asksForLogin: Bool) {
        switch try DeclaredListeners.protocols(in: settings)[name] {
        case "PLAINTEXT": return (false, false)
        case "SSL": return (true, false)
        case "SASL_PLAINTEXT": return (false, true)
        case "SASL_SSL": return (true, true)
        case nil:
            throw ConfigurationError(
                listen,
                "listener \(name) has no security protocol: name it PLAINTEXT or SSL, or add \(name):SSL to listener.security.protocol.map")
        case let other?:
            throw ConfigurationError(
                listen, "listener \(name) has the unknown security protocol \(other): expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
        }
    }

    private func advertise(_ setting: Setting, _ listeners: inout [ListenerOptions]) throws(ConfigurationError) {
        let found = try ListenAddress.list(setting, portNeeded: false)
        for entry in found where isForClients(entry) {
            guard let name = entry.name else {
                // A bare host applies to all listeners, and each keeps its own port.
                guard found.count == 1, listeners.count == 1 || entry.address.port == 0 else {
                    throw ConfigurationError(
                        setting,
                        allowed: "a host for all listeners, or NAME://HOST:PORT for each, for instance SSL://broker.example.com:9093")
                }
                for index in listeners.indices { listeners[index].advertised = entry.address }
                return
            }
            guard let index = listeners.firstIndex(where: { $0.name == name }) else {
                throw ConfigurationError(
                    setting, "\(setting.key) names \(name), but the listeners are \(listeners.map(\.name).joined(separator: ", "))")
            }
            listeners[index].advertised = entry.address
        }
    }

    /// Checks that each per-listener setting names an existing listener and has an effect.
    private mutating func checkOwn(_ listeners: [ListenerOptions]) throws(ConfigurationError) {
        for (key, setting) in settings.sorted(by: { $0.key < $1.key }) where Self.isOwn(key) {
            let (listener, rest) = Self.split(key) ?? ("", key)
            if try !takesEffect(rest, of: listener, setting, listeners) { warnings.append("without effect in Martlet: \(setting.key)") }
        }
    }

    /// - Throws: if ignoring the setting could leave a listener less protected than intended.
    private func takesEffect(
        _ key: String, of listener: String, _ setting: Setting, _ listeners: [ListenerOptions]
    ) throws(ConfigurationError) -> Bool {
        if ofControllers.contains(listener.uppercased()) { return false }
        let served = listeners.first { $0.name.lowercased() == listener }
        let exists = served != nil || ["peers", "admin"].contains(listener)
        let missing = ConfigurationError(
            setting,
            "\(setting.key) is for a listener that does not exist; the listeners are \(listeners.map(\.name).joined(separator: ", "))")
        if Self.ofTLS.contains(key) {
            guard exists else { throw missing }
            return true
        }
        if key == BrokerConfigs.maxConnections.name { return served != nil }
        if Self.idle.contains(key) || KafkaOnly.isOfPlugIn(key) { return false }
        let kafkaName = KafkaSecuritySettings.name(ofListenerKey: key)
        guard Self.ofLogin.contains(key) || kafkaName != nil else {
            let known = Self.effective.sorted()
            let near = Spelling.suggestion(for: key, among: known)
            let hint = near.isEmpty ? "; the listener settings are \(known.joined(separator: ", "))" : near
            throw ConfigurationError(setting, "\(setting.key) is not a listener setting\(hint)")
        }
        if exists, let objection = kafkaName.flatMap({ KafkaSecuritySettings.objection(to: $0, setting.value) }) {
            throw ConfigurationError(setting, "\(setting.key) is not supported: \(objection)")
        }
        // A file may configure listeners that only other nodes have. An undeclared name may be a misspelling of a listener that
        // authenticates, so it is an error.
        let authenticates = listeners.contains { $0.login != nil || $0.security != .plaintext }
        guard exists || !authenticates || isDeclared(listener) else { throw missing }
        // Kafka's examples name a listener after its protocol. Here the listener with that protocol has another name.
        if !exists,
            listeners.contains(where: { $0.login != nil && listener == ($0.security == .plaintext ? "sasl_plaintext" : "sasl_ssl") })
        {
            throw missing
        }
        return Self.ofLogin.contains(key) && served?.login != nil
    }

    /// Whether a listener's name is that of a security protocol, or is mapped to one.
    private func isDeclared(_ listener: String) -> Bool {
        let mapped = ConfigKind.list(settings[BrokerConfigs.listenerSecurityProtocolMap.name]?.value ?? "").map {
            $0.prefix { $0 != ":" }.lowercased()
        }
        return (mapped + ["plaintext", "ssl", "sasl_plaintext", "sasl_ssl"]).contains(listener)
    }
}
