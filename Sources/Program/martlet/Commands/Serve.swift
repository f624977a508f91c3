import ArgumentParser
import ClusterMetadata
import Environment
import NodeConfig
import NodeServer

struct Serve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Run a node.",
        discussion: """
            Without options it runs a single node that serves clients on 127.0.0.1:9092, stores data in ./martlet-data and creates \
            topics automatically.

            Flags override environment variables, which override the configuration file. Each setting below has its own flag, the \
            same name in the file (YAML: data-dir, tls.certificate), and an environment variable such as MARTLET_DATA_DIR. Set all \
            other settings, most of which are Kafka's, with --set num.partitions=6, MARTLET_SET_num_partitions=6, or num.partitions: \
            6 in the file.

            `martlet settings` lists the settings, and `martlet settings retention` lists those about retention.

            EXAMPLES
              martlet serve
              martlet serve --data-dir /var/lib/martlet --listen 0.0.0.0:9092 --advertised broker1.example.com
              martlet serve --node-id 1 --peers 1@10.0.0.1:9094,2@10.0.0.2:9094,3@10.0.0.3:9094 --listen 10.0.0.1:9092 \\
                --tls-certificate node-1.pem --tls-key node-1.key --tls-ca ca.pem
              martlet serve --ephemeral --listen 127.0.0.1:0 --ready-file -
              martlet serve --config /etc/martlet.yaml --set num.partitions=6
              martlet serve --listen PLAINTEXT://127.0.0.1:9092,SSL://0.0.0.0:9093 --tls-certificate node.pem --tls-key node.key
              MARTLET_LISTEN=0.0.0.0:9092 MARTLET_SET_num_partitions=6 martlet serve
            """)

    @Option(
        help: ArgumentHelp("The configuration file: YAML or Kafka's server.properties. Default: $MARTLET_CONFIG.", valueName: "file"),
        completion: .file())
    var config: String?

    @Option(help: .about(BrokerConfigs.nodeID.definition, valueName: "id")) var nodeId: String?

    @Option(help: .about(.dataDir), completion: .directory) var dataDir: String?
    @Option(help: .about(.listen)) var listen: String?
    @Option(help: .about(.advertised)) var advertised: String?
    @Option(help: .about(.adminListen)) var adminListen: String?
    @Option(help: .about(.adminToken)) var adminToken: String?
    @Option(help: .about(.adminTokenFile), completion: .file()) var adminTokenFile: String?
    @Option(help: .about(.adminSecurity)) var adminSecurity: String?
    @Option(help: .about(.consoleListener)) var consoleListener: String?
    @Option(help: .about(.consoleCA), completion: .file()) var consoleCa: String?
    @Option(help: .about(.registryListen)) var schemaRegistryListen: String?
    @Option(help: .about(.registryListener)) var schemaRegistryListener: String?
    @Option(help: .about(.registryURL)) var consoleSchemaRegistryUrl: String?
    @Option(help: .about(.registryUser)) var consoleSchemaRegistryUser: String?
    @Option(help: .about(.registryPasswordFile), completion: .file()) var consoleSchemaRegistryPasswordFile: String?
    @Option(help: .about(.registryCA), completion: .file()) var consoleSchemaRegistryCa: String?
    @Option(help: .about(.peers)) var peers: String?
    @Option(help: .about(.peerListen)) var peerListen: String?
    @Option(help: .about(.peerAdvertised)) var peerAdvertised: String?
    @Option(help: .about(.peerSecurity)) var peerSecurity: String?
    @Option(help: .about(.tlsCertificate), completion: .file()) var tlsCertificate: String?
    @Option(help: .about(.tlsKey), completion: .file()) var tlsKey: String?
    @Option(help: .about(.tlsCA), completion: .file()) var tlsCa: String?
    @Option(help: .about(.tlsPrincipal)) var tlsPrincipal: String?
    @Option(help: .about(.firstUserName)) var firstUserName: String?
    @Option(help: .about(.firstUserPasswordFile), completion: .file()) var firstUserPasswordFile: String?
    @Option(help: .about(.archive)) var archive: String?
    @Option(help: .about(.archiveEndpoint)) var archiveEndpoint: String?
    @Option(help: .about(.archiveRegion)) var archiveRegion: String?
    @Option(help: .about(.archiveAddressing)) var archiveAddressing: String?
    @Option(help: .about(.archiveCredentials)) var archiveCredentials: String?
    @Option(help: .about(.archiveEncryption)) var archiveEncryption: String?
    @Option(help: .about(.archiveKMSKey)) var archiveKmsKey: String?
    @Option(help: .about(.archiveProxy)) var archiveProxy: String?
    @Option(help: .about(.queueBroker)) var seaweedmqBroker: String?
    @Option(help: .about(.queueFiler)) var seaweedmqFiler: String?
    @Option(help: .about(.queueCA), completion: .file()) var seaweedmqTlsCa: String?
    @Option(help: .about(.queueCertificate), completion: .file()) var seaweedmqTlsCertificate: String?
    @Option(help: .about(.queueKey), completion: .file()) var seaweedmqTlsKey: String?
    @Option(help: .about(.queueVerifyHostName)) var seaweedmqTlsVerifyHostName: String?
    @Option(help: .about(.queueSigningKeyFile), completion: .file()) var seaweedmqSigningKeyFile: String?
    @Option(help: .about(.cores)) var cores: String?
    @Option(help: .about(.leaderReturnDelay)) var leaderReturnDelayMs: String?
    @Option(help: .about(.featureLevelMax)) var featureLevelMax: String?
    @Flag(help: ArgumentHelp(OwnKey.ephemeral.about.documentation)) var ephemeral = false
    @Flag(help: ArgumentHelp(OwnKey.acceptDataLoss.about.documentation)) var acceptDataLoss = false
    @Flag(help: ArgumentHelp(OwnKey.joinOnly.about.documentation)) var joinOnly = false
    @Option(help: .about(.expectedNodes)) var expectedNodes: String?
    @Option(help: .about(.readyFile), completion: .file()) var readyFile: String?
    @Option(help: .about(.logLevel)) var logLevel: String?
    @Option(help: .about(.logFormat)) var logFormat: String?

    @Option(name: .customLong("set"), help: ArgumentHelp("Any setting; may be repeated.", valueName: "key=value"))
    var settings: [KeyValue] = []

    func run() async throws {
        let options = try ServeOptions.gather(config: config, flags: flags)
        try options.check()
        try await Server(options).run()
    }

    /// The settings that were given as flags.
    var flags: [Setting] {
        let own: [(OwnKey, String?)] = [
            (.dataDir, dataDir), (.listen, listen), (.adminListen, adminListen), (.adminToken, adminToken),
            (.adminTokenFile, adminTokenFile), (.adminSecurity, adminSecurity), (.advertised, advertised), (.peers, peers),
            (.peerListen, peerListen), (.peerAdvertised, peerAdvertised), (.peerSecurity, peerSecurity), (.tlsCertificate, tlsCertificate),
            (.tlsKey, tlsKey), (.tlsCA, tlsCa), (.tlsPrincipal, tlsPrincipal), (.archive, archive), (.archiveEndpoint, archiveEndpoint),
            (.archiveRegion, archiveRegion), (.queueBroker, seaweedmqBroker), (.queueFiler, seaweedmqFiler), (.cores, cores),
            (.queueCA, seaweedmqTlsCa), (.queueCertificate, seaweedmqTlsCertificate), (.queueKey, seaweedmqTlsKey),
            (.queueVerifyHostName, seaweedmqTlsVerifyHostName), (.queueSigningKeyFile, seaweedmqSigningKeyFile),
            (.logLevel, logLevel), (.firstUserName, firstUserName), (.firstUserPasswordFile, firstUserPasswordFile),
            (.logFormat, logFormat), (.featureLevelMax, featureLevelMax), (.consoleListener, consoleListener), (.consoleCA, consoleCa),
            (.archiveAddressing, archiveAddressing), (.archiveCredentials, archiveCredentials), (.archiveEncryption, archiveEncryption),
            (.archiveKMSKey, archiveKmsKey), (.leaderReturnDelay, leaderReturnDelayMs),
            (.archiveProxy, archiveProxy), (.ephemeral, ephemeral ? "true" : nil), (.readyFile, readyFile),
            (.acceptDataLoss, acceptDataLoss ? "true" : nil), (.joinOnly, joinOnly ? "true" : nil), (.expectedNodes, expectedNodes),
            (.registryListen, schemaRegistryListen), (.registryListener, schemaRegistryListener),
            (.registryURL, consoleSchemaRegistryUrl), (.registryUser, consoleSchemaRegistryUser),
            (.registryPasswordFile, consoleSchemaRegistryPasswordFile), (.registryCA, consoleSchemaRegistryCa),
        ]
        return own.compactMap { key, value in
            value.map { Setting(key: key.rawValue, value: $0, source: .flag(key.flagName)) }
        } + (nodeId.map { [Setting(key: BrokerConfigs.nodeID.name, value: $0, source: .flag("--node-id"))] } ?? [])
            + settings.map { Setting(key: $0.key, value: $0.value, source: .flag("--set")) }
    }
}

extension ArgumentHelp {
    fileprivate static func about(_ key: OwnKey) -> ArgumentHelp {
        let about = key.about
        return ArgumentHelp("\(about.documentation)\(about.standard.map { " Default: \($0)." } ?? "")", valueName: about.value)
    }

    fileprivate static func about(_ config: ConfigDefinition?, valueName: String) -> ArgumentHelp {
        guard let config else { violated("every flag belongs to a defined setting") }
        return ArgumentHelp("\(config.documentation) Default: \(config.defaultValue ?? "none").", valueName: valueName)
    }
}
