import ArgumentParser
import ClusterMetadata
import ClusterTools
import KafkaClient
import NodeConfig

struct ConfigureCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "configure", abstract: "Change node settings at run time, or show the dynamic settings.",
        discussion: """
            A change applies to all nodes unless you give --node. `martlet settings` lists the settings and shows which of them can \
            change at run time.

            EXAMPLES
              martlet cluster configure
              martlet cluster configure log.retention.ms=1d num.partitions=6
              martlet cluster configure --node 2 max.connections=5000
              martlet cluster configure --node 1 advertised.listeners=PLAINTEXT://localhost:32768
              martlet cluster configure --delete log.retention.ms
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("Settings.", valueName: "key=value")) var settings: [KeyValue] = []

    @Option(
        name: .customLong("delete"),
        help: ArgumentHelp("A setting to reset to the value that the nodes were started with.", valueName: "key"))
    var deleted: [String] = []

    @Option(help: "Only the node with this id.") var node: [Int32] = []

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var setting: String
        var value: String?
    }

    /// Rejects Martlet's own settings and limits, which a node reads only when it starts. The catch-up rate is the exception.
    static func requireDynamic(_ keys: [String]) throws(CommandRefusal) {
        let keys = keys.filter { $0 != BrokerConfigs.catchUpRate.name }
        guard let key = keys.first(where: { LimitKeys.all[$0] != nil || OwnKey(rawValue: $0) != nil }) else { return }
        throw CommandRefusal(
            "\(key) cannot change at run time: set it in the configuration of each node, and do a rolling restart (martlet cluster upgrade)"
        )
    }

    func validate() throws { try requireSingleValue(node, of: "--node") }

    func run() async throws {
        let node: Int32? = self.node.first
        let advertised = BrokerConfigs.advertisedListeners.name
        let changes = try (settings.map { try $0.change() } + deleted.map { ConfigChange(key: $0, value: nil) }).map { change in
            change.key == OwnKey.advertised.rawValue ? ConfigChange(key: advertised, value: change.value) : change
        }
        try Self.requireDynamic(changes.map(\.key))
        let whose = node.map { "node \($0)" } ?? "all nodes"
        let isCordon = changes == [ConfigChange(key: BrokerConfigs.cordonedLogDirs.name, value: "*")]
        try await cluster.withClient { client in
            if isCordon || changes.contains(where: { $0.key == advertised }) {
                // Both are remedies for a node whose address leads nowhere from here, so use only the bootstrap address.
                try await client.alterNodeConfigs(node, changes, at: .any)
                return try show(changes, of: whose)
            }
            if node != nil {
                try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }.requireDirectListener()
            }
            if !changes.isEmpty { try await client.alterNodeConfigs(node, changes, at: node.map { .node($0) } ?? .controller) }
            let lines: [Line]
            do throws(KafkaClientError) {
                let source = node == nil ? ConfigSourceName.allNodes : ConfigSourceName.node
                lines = try await client.nodeConfigs(node).filter { $0.configSource == source }.map {
                    Line(setting: $0.name, value: $0.value)
                }
            } catch {
                guard !changes.isEmpty else { throw error }
                return Console.note("the settings of \(whose) were changed, but cannot be listed: \(error)")
            }
            switch output {
            case .json: try Console.json(lines)
            case .table where lines.isEmpty: Console.line("nothing is set for \(whose): the startup settings apply")
            case .table:
                Console.line("set for \(whose):")
                Console.table(["SETTING", "VALUE"], lines.map { [$0.setting, $0.value ?? "(hidden)"] })
            }
        }
    }

    private func show(_ changes: [ConfigChange], of whose: String) throws {
        if output == .json { return try Console.json(changes.map { Line(setting: $0.key, value: $0.value) }) }
        for change in changes { Console.line("\(whose): \(change.key) is \(change.value ?? "reset to its startup value")") }
    }
}
