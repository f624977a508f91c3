import ArgumentParser
import ClusterTools
import KafkaClient

struct ListTransactions: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the transactional ids.",
        discussion: """
            EXAMPLES
              martlet transactions list
              martlet transactions list --open
              martlet transactions list --state PrepareCommit --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(
        name: .customLong("state"),
        help:
            "Only ids in this state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort; may be repeated.")
    var states: [String] = []

    @Flag(help: "Only ids with an open transaction. Also shows its age and partitions.") var open = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func validate() throws {
        if open, !states.isEmpty { throw ValidationError("--open and --state exclude each other") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let lines =
                open
                ? try await client.openTransactions().map { TransactionLine($0) }.sorted { $0.openForMs ?? 0 > $1.openForMs ?? 0 }
                : try await client.listTransactions(states: states).map { TransactionLine($0) }
            switch output {
            case .json: try Console.json(lines)
            case .table:
                Console.table(
                    ["TRANSACTIONAL ID", "STATE", "PRODUCER", "COORDINATOR"] + (open ? ["OPEN FOR", "PARTITIONS"] : []),
                    lines.map { line in
                        [line.id, line.state, "\(line.producer)", "\(line.coordinator)"]
                            + (open
                                ? [line.openForMs.map(RebalanceSummary.span) ?? "-", line.partitions?.joined(separator: " ") ?? "-"] : [])
                    })
            }
        }
    }
}
