import ArgumentParser
import ClusterTools
import KafkaClient

struct DeleteTopics: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete topics and all their records.",
        discussion: """
            This cannot be undone. If one of the topics does not exist, none is deleted, unless you give --if-exists. \
            On a terminal the command asks for confirmation, unless you give --execute.

            EXAMPLES
              martlet topics delete orders
              martlet topics delete orders payments --if-exists
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "Topic names.") var names: [String]

    @Flag(help: "Do not fail if a topic does not exist.") var ifExists = false

    @OptionGroup var confirmation: Confirmation

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var deleted: Bool
        /// Only in a dry run.
        var wouldDelete: Bool?
    }

    private func preview(_ view: ClusterView) throws {
        for topic in view.topics {
            let exists = topic.error != .unknownTopicOrPartition
            switch output {
            case .json: try Console.json(Line(topic: topic.name, deleted: false, wouldDelete: exists))
            case .table: Console.line(exists ? "\(topic.name) would be deleted" : "\(topic.name) does not exist")
            }
        }
        Console.note("nothing was changed. The cluster checks ACLs and internal topics only when it deletes")
    }

    func run() async throws {
        try await cluster.withClient { client in
            var seen: Set<String> = []
            let names = names.filter { seen.insert($0).inserted }
            if names.count > 1 || confirmation.dryRun || confirmation.isRequired {
                let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: names) }
                for topic in view.topics where topic.error != .leaderNotAvailable && !(ifExists && topic.error == .unknownTopicOrPartition)
                {
                    try topic.error.require("topic \(topic.name)", nil)
                    try await RecordDeletion.requireUnprotected(topic.name, client)
                }
                if confirmation.dryRun { return try preview(view) }
                let existing = view.topics.filter { $0.error != .unknownTopicOrPartition }.map(\.name).joined(separator: ", ")
                if !existing.isEmpty { try confirmation.require("Delete \(existing) and all records? This cannot be undone.") }
            }
            for name in names {
                var wasThere = true
                do throws(KafkaClientError) {
                    try await client.deleteTopics([name])
                } catch {
                    guard ifExists, error.code == .unknownTopicOrPartition else { throw error }
                    wasThere = false
                }
                switch output {
                case .json: try Console.json(Line(topic: name, deleted: wasThere))
                case .table: Console.line(wasThere ? "\(name) deleted" : "\(name) does not exist")
                }
            }
        }
    }
}
