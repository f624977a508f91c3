import ArgumentParser
import KafkaClient
import Quotas

struct ThrottledClients: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "throttled", abstract: "List the clients that were throttled, and for how long.",
        discussion: """
            Each node reports its own clients since it started.

            EXAMPLES
              martlet quotas throttled
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var node: Int32
        var who: String
        var quota: String
        var restedSeconds: Double
    }

    func run() async throws {
        let lines = try await cluster.withClient { client in
            try await NodeAccount.all(from: client).flatMap { node, account in
                account.quotaRests.map { Line(node: node, who: $0.who, quota: $0.quota, restedSeconds: $0.seconds) }
            }
        }
        switch output {
        case .json: try Console.json(lines)
        case .table:
            Console.table(
                ["NODE", "ENTITY", "QUOTA", "THROTTLED"], lines.map { ["\($0.node)", $0.who, $0.quota, "\($0.restedSeconds) s"] })
        }
    }
}
