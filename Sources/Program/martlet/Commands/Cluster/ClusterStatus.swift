import ArgumentParser
import ClusterTools
import KafkaClient

struct ClusterStatus: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the nodes, their releases and leaderships, and the cluster's problems.",
        discussion: """
            Prints "all is well" if the cluster would survive the loss of any one node as configured, and nothing is stuck. Otherwise \
            it lists each problem with what to do. Exits with status 1 if something is unavailable or degraded, so that scripts can \
            wait until the cluster is fully replicated. A warning, such as a drained node, leaves the exit status at 0.

            EXAMPLES
              martlet cluster status
              until martlet cluster status >/dev/null; do sleep 1; done
              martlet cluster status --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let report = try await cluster.withClient { client in try await Self.report(of: client) }
        switch output {
        case .json: try Console.json(report)
        case .table: for line in report.lines { Console.line(line) }
        }
        if !report.hasOnlyWarnings { throw ExitCode(1) }
    }

    private static func report(of client: KafkaClient) async throws -> ClusterReport {
        var report = try await client.report()
        guard report.usesArchive else { return report }
        do {
            let names = try await TieredTopic.all(client).filter(\.isReadOnly).map(\.name)
            report.readOnlyTopics = names.isEmpty ? nil : names.sorted()
        } catch {
            Console.note("cannot tell which topics are read-only: \(error)")
        }
        return report
    }
}
