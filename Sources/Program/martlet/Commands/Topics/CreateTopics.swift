import ArgumentParser
import enum ClusterMetadata.TopicName
import ClusterTools
import KafkaClient

struct CreateTopics: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create topics.",
        discussion: """
            The command checks all topics first, and creates none if one is invalid.

            EXAMPLES
              martlet topics create orders
              martlet topics create orders payments --partitions 6 --replication-factor 3
              martlet topics create clicks --config retention.ms=1h --config compression.type=zstd
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Topic names.") var names: [String]

    @Option(name: .shortAndLong, help: "Partitions per topic. Default: the cluster's num.partitions.") var partitions: Int32?

    @Option(name: .shortAndLong, help: "The replication factor. Default: the cluster's default.replication.factor.") var replicationFactor:
        Int16?

    @Option(
        name: [.customShort("c"), .customLong("config")],
        help: ArgumentHelp("A topic setting, such as retention.ms=7d or retention.bytes=1GiB; may be repeated.", valueName: "key=value"))
    var configs: [KeyValue] = []

    @Flag(help: "Do not fail if a topic already exists.") var ifNotExists = false

    @Flag(help: "Only check whether the topics can be created.") var validateOnly = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var created: Bool
    }

    func validate() throws { for config in configs { _ = try config.change() } }

    func run() async throws {
        do { try await create() } catch { throw TopicSetting.explained(error, keys: configs.map(\.key)) }
        TopicSetting.noteIneffective(configs.map(\.key))
    }

    private func create() async throws {
        let changes = try configs.map { try $0.change() }
        try await cluster.withClient { client in
            let topics = names.map { NewTopic(name: $0, partitions: partitions, replicationFactor: replicationFactor, configs: changes) }
            if topics.count > 1 { try await check(topics, client) }
            for (name, topic) in zip(names, topics) {
                var isNew = true
                do throws(KafkaClientError) {
                    try await client.createTopics([topic], validateOnly: validateOnly)
                } catch {
                    guard ifNotExists, error.code == .topicAlreadyExists else { throw error }
                    isNew = false
                }
                if isNew, !validateOnly { try await awaitLeaders(of: name, client) }
                switch output {
                case .json: try Console.json(Line(topic: name, created: isNew && !validateOnly))
                case .table: Console.line(validateOnly ? "\(name) can be created" : isNew ? "\(name) created" : "\(name) already exists")
                }
            }
        }
    }

    private func awaitLeaders(of name: String, _ client: KafkaClient) async throws {
        do throws(KafkaClientError) {
            _ = try await client.waitForTopic(name)
        } catch {
            // Create does not imply Describe. The node has already waited for the leaders before it responded.
            guard error.code != .topicAuthorizationFailed else { return }
            throw KafkaClientError.invalid("\(name) was created, but is not ready yet: \(error)")
        }
    }

    private func check(_ topics: [NewTopic], _ client: KafkaClient) async throws {
        var seen: [String: String] = [:]
        for topic in topics {
            if let other = seen.updateValue(topic.name, forKey: TopicName.collisionKey(topic.name)), other != topic.name || !ifNotExists {
                throw CommandRefusal(
                    other == topic.name ? "\(other) is named twice" : "\(other) and \(topic.name) differ only in '.' and '_'")
            }
            do throws(KafkaClientError) {
                try await client.createTopics([topic], validateOnly: true)
            } catch {
                guard ifNotExists, error.code == .topicAlreadyExists else { throw error }
            }
        }
    }
}
