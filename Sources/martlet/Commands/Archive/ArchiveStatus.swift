import ArgumentParser
import KafkaClient

struct ArchiveStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show how much of each topic is archived, how much is waiting for upload, and why.",
        discussion: """
            This command queries the nodes, so it needs no credentials for the object store. WAITING is the data that would be lost \
            if all nodes lost their disks. Exits with status 1 if a node cannot archive.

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

    func run() async throws {
        let accounts = try await cluster.withClient { client in try await client.accounts() }
        // In steps: as one expression this takes the compiler half a minute.
        var topics: [String: Line] = [:]
        for part in accounts.flatMap(\.account.archives) {
            var line = topics[part.topic] ?? Line(topic: part.topic, bytes: 0, waitingBytes: 0, trouble: nil)
            line.bytes += part.bytes
            line.waitingBytes += part.waitingBytes
            line.trouble = line.trouble ?? part.trouble
            topics[part.topic] = line
        }
        let lines = topics.values.sorted { $0.topic < $1.topic }
        let warnings = accounts.compactMap { NodeArchive($0.account)?.warning(of: $0.node) }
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
