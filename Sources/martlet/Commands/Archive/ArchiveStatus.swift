import ArgumentParser
import ClusterHealth
import ClusterMetadata
import ClusterTools
import Environment
import KafkaClient
import KafkaMessages
import NodeConfig

struct ArchiveStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show how much of each topic is archived, how much is waiting for upload, and why.",
        discussion: """
            This command queries the nodes, so it needs no credentials for the object store. WAITING is the data that would be lost \
            if all nodes lost their disks. Exits with status 1 if a node cannot archive, if objects are missing, or if the \
            recovery point is overdue.

            EXAMPLES
              martlet archive status
              martlet archive status --output json
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var bytes: Int64
        var waitingBytes: Int64
        var trouble: String?
    }

    private static let problemKinds = [NodeProblem.Kind.archiveIncomplete, .archiveMisplaced, .archiveNotOwned, .recoveryPointStalled]
        .map(\.rawValue)

    /// Topics whose settings are read with one request.
    private static let topicsPerRequestMax = 1000

    /// The topics with tiered storage, among those whose settings this user may read. The nodes report a topic only some time after its
    /// partitions have leaders.
    private static func enabledTopics(_ client: KafkaClient) async throws -> [String] {
        let setting = TopicConfigs.remoteStorageEnable.name
        let names = try await client.cluster(topics: nil).topics.map(\.name)
        var enabled: [String] = []
        for first in stride(from: 0, to: names.count, by: topicsPerRequestMax) {
            var request = DescribeConfigsRequest()
            request.resources = names[first...].prefix(topicsPerRequestMax).map { name in
                .with { ($0.resourceType, $0.resourceName, $0.configurationKeys) = (2, name, [setting]) }
            }
            for result in try await client.send(request, to: .any).results {
                if result.configs.contains(where: { $0.name == setting && $0.value == "true" }) { enabled.append(result.resourceName) }
            }
        }
        return enabled
    }

    func run() async throws {
        let (accounts, enabled) = try await cluster.withClient { client in
            (try await client.accounts(), try await Self.enabledTopics(client))
        }
        // In steps: as one expression this takes the compiler half a minute.
        var topics: [String: Line] = [:]
        for name in enabled { topics[name] = Line(topic: name, bytes: 0, waitingBytes: 0, trouble: nil) }
        for part in accounts.flatMap(\.account.archives) {
            var line = topics[part.topic] ?? Line(topic: part.topic, bytes: 0, waitingBytes: 0, trouble: nil)
            line.bytes += part.bytes
            line.waitingBytes += part.waitingBytes
            line.trouble = line.trouble ?? part.trouble
            topics[part.topic] = line
        }
        let lines = topics.values.sorted { $0.topic < $1.topic }
        var warnings = accounts.compactMap { NodeArchive($0.account)?.facts.warning(of: NodeID($0.node)) }
        for (node, account) in accounts {
            let texts = account.problems.filter { Self.problemKinds.contains($0.kind) }.map(\.text)
            warnings += texts.filter { text in !warnings.contains { $0.contains(text) } }.map { "node \(node): \($0)" }
        }
        switch output {
        case .json: try Console.json(lines)
        case .table where lines.isEmpty:
            Console.line("no topic is archived: set remote.storage.enable=true on a topic to enable tiered storage")
        case .table:
            Console.table(
                ["TOPIC", "ARCHIVED", "WAITING", "STATE"],
                lines.map {
                    [$0.topic, ByteSize.rounded($0.bytes), ByteSize.rounded($0.waitingBytes), $0.trouble == nil ? "healthy" : "failing"]
                })
            for warning in warnings { Console.line(warning) }
        }
        if !warnings.isEmpty { throw ExitCode(1) }
    }
}
