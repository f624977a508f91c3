import ArgumentParser
import ClusterTools

struct CheckBackup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-backup", abstract: "Check whether copies of these nodes' data directories would be a complete backup.",
        discussion: """
            The nodes must together have an in-sync replica of every partition and of the coordinators, which hold the committed \
            offsets. Otherwise the command says what is missing, and exits with status 1. Run it just before you stop the nodes, as a \
            user who may describe all topics.

            EXAMPLES
              martlet cluster check-backup 1
              martlet cluster check-backup 1 4 --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The nodes' ids.") var nodes: [Int32]

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let check = try await cluster.withClient { client in try await BackupCheck.run(of: Set(nodes), client) }
        switch output {
        case .json: try Console.json(check)
        case .table:
            if check.isComplete { Console.line("the backup has every partition and the coordinators") }
            for problem in check.problems { Console.line(problem) }
        }
        if !check.isComplete { throw ExitCode(1) }
    }
}
