import Authorization
import ClusterHealth
import ClusterMetadata
package import Environment
package import Gateway
package import Node
import Platform

/// The validated, complete configuration of `martlet serve`.
package struct ServeOptions {
    package var dataDirectory = NodeDefaults.dataDirectory
    /// Whether the data ends with the process.
    package var isEphemeral = false
    /// The value of `join-only`; nil for the default, which ``joinsOnly`` has.
    private var joinOnlySetting: Bool?
    /// How many nodes must have connected before a cluster is bootstrapped, including this one.
    package var expectedNodes = 1
    /// Where to report the ports once the node serves clients; `-` for standard output.
    package var readyFile: String?
    /// Where clients connect; at least one.
    package var listeners = [ListenerOptions.standard]
    package var admin = AdminOptions()
    /// Nil if the console is disabled.
    package var console: ConsoleOptions?
    /// Nil if the schema registry is off.
    package var registry: RegistryPortOptions?
    /// The nodes that bootstrap the cluster, which need not include this one. Empty for a single-node cluster.
    package var peers = PeerList()
    /// The bind address for other nodes. For the default, see ``peerAddresses()``.
    var peerListen: HostPort?
    /// The address advertised to other nodes. For the default, see ``peerAddresses()``.
    var peerAdvertised: HostPort?
    /// TLS between nodes; nil for plaintext.
    package var peerTLS: TLSOptions?
    /// Whether the nodes use TLS between them only because a Kafka configuration has stores, which may be meant for clients.
    package var isPeerTLSInferred = false
    /// Whether `tls.crl` replaces the saved revocation lists at this start.
    package var acceptsRevocationLists = false
    /// Nil without tiered storage.
    package var archive: ArchiveOptions?
    package var queue: QueueOptions?
    /// The number of event loops; nil to derive it from the machine.
    package var cores: Int?
    package var logLevel = LogLevel.info
    package var logFormat = LogFormat.text
    package var auditedEvents: Set<AuditEvent.Kind> = [.change]
    /// Nil for standard error.
    package var auditFile: String?
    package var node = NodeConfiguration()
    /// The settings that name files, which must be readable.
    var files: [Setting] = []
    /// All configured settings, sorted by name.
    package var given: [Setting] = []
    /// Why the node must not start, although each setting is valid.
    var refusals: [AccessPolicy.Refusal] = []
    /// Warnings to log at startup.
    package var warnings: [String] = []
    /// Whether the node is configured like one of Kafka's images.
    package var replacesKafka = false
    /// Whether the node runs in Martlet's container image.
    package var isInContainer = false
    /// Settings that only Kafka has.
    private var kafkaOnly: [String] = []

    init() {}

    /// - Parameter places: the settings of each source, in order of precedence: flags, environment, file.
    init(places: [[Setting]]) throws(ConfigurationError) {
        let effective = try SettingReader(places).settings
        given = effective.sorted { $0.key < $1.key }.map(\.value)
        // Sorted by name, so that the same error is reported every time when there are several.
        for (key, setting) in effective.sorted(by: { $0.key < $1.key }) where !ListenerSettings.isOwn(key) && !ConfigProviders.isOwn(key) {
            if let own = OwnKey(rawValue: key) {
                try set(own, setting)
            } else if !TLSSource.isText(key) {
                try set(setting, hasPeers: effective[OwnKey.peers.rawValue] != nil)
            }
        }
        if let problem = BrokerConfigs.problem(together: node.settings) {
            // The message begins with the key of the offending setting.
            let setting = effective.values.first { problem.message.hasPrefix("\($0.key)=") }
            throw setting.map { ConfigurationError($0, problem.message) } ?? ConfigurationError(problem.message)
        }
        var settings = ListenerSettings(effective)
        listeners = try settings.listeners()
        warnings += try ProxySettings.apply(effective, to: &listeners)
        for listener in listeners { node.logins[ListenerName(listener.name)] = listener.login }
        node.authorization = try Authorizer.Settings.read(effective, warnings: &warnings)
        if let (listen, _) = try peerAddresses() {
            let isLocal = ([listen] + peers.peers.map(\.address)).allSatisfy(\.host.isLoopbackHost)
            switch try KafkaQuorum(settings, peers: peers, node: node.id, areLocal: isLocal) {
            case .asPeers: peerTLS = try settings.peers(areLocal: isLocal)
            case .alone: peers = PeerList()
            case .plaintext(let warning): warnings.append(warning)
            }
            isPeerTLSInferred = peerTLS != nil && KafkaQuorum.voters(in: effective) != nil
        }
        registry = try RegistryPortOptions(effective, listeners)
        node.servesRegistry = registry != nil
        node.security = try NodeSecurity(self, settings)
        if let unsafe = node.security.flatMap({ SecurityFindings.anonymousSuperUser($0, in: nil) }) {
            warnings.append("UNSAFE: \(unsafe.text); \(unsafe.remedy)")
        }
        let policy = try AccessPolicy(effective, hasPeerPort: try peerAddresses() != nil)
        refusals = policy.refusals
        admin = try settings.admin(isProtected: policy.isProtected)
        console = try ConsoleOptions(effective, listeners, admin: admin.listen, peerHosts: peers.peers.map(\.address.host))
        warnings += settings.warnings
        files = settings.files(used: listeners.compactMap(\.tls) + [peerTLS, admin.tls].compactMap(\.self))
        let idle = (node.settings.keys.filter { BrokerConfigs.definition($0)?.effect == .stored } + kafkaOnly).sorted()
        if !idle.isEmpty { warnings.append("without effect in Martlet: \(idle.joined(separator: ", "))") }
    }

    /// Accepts sizes with units, such as `2GiB`. The cluster's settings store them as plain numbers, as in Kafka.
    private static func normalized(_ setting: Setting, _ definition: ConfigDefinition) throws(ConfigurationError) -> String {
        let size = definition.unit == .bytes ? ByteSize(setting.value) : nil
        do throws(ConfigProblem) {
            return try definition.normalized(size.map { "\($0.bytes)" } ?? setting.value)
        } catch {
            throw ConfigurationError(
                setting,
                definition.unit == .bytes ? "\(error.message); sizes such as 64KiB, 64MiB or 1GiB are also accepted" : error.message)
        }
    }

    private mutating func set(_ key: OwnKey, _ setting: Setting) throws(ConfigurationError) {
        let value = setting.value
        switch key {
        case .dataDir:
            guard !value.isEmpty else { throw ConfigurationError(setting, allowed: key.allowed) }
            guard setting.key != BrokerConfigs.logDirs.name || !value.contains(",") else {
                throw ConfigurationError(setting, allowed: "one directory: multiple log directories are not supported")
            }
            dataDirectory = value
        case .listen: node.settings["listeners"] = value
        case .advertised: node.settings[BrokerConfigs.advertisedListeners.name] = value
        case .tlsCertificate: node.settings[BrokerConfigs.sslKeystoreLocation.name] = value
        case .tlsCA: node.settings[BrokerConfigs.sslTruststoreLocation.name] = value
        case .peers: peers = try PeerList(setting)
        case .peerListen: peerListen = try ListenAddress.read(setting, portNeeded: true)
        case .peerAdvertised: peerAdvertised = try ListenAddress.read(setting, portNeeded: true)
        case .cores:
            guard let count = Int(value), (1...256).contains(count) else { throw ConfigurationError(setting, allowed: key.allowed) }
            cores = count
        case .leaderReturnDelay:
            guard let delay = Int(value), (0...3_600_000).contains(delay) else {
                throw ConfigurationError(setting, allowed: key.allowed)
            }
            node.leaderReturnDelay = .milliseconds(delay)
        case .featureLevelMax:
            let known = FeatureLevel.known
            guard let level = Int16(value).map(FeatureLevel.init), level >= known.lowerBound else {
                let allowed = "\(known.lowerBound) or more. To leave a lower level, \(FeatureLevel.waysFromOlderReleases)"
                throw ConfigurationError(setting, allowed: allowed)
            }
            guard level < known.upperBound else { break }
            node.features = known.lowerBound...level
            warnings.append(
                "\(key.rawValue): this node supports no feature level above \(level), although its release supports \(known.upperBound)")
        case .ephemeral, .acceptDataLoss, .acceptRevocationLists, .joinOnly:
            guard let isOn = Bool(value.lowercased()) else { throw ConfigurationError(setting, allowed: key.allowed) }
            setSwitch(key, to: isOn)
        case .expectedNodes:
            guard let count = Int(value), count >= 1 else { throw ConfigurationError(setting, allowed: key.allowed) }
            expectedNodes = count
        case .readyFile:
            guard !value.isEmpty else { throw ConfigurationError(setting, allowed: key.allowed) }
            readyFile = value
        case .logLevel:
            guard let level = LogLevel(name: value) else { throw ConfigurationError(setting, allowed: key.allowed) }
            logLevel = level
        case .logFormat:
            guard let format = LogFormat(rawValue: value) else { throw ConfigurationError(setting, allowed: key.allowed) }
            logFormat = format
        case .auditEvents:
            let names = value == "none" ? [] : value.split { $0 == "," || $0 == " " }
            let kinds = names.compactMap { AuditEvent.Kind(rawValue: String($0)) }
            guard kinds.count == names.count, value == "none" || !kinds.isEmpty else {
                throw ConfigurationError(setting, allowed: key.allowed)
            }
            auditedEvents = Set(kinds)
        case .auditFile:
            guard !value.isEmpty, value != "-" else { throw ConfigurationError(setting, allowed: key.allowed) }
            auditFile = value
        default: break  // The part that the setting belongs to, such as ArchiveOptions, reads it together with its others.
        }
    }

    private mutating func setSwitch(_ key: OwnKey, to isOn: Bool) {
        switch key {
        case .ephemeral: isEphemeral = isOn
        case .joinOnly: joinOnlySetting = isOn
        default:
            if key == .acceptDataLoss { node.acceptsDataLoss = isOn } else { acceptsRevocationLists = isOn }
            if isOn { warnings.append("\(key.rawValue): remove this setting after this start") }
        }
    }

    private mutating func set(_ setting: Setting, hasPeers: Bool) throws(ConfigurationError) {
        if try LimitKeys.set(setting, in: &node.limits) { return }
        guard let definition = BrokerConfigs.definition(setting.key) else {
            switch KafkaOnly(setting, hasPeers: hasPeers) {
            case .idle?: return kafkaOnly.append(setting.key)
            case .ignored(let why)?: return warnings.append("\(setting.key) has no effect in Martlet: \(why)")
            case .refused(let instead)?: throw ConfigurationError(setting, "\(setting.key) is not supported: \(instead)")
            case nil: break
            }
            let near = Spelling.suggestion(for: setting.key, among: SettingTable.names)
            throw ConfigurationError(setting, "\(setting.key) is not a known setting\(near)")
        }
        guard definition.update != .ofNode, definition.update != .ofCluster else {
            throw ConfigurationError(
                setting, "\(setting.key) is stored in the cluster's metadata and cannot be set here: see martlet cluster --help")
        }
        let value = try Self.normalized(setting, definition)
        node.settings[setting.key] = value
        switch setting.key {
        case BrokerConfigs.nodeID.name, BrokerConfigs.brokerID.name:
            // `broker.id=-1` asks Kafka to generate an id. Martlet keeps the default id instead.
            if let number = Int32(value), number >= 0 { node.id = NodeID(number) }
            node.settings[BrokerConfigs.nodeID.name] = "\(node.id)"
        case BrokerConfigs.brokerRack.name: node.rack = value.isEmpty ? nil : value
        default: break
        }
    }
}

extension ServeOptions {
    /// Whether an empty data directory leads to a new cluster only through `martlet cluster init`.
    ///
    /// By default that holds for every node that other nodes can reach. The exceptions have no data to keep, or stand in for a Kafka
    /// image or a single broker, which people start without such a step.
    package var joinsOnly: Bool {
        if let joinOnlySetting { return joinOnlySetting }
        guard !isEphemeral, !replacesKafka else { return false }
        guard peerListen == nil else { return true }
        let isSingleBroker = peers.others(than: node.id).isEmpty && given.contains { $0.key == KafkaQuorum.voters }
        return !peers.isEmpty && !isSingleBroker
    }

    /// This node's bind address and advertised address for other nodes. Both come from the list of peers, unless they are set explicitly.
    /// Nil if this node has no peers.
    package func peerAddresses() throws(ConfigurationError) -> (listen: HostPort, advertised: HostPort)? {
        let listed = peers.address(of: node.id)
        guard let listen = peerListen ?? listed else {
            guard peers.peers.isEmpty else {
                throw ConfigurationError(
                    "peers lists nodes \(peers.peers.map { "\($0.node)" }.joined(separator: ", ")), but this is node \(node.id): set node.id to one of "
                        + "them, or, to join them, set peer-listen to the address where they can reach this node")
            }
            return nil
        }
        return (listen, peerAdvertised ?? listed ?? listen)
    }
}
