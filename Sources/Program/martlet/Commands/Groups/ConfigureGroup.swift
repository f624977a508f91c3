import ArgumentParser
import ClusterMetadata
import KafkaClient
import KafkaMessages

struct ConfigureGroup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "configure", abstract: "Show or change a group's settings.",
        discussion: """
            Without changes the command lists the settings. A group can have settings before it exists, and keeps them when it is \
            deleted. Durations may have a unit.

            EXAMPLES
              martlet groups configure mailers
              martlet groups configure mailers --config share.auto.offset.reset=earliest --config share.retry.backoff.ms=5s
              martlet groups configure mailers --dead-letter-topic dlq.mail
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The group's name.") var group: String
    @Option(name: .customLong("config"), help: ArgumentHelp("Set a setting; may be repeated.", valueName: "key=value"))
    var configs: [KeyValue] = []
    @Option(name: .customLong("delete-config"), help: ArgumentHelp("Reset a setting to its default; may be repeated.", valueName: "key"))
    var deleted: [String] = []
    @Option(help: ArgumentHelp("Copy a share group's failed records to this topic, which is created if necessary.", valueName: "topic"))
    var deadLetterTopic: String?
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var name: String
        var value: String?
        var isDefault: Bool
    }

    func validate() throws {
        guard deadLetterTopic == "" else { return }
        throw ValidationError(
            "--dead-letter-topic needs a name; --delete-config \(ShareDeliveryConfigs.deadLetterTopic.name) turns dead letters off")
    }

    func run() async throws {
        var changes = try configs.map { try $0.change() } + deleted.map { ConfigChange(key: $0, value: nil) }
        if let deadLetterTopic {
            changes.append(ConfigChange(key: ShareDeliveryConfigs.deadLetterTopic.name, value: deadLetterTopic))
            let copying = ShareDeliveryConfigs.deadLetterCopyEnable.name
            if !changes.contains(where: { $0.key == copying }) { changes.append(ConfigChange(key: copying, value: "true")) }
        }
        try await cluster.withClient { client in
            let admin = GroupConfigAdmin(client, group: group)
            var lines = changes.map { Line(name: $0.key, value: $0.value, isDefault: $0.value == nil) }
            if changes.isEmpty {
                lines = try await admin.all().map {
                    Line(name: $0.name, value: $0.value, isDefault: $0.configSource != GroupConfigAdmin.ownSource)
                }
            } else {
                // The settings come first, so that a rejected name leaves no topic behind.
                try await admin.alter(changes)
                if let deadLetterTopic { try await prepare(deadLetterTopic, client) }
            }
            switch output {
            case .json: try Console.json(lines)
            case .table:
                Console.table(
                    ["SETTING", "VALUE", "SOURCE"], lines.map { [$0.name, $0.value ?? "-", $0.isDefault ? "default" : "group"] })
            }
        }
    }

    private func prepare(_ topic: String, _ client: KafkaClient) async throws {
        let enable = ConfigChange(key: TopicConfigs.deadLetterGroupEnable.name, value: "true")
        do throws(KafkaClientError) {
            _ = try await client.ensureTopic(NewTopic(name: topic, configs: [enable]))
            let isEnabled = try await client.topicConfigs(topic).contains { $0.name == enable.key && $0.value == enable.value }
            if !isEnabled { try await client.alterTopicConfigs(topic, [enable]) }
        } catch {
            throw KafkaClientError.invalid(
                "\(error). Already changed: the group's settings. Failed records wait until \(topic) has \(enable.key)=true")
        }
    }
}
