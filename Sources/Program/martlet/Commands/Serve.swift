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
            topics automatically. The nodes of a new cluster, with --peers, wait for `martlet cluster init`.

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

    @OptionGroup var own: ServeFlags

    @Option(name: .customLong("set"), help: ArgumentHelp("Any setting; may be repeated.", valueName: "key=value"))
    var settings: [KeyValue] = []

    func run() async throws {
        let options = try ServeOptions.gather(config: config, flags: flags)
        try options.check()
        try await Server(options).run()
    }

    /// The settings that were given as flags.
    var flags: [Setting] {
        own.values.compactMap { key, value in
            value.map { Setting(key: key.rawValue, value: $0, source: .flag(key.flagName)) }
        } + (nodeId.map { [Setting(key: BrokerConfigs.nodeID.name, value: $0, source: .flag("--node-id"))] } ?? [])
            + settings.map { Setting(key: $0.key, value: $0.value, source: .flag("--set")) }
    }
}

extension ArgumentHelp {
    static func about(_ key: OwnKey) -> ArgumentHelp {
        if case .flag = key.value { return ArgumentHelp(key.documentation) }
        return ArgumentHelp("\(key.documentation)\(key.standard.map { " Default: \($0)." } ?? "")", valueName: key.value.placeholder)
    }

    fileprivate static func about(_ config: ConfigDefinition?, valueName: String) -> ArgumentHelp {
        guard let config else { violated("every flag belongs to a defined setting") }
        return ArgumentHelp("\(config.documentation) Default: \(config.defaultValue ?? "none").", valueName: valueName)
    }
}
