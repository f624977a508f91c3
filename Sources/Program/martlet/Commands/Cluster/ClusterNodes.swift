import ArgumentParser
import ClusterTools
import KafkaClient

struct ClusterNodes: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "nodes", abstract: "List the nodes.",
        discussion: """
            EXAMPLES
              martlet cluster nodes
              martlet cluster nodes --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let report = try await cluster.withClient { client in try await client.report() }
        switch output {
        case .json: try Console.json(report.nodes)
        case .table: for line in report.nodeLines { Console.line(line) }
        }
    }
}
