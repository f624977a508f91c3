import ArgumentParser
import Browsing
import ClusterTools
import DisplayText
import KafkaClient
import KafkaMessages
import NodeConfig

struct DescribeTopics: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Show topics: partitions, leaders, replicas, offsets, sizes and settings.",
        discussion: """
            START is the log start offset. END is the offset that the next record gets. SIZE is the size of one replica.
            For compacted topics, DIRTY is the data not yet compacted, and SAVED is what compaction has removed since the leader's \
            node started. The settings need DescribeConfigs on the topic, and the sizes need Describe on the cluster.

            EXAMPLES
              martlet topics describe orders
              martlet topics describe orders --all-configs --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Topic names.") var names: [String]

    @Flag(help: "Also show settings that have their default value.") var allConfigs = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Partition: Encodable {
        var partition: Int32
        var leader: Int32?
        var leaderEpoch: Int32?
        var replicas: [Int32]
        var inSync: [Int32]
        var offline: [Int32]
        var error: String?
        /// Nil if the leader did not report it.
        var logStart: Int64?
        var logEnd: Int64?
        var bytes: Int64?
        /// Nil: the topic is not compacted.
        var compaction: CompactionState?
    }

    private struct Description: Encodable {
        var topic: String
        var id: String?
        var `internal`: Bool
        var partitions: [Partition]
        /// Nil if the server does not report them to this user.
        var configs: [String: String?]?
        /// See ``InheritedSettings``.
        var inheritedConfigs: [String: String]?
    }

    func run() async throws {
        try await cluster.withClient { client in
            var incomplete: [String] = []
            for name in names {
                let (topic, contents) = try await contents(of: name, waits: incomplete.isEmpty, client)
                let configs = try await configs(of: name, client)
                if !contents.problems.isEmpty { incomplete.append(name) }
                for problem in contents.problems { Console.note("\(name): \(problem)") }
                let description = Description(
                    topic: name, id: topic.id.isZero ? nil : "\(topic.id)", internal: topic.isInternal,
                    partitions: topic.partitions.map {
                        let held = contents.partitions[name]?[$0.index]
                        return Partition(
                            partition: $0.index, leader: $0.leader >= 0 ? $0.leader : nil,
                            leaderEpoch: $0.leaderEpoch >= 0 ? $0.leaderEpoch : nil,
                            replicas: $0.replicas, inSync: $0.inSync, offline: $0.offline, error: $0.error.isNone ? nil : $0.error.name,
                            logStart: held?.start, logEnd: held?.end, bytes: held?.bytes, compaction: held?.compaction)
                    }, configs: configs?.shown, inheritedConfigs: configs?.inherited)
                switch output {
                case .json: try Console.json(description)
                case .table: show(description)
                }
            }
            guard incomplete.isEmpty else {
                throw KafkaClientError.invalid("the offsets of \(incomplete.abridged) are incomplete; `martlet cluster status` shows why")
            }
        }
    }

    /// - Parameter waits: whether to wait briefly for leaders that are being elected.
    private func contents(of name: String, waits: Bool, _ client: KafkaClient) async throws -> (ClusterView.Topic, TopicContents) {
        let deadline = ContinuousClock.now + AvailableOffsets.electionTime(client)
        var isLast = !waits
        while true {
            let topic = try await TopicLookup.existing(name, client)
            let contents = await TopicContents(of: [topic], client)
            if contents.problems.isEmpty || isLast { return (topic, contents) }
            try await Task.sleep(for: client.options.retryBackoff)
            isLast = ContinuousClock.now >= deadline
        }
    }

    private func configs(of name: String, _ client: KafkaClient) async throws -> (shown: [String: String?], inherited: [String: String])? {
        do throws(KafkaClientError) {
            let all = try await client.topicConfigs(name)
            let shown = all.filter { allConfigs || $0.configSource == ConfigSourceName.topic || ($0.configSource < 0 && !$0.isDefault) }
            return (Dictionary(shown.map { ($0.name, $0.value) }) { first, _ in first }, InheritedSettings.among(all))
        } catch {
            switch error {
            case .unsupported: Console.note("\(name): this server does not report topic settings")
            case .refused(.topicAuthorizationFailed, _, _):
                Console.note("\(name): the settings are not shown, because that needs DescribeConfigs on the topic")
            default: throw error
            }
            return nil
        }
    }

    private func show(_ description: Description) {
        Console.line("\(description.topic)  id \(description.id ?? "-")  partitions \(description.partitions.count)")
        for (key, value) in (description.configs ?? [:]).sorted(by: { $0.key < $1.key }) {
            Console.line("  \(key) = \(value ?? "(hidden)")")
        }
        func list(_ nodes: [Int32]) -> String { nodes.isEmpty ? "-" : nodes.map(String.init).joined(separator: ",") }
        let isCompacted = description.partitions.contains { $0.compaction != nil }
        func size(_ bytes: Int64?) -> String { bytes.map(ByteSize.rounded) ?? "-" }
        Console.table(
            ["PARTITION", "LEADER", "EPOCH", "REPLICAS", "IN SYNC", "OFFLINE", "START", "END", "SIZE"]
                + (isCompacted ? ["DIRTY", "SAVED", "COMPACTED"] : []),
            description.partitions.map { partition in
                func text(_ number: (some CustomStringConvertible)?, _ otherwise: String = "-") -> String {
                    number?.description ?? otherwise
                }
                var cells: [String] = [text(partition.partition), text(partition.leader, "none"), text(partition.leaderEpoch)]
                cells += [list(partition.replicas), list(partition.inSync), list(partition.offline)]
                cells += [text(partition.logStart), text(partition.logEnd), size(partition.bytes)]
                guard isCompacted else { return cells }
                let last = partition.compaction?.lastMs.map { LogTime.text(seconds: Int($0 / 1000), milliseconds: Int($0 % 1000)) }
                cells += [size(partition.compaction?.dirtyBytes), size(partition.compaction?.savedBytes), last ?? "-"]
                return cells
            })
    }
}

/// Where a setting's value comes from, by Kafka's numbers (KIP-226).
enum ConfigSourceName {
    static let topic: Int8 = 1
    static let node: Int8 = 2
    static let allNodes: Int8 = 3
}
