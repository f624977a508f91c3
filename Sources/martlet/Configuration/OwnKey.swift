import ClusterMetadata

/// Martlet's own settings, by their names in the file; as flags they have two dashes before them and no dots, as environment variables they are upper
/// case with `MARTLET_` before them.
enum OwnKey: String, CaseIterable {
    case dataDir = "data-dir"
    case listen
    case adminListen = "admin-listen"
    case adminToken = "admin.token"
    case adminTokenFile = "admin.token-file"
    case adminSecurity = "admin.security"
    case consoleListener = "console.listener"
    case consoleCA = "console.ca"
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
    case queueBroker = "seaweedmq.broker"
    case queueFiler = "seaweedmq.filer"
    case cores
    case featureLevelMax = "feature-level-max"
    case logLevel = "log-level"
    case logFormat = "log-format"

    var environmentName: String { "MARTLET_" + rawValue.uppercased().replacing("-", with: "_").replacing(".", with: "_") }

    /// As a flag of `martlet serve`.
    var flagName: String { "--" + rawValue.replacing(".", with: "-") }

    /// Names of Kafka's that say the same.
    var kafkaNames: [String] {
        switch self {
        case .dataDir: [BrokerConfigs.logDirs.name, BrokerConfigs.logDir.name]
        case .listen: [BrokerConfigs.listeners.name]
        case .advertised: [BrokerConfigs.advertisedListeners.name]
        case .peers: ["controller.quorum.voters"]
        case .tlsCertificate: [BrokerConfigs.sslKeystoreLocation.name]
        case .tlsCA: [BrokerConfigs.sslTruststoreLocation.name]
        default: []
        }
    }

    private static let byKafkaName = Dictionary(uniqueKeysWithValues: allCases.flatMap { key in key.kafkaNames.map { ($0, key) } })

    /// The key that a name of Kafka's stands for, if it is one of those that say the same.
    init?(kafka name: String) {
        guard let key = Self.byKafkaName[name] else { return nil }
        self = key
    }
}
