import ClusterMetadata
import Foundation

/// The `KAFKA_*` and `KAFKA_CFG_*` variables of the Apache, Confluent and Bitnami images, sorted into broker settings and the rest.
///
/// Clients and Kubernetes use the same prefix. A name that a client may also have therefore counts only if ``describesBroker`` is true.
struct KafkaVariables {
    private static let prefix = "KAFKA_"
    private static let bitnamiPrefix = "KAFKA_CFG_"

    /// Whether a variable is set that only a broker's container has.
    let describesBroker: Bool
    /// Whether a variable is set that only Bitnami's image knows.
    let isForBitnami: Bool
    /// Whether the key store is named as for the Apache and Confluent images.
    let namesKeyStoreAsApache: Bool
    private let advertisesHostName: Bool
    private(set) var settings: [Setting] = []
    /// The variables that are not settings, and that nothing has taken yet.
    private var rest: [String: String]
    /// Broker settings that are not followed because they may be meant for a client.
    private var doubtful: [String] = []

    init(_ environment: [String: String]) throws(ConfigurationError) {
        // A Compose file has no other way to unset a variable than an empty value.
        let variables = environment.filter { name, value in
            (name.hasPrefix(Self.prefix) || name == "CLUSTER_ID") && !value.allSatisfy(\.isWhitespace)
                && !Variables.isOfKubernetes(name, value)
        }
        isForBitnami = variables.keys.contains { $0.hasPrefix(Self.bitnamiPrefix) || $0.hasPrefix("KAFKA_CLIENT_USERS") }
        describesBroker = variables.contains { Self.isOfBroker($0.key, $0.value) }
        advertisesHostName = variables.keys.contains { $0.hasSuffix("_ADVERTISED_HOST_NAME") }
        namesKeyStoreAsApache = variables["KAFKA_SSL_KEYSTORE_FILENAME"] != nil || variables["KAFKA_SSL_KEYSTORE_LOCATION"] != nil
        rest = variables
        if describesBroker { try readFiles() }
        let names = VariableNames(listenersIn: environment)
        var found: [String: Setting] = [:]
        for (name, value) in rest.sorted(by: { $0.key < $1.key }) where name.hasPrefix(Self.prefix) {
            let isBitnamis = name.hasPrefix(Self.bitnamiPrefix)
            let key = names.key(name.dropFirst(isBitnamis ? Self.bitnamiPrefix.count : Self.prefix.count))
            let setting = Setting(key: key, value: Self.unescaped(value), source: .environment(name))
            guard try follows(setting, named: name) else { continue }
            rest[name] = nil
            // With both spellings, Bitnami prefers the short one for the general settings, and ignores it for the others.
            if found[key] == nil || isBitnamis == Self.isAboutSecurity(key) { found[key] = setting }
        }
        settings = found.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Takes one of the images' special variables, as a setting with the given key.
    mutating func take(_ name: String, as key: String = "") -> Setting? {
        rest.removeValue(forKey: name).map {
            Setting(key: key, value: $0.trimmingCharacters(in: .whitespacesAndNewlines), source: .environment(name))
        }
    }

    /// Names the variables that have no effect, but never their values.
    var warnings: [String] {
        if describesBroker {
            return rest.isEmpty ? [] : ["variables without effect in Martlet: \(rest.keys.sorted().joined(separator: ", "))"]
        }
        guard !doubtful.isEmpty else { return [] }
        return [
            "variables that are ignored because they may be meant for a client: \(doubtful.joined(separator: ", ")); "
                + "to apply them to this node, begin their names with MARTLET_SET_ instead"
        ]
    }

    // MARK: Which variables count

    private static func isOfBroker(_ name: String, _ value: String) -> Bool {
        guard !name.hasPrefix(bitnamiPrefix) else { return true }
        if ["KAFKA_LISTENERS", "KAFKA_ADVERTISED_LISTENERS"].contains(name) { return value.contains("://") }
        return [
            "NODE_ID", "BROKER_ID", "PROCESS_ROLES", "CONTROLLER_QUORUM_VOTERS", "LISTENER_SECURITY_PROTOCOL_MAP", "ADVERTISED_HOST_NAME",
        ]
        .contains { name == prefix + $0 || name == "\(prefix)\($0)_COMMAND" }
    }

    private mutating func follows(_ setting: Setting, named name: String) throws(ConfigurationError) -> Bool {
        let key = setting.key
        let definition = BrokerConfigs.definition(key)
        guard describesBroker else {
            guard definition != nil || ListenerSettings.isOwn(key) || KafkaSecuritySettings.contains(key) else { return false }
            if !Self.mayBeOfClient(key), Self.isAboutSecurity(key) || Self.isValid(setting, definition) { return true }
            if definition != nil { doubtful.append(name) }
            return false
        }
        let computed = [BrokerConfigs.nodeID.name, BrokerConfigs.brokerID.name, KafkaQuorum.voters].map { "\($0).command" }
        if computed.contains(key) || setting.value.contains("_COMMAND}") {
            throw ConfigurationError(setting, "Martlet runs no shell commands to compute a setting: set the value itself")
        }
        // Applications use these two for the broker's address. Only images that also advertise a host name use them for the listener.
        if ["port", "host.name"].contains(key) { return advertisesHostName }
        if ConfigProviders.isOwn(key) || TLSSource.isText(key) { return true }
        if definition != nil || ListenerSettings.isOwn(key) || key == KafkaQuorum.voters || KafkaOnly(setting, hasPeers: true) != nil {
            return true
        }
        if let meant = ProtectionSpellings.meant(by: key, among: ProtectionSpellings.ofKafka) {
            throw ConfigurationError(setting, "\(key) is not a known setting; did you mean \(meant)?")
        }
        return false
    }

    private static func isAboutSecurity(_ key: String) -> Bool {
        ["ssl.", "sasl.", "authorizer.", "super.", "allow.", ListenerSettings.ownPrefix].contains(where: key.hasPrefix)
    }

    private static func mayBeOfClient(_ key: String) -> Bool {
        let ofBrokers = [
            BrokerConfigs.sslClientAuth.name, BrokerConfigs.sslPrincipalMappingRules.name, BrokerConfigs.saslEnabledMechanisms.name,
        ]
        if ofBrokers.contains(key) || ["sasl.oauthbearer.expected.", "sasl.oauthbearer.jwks."].contains(where: key.hasPrefix) {
            return false
        }
        return ["ssl.", "sasl.", "security.", "compression.", "socket."].contains(where: key.hasPrefix) || sharedWithClients.contains(key)
    }

    private static let sharedWithClients = Set(
        """
        advertised.listeners connections.max.idle.ms fetch.max.bytes listeners log.dir max.connections message.max.bytes
        """.split(whereSeparator: \.isWhitespace).map(String.init))

    private static func isValid(_ setting: Setting, _ definition: ConfigDefinition?) -> Bool {
        do throws(ConfigProblem) {
            _ = try definition?.normalized(setting.value)
            return true
        } catch {
            return false
        }
    }

    // MARK: Values

    /// Bitnami reads the value of `NAME` from the file in `NAME_FILE`.
    private mutating func readFiles() throws(ConfigurationError) {
        for name in rest.keys.sorted() where name.hasSuffix("_FILE") {
            let plain = String(name.dropLast("_FILE".count))
            let key = VariableNames.dotted(plain.dropFirst(Self.bitnamiPrefix.count))
            let isSetting = plain.hasPrefix(Self.bitnamiPrefix) && BrokerConfigs.definition(key) != nil
            guard isSetting || BitnamiConventions.readFromFiles.contains(plain), let file = take(name) else { continue }
            do throws(FileProblem) {
                rest[plain] = try TextFile.read(file.value)
            } catch {
                // The variable may hold a password itself by mistake, so the message leaves out its value.
                throw ConfigurationError(file, "the file that it names cannot be read: \(error)")
            }
        }
    }

    /// The images write each value into a properties file, so its escapes and continuation lines apply.
    private static func unescaped(_ value: String) -> String {
        let lines = value.split(whereSeparator: \.isNewline).map { line in
            line.reversed().prefix { $0 == "\\" }.count % 2 == 1 ? String(line) : "\(line) \\"
        }
        return PropertiesText.entries("key=" + lines.joined(separator: "\n")).first?.value ?? ""
    }
}

/// Turns the name of a variable, without its prefix, into the key of a setting.
struct VariableNames {
    /// In lower case, the shortest first.
    private let listeners: [String]

    init(listenersIn environment: [String: String]) {
        let lists = environment.filter { name, _ in ["_LISTENERS", "_PROTOCOL_MAP", "MARTLET_LISTEN"].contains(where: name.hasSuffix) }
        let named = lists.values.flatMap { ConfigKind.list($0) }.map { $0.prefix { $0 != ":" }.lowercased() }
        listeners = Set(named + ["sasl_plaintext", "sasl_ssl"]).sorted { ($0.count, $0) < ($1.count, $1) }
    }

    /// One underscore is a dot, two are an underscore, and three are a dash.
    static func dotted(_ name: Substring) -> String {
        name.lowercased().replacing("_", with: ".").replacing("...", with: "-").replacing("..", with: "_")
    }

    /// People rarely double the underscores in the name of a listener or a mechanism, so these are also recognised without.
    func key(_ name: Substring) -> String {
        let key = Self.dotted(name)
        guard ListenerSettings.isOwn(key) else { return key }
        func words(_ text: some StringProtocol) -> [String] { String(text).split { "._-".contains($0) }.map(String.init) }
        let all = words(key.dropFirst(ListenerSettings.ownPrefix.count))
        var withMechanism: String?
        for listener in listeners where all.starts(with: words(listener)) {
            let rest = all.dropFirst(words(listener).count).joined(separator: ".").replacing("scram.sha.", with: "scram-sha-")
            guard ListenerSettings.isKnown(rest) else { continue }
            guard ListenerSettings.withMechanism.contains(rest) else { return ListenerSettings.key(rest, of: listener) }
            // The mechanism may be the end of another listener's name.
            withMechanism = ListenerSettings.key(rest, of: listener)
        }
        return withMechanism ?? key
    }
}
