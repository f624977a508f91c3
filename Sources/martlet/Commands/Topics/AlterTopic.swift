import ArgumentParser
import KafkaClient

struct AlterTopic: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alter", abstract: "Add partitions to a topic, or change its settings.",
        discussion: """
            EXAMPLES
              martlet topics alter orders --partitions 12
              martlet topics alter orders --config retention.ms=86400000 --delete-config segment.bytes
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The topic's name.") var name: String

    @Option(help: "The new partition count; it cannot decrease. Keys may then map to different partitions.") var partitions: Int32?

    @Option(name: .customLong("config"), help: ArgumentHelp("A setting; may be repeated.", valueName: "key=value"))
    var configs: [KeyValue] = []

    @Option(name: .customLong("delete-config"), help: ArgumentHelp("A setting to reset to its default.", valueName: "key"))
    var deletedConfigs: [String] = []

    @Option(help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var partitions: Int32?
        var set: [String]
        var deleted: [String]
    }

    func validate() throws {
        if partitions == nil, configs.isEmpty, deletedConfigs.isEmpty {
            throw ValidationError("nothing to change: name --partitions, --config or --delete-config")
        }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let changes = configs.map(\.change) + deletedConfigs.map { ConfigChange(key: $0, value: nil) }
            if !changes.isEmpty { try await client.alterTopicConfigs(name, changes) }
            if let partitions { try await client.createPartitions(name, count: partitions) }
            switch output {
            case .json:
                try Console.json(Line(topic: name, partitions: partitions, set: configs.map(\.key), deleted: deletedConfigs))
            case .table: Console.line("\(name) changed")
            }
        }
    }
}
