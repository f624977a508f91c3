import ArgumentParser
import ClusterHealth
import ClusterTools
import Environment
import KafkaClient
import NodeConfig

struct ArchiveStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show how much of each topic is archived, how much is waiting for upload, and why.",
        discussion: """
            This command queries the nodes, so it needs no credentials for the object store. WAITING is the data that would be lost \
            if all nodes lost their disks. Exits with status 1 if a node cannot archive, if objects are missing, or if the \
            recovery point is overdue. A read-only topic is a rehearsal: it uploads nothing.

            EXAMPLES
              martlet archive status
              martlet archive status --output json
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var bytes: Int64
        var waitingBytes: Int64
        var trouble: String?
        /// nil in place of false.
        var readOnly: Bool?
    }

    /// The problems of the archive as a whole, with the state that each gives to the topics. The worst comes first.
    private static let problemStates: [(kind: NodeProblem.Kind, state: String)] = [
        (.archiveNotOwned, "not owned"), (.archiveMisplaced, "not owned"), (.archiveAhead, "not owned"),
        (.restoreIncomplete, "incomplete"), (.archiveIncomplete, "incomplete"), (.archiveNotRestorable, "failing"),
        (.recoveryPointStalled, "failing"),
    ]

    func run() async throws {
        let (accounts, enabled, nodes) = try await cluster.withClient { client in
            (try await NodeAccount.all(from: client), try await TieredTopic.all(client), try await client.wholeCluster().brokers.count)
        }
        // In steps: as one expression this takes the compiler half a minute.
        var topics: [String: Line] = [:]
        // The nodes report a topic only some time after its partitions have leaders.
        for topic in enabled {
            topics[topic.name] = Line(topic: topic.name, bytes: 0, waitingBytes: 0, readOnly: topic.isReadOnly ? true : nil)
        }
        for part in accounts.flatMap(\.account.archives) {
            var line = topics[part.topic] ?? Line(topic: part.topic, bytes: 0, waitingBytes: 0, trouble: nil)
            line.bytes += part.bytes
            line.waitingBytes += part.waitingBytes
            line.trouble = line.trouble ?? part.trouble
            topics[part.topic] = line
        }
        let lines = topics.values.sorted { $0.topic < $1.topic }
        var warnings: [String] = []
        var reported: Set<String> = []
        // A node that leaves the archive alone says why, and what to do. That its uploads fail adds nothing.
        for (node, account) in accounts {
            if let bar = account.problems.first(where: { HealthProblem.Kind($0.kind).barsArchive }) {
                if reported.insert(bar.text).inserted { warnings.append("node \(node): \(bar.text): \(bar.remedy)") }
            } else if let facts = NodeArchive(account)?.facts, let warning = facts.warning(of: NodeID(node)) {
                warnings.append(warning)
                if let failure = facts.failure { reported.insert(failure) }
            }
        }
        var kinds: Set<String> = []
        let troubles = lines.compactMap(\.trouble)
        for (node, account) in accounts {
            let problems = account.problems.filter { problem in Self.problemStates.contains { $0.kind.rawValue == problem.kind } }
            // Objects that one topic lacks say nothing about the other topics.
            let explained: HealthProblem.Kind? = account.archives.contains { $0.trouble != nil } ? .archiveIncomplete : nil
            for problem in problems where problem.kind != explained?.rawValue { kinds.insert(problem.kind) }
            let unsaid = problems.filter { reported.insert($0.text).inserted }
            warnings += unsaid.map { "node \(node): \($0.text): \($0.remedy)" }
        }
        var shared: String? = Self.problemStates.first { kinds.contains($0.kind.rawValue) }?.state
        if shared == nil, troubles.isEmpty, !warnings.isEmpty { shared = "failing" }
        func state(of line: Line) -> String { line.trouble != nil ? "failing" : line.readOnly == true ? "read-only" : shared ?? "healthy" }
        switch output {
        case .json: try Console.json(lines)
        case .table where lines.isEmpty:
            Console.line("no topic is archived: set remote.storage.enable=true on a topic to enable tiered storage")
            for warning in warnings { Console.line(warning) }
        case .table:
            Console.table(
                ["TOPIC", "ARCHIVED", "WAITING", "STATE"],
                lines.map { [$0.topic, ByteSize.rounded($0.bytes), ByteSize.rounded($0.waitingBytes), state(of: $0)] })
            if lines.contains(where: { $0.readOnly == true }) {
                Console.line("read-only topics are rehearsals: they read the archive, and their new records are not archived")
            }
            for warning in warnings { Console.line(warning) }
        }
        if accounts.count < nodes { throw KafkaClientError.invalid("the status covers only \(accounts.count) of \(nodes) nodes") }
        if !warnings.isEmpty { throw ExitCode(1) }
    }
}
