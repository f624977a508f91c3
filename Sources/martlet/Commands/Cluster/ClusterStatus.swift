import ArgumentParser
import KafkaClient

struct ClusterStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the nodes, their leaderships, and leaderless or under-replicated partitions.",
        discussion: """
            Exits with status 1 if the cluster is not healthy, so that scripts can wait until it is fully replicated.

            EXAMPLES
              martlet cluster status
              until martlet cluster status >/dev/null; do sleep 1; done
              martlet cluster status --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let report = try await cluster.withClient { client in try await client.report() }
        switch output {
        case .json: try Console.json(report)
        case .table: for line in report.lines { Console.line(line) }
        }
        if !report.isWell { throw ExitCode(1) }
    }
}
