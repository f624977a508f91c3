import ClusterMetadata

/// Martlet's own settings. The raw value is the key in the configuration file. The flag is that key with a `--` prefix and dashes for dots.
/// The environment variable is the key in upper case with a `MARTLET_` prefix.
package enum OwnKey: String, CaseIterable {
    case dataDir = "data-dir"
    case listen
    case adminListen = "admin-listen"
    case adminToken = "admin.token"
    case adminTokenFile = "admin.token-file"
    case adminSecurity = "admin.security"
    case consoleListener = "console.listener"
    case consoleCA = "console.ca"
    case registryURL = "console.schema-registry.url"
    case registryUser = "console.schema-registry.user"
    case registryPasswordFile = "console.schema-registry.password-file"
    case registryCA = "console.schema-registry.ca"
    case registryListen = "schema-registry.listen"
    case registryListener = "schema-registry.listener"
    case advertised
    case peers
    case peerListen = "peer-listen"
    case peerAdvertised = "peer-advertised"
    case peerSecurity = "peer-security"
    case tlsCertificate = "tls.certificate"
    case tlsKey = "tls.key"
    case tlsCA = "tls.ca"
    case tlsPrincipal = "tls.principal"
    case firstUserName = "first-user.name"
    case firstUserPasswordFile = "first-user.password-file"
    case archive
    case archiveEndpoint = "archive.endpoint"
    case archiveRegion = "archive.region"
    case archiveAddressing = "archive.addressing"
    case archiveCredentials = "archive.credentials"
    case archiveEncryption = "archive.encryption"
    case archiveKMSKey = "archive.kms-key"
    case archiveProxy = "archive.proxy"
    case queueBroker = "seaweedmq.broker"
    case queueFiler = "seaweedmq.filer"
    case queueCA = "seaweedmq.tls.ca"
    case queueCertificate = "seaweedmq.tls.certificate"
    case queueKey = "seaweedmq.tls.key"
    case queueVerifyHostName = "seaweedmq.tls.verify-host-name"
    case queueSigningKeyFile = "seaweedmq.signing-key-file"
    case cores
    case leaderReturnDelay = "leader-return-delay-ms"
    case featureLevelMax = "feature-level-max"
    case acceptDataLoss = "accept-data-loss"
    case joinOnly = "join-only"
    case expectedNodes = "expected-nodes"
    case ephemeral
    case readyFile = "ready-file"
    case logLevel = "log-level"
    case logFormat = "log-format"

    package var environmentName: String { "MARTLET_" + rawValue.uppercased().replacing("-", with: "_").replacing(".", with: "_") }

    /// The flag of `martlet serve` that sets this key.
    package var flagName: String { "--" + rawValue.replacing(".", with: "-") }

    /// The Kafka settings that are aliases of this key.
    var kafkaNames: [String] {
        switch self {
        case .dataDir: [BrokerConfigs.logDirs.name, BrokerConfigs.logDir.name]
        case .listen: [BrokerConfigs.listeners.name]
        case .advertised: [BrokerConfigs.advertisedListeners.name]
        case .peers: [KafkaQuorum.voters]
        case .tlsCertificate: [BrokerConfigs.sslKeystoreLocation.name]
        case .tlsCA: [BrokerConfigs.sslTruststoreLocation.name]
        default: []
        }
    }

    private static let byKafkaName = Dictionary(uniqueKeysWithValues: allCases.flatMap { key in key.kafkaNames.map { ($0, key) } })

    /// The key for which a Kafka setting is an alias; nil if it is not an alias.
    init?(kafka name: String) {
        guard let key = Self.byKafkaName[name] else { return nil }
        self = key
    }
}
