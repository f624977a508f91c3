import ArgumentParser
import ClusterTools
import KafkaClient

struct ListReassignments: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reassignments", abstract: "List the partition reassignments in progress, and what blocks them.",
        discussion: """
            EXAMPLES
              martlet topics reassignments
              martlet topics reassignments --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var partition: Int32
        var replicas: [Int32]
        var adding: [Int32]
        var removing: [Int32]
        /// Why it makes no progress.
        var problem: String?
    }

    func run() async throws {
        let layout = try await cluster.withClient { client in try await client.layout() }
        let lines = layout.partitions.compactMap { partition in
            partition.move.map { move in
                Line(
                    topic: partition.place.topic, partition: partition.place.partition, replicas: partition.replicas, adding: move.adding,
                    removing: move.removing, problem: layout.obstacle(to: partition.replicas, for: partition))
            }
        }
        switch output {
        case .json: try Console.json(lines)
        case .table where lines.isEmpty: Console.line("no reassignment is in progress")
        case .table:
            Console.table(
                ["TOPIC", "PARTITION", "TARGET", "ADDING", "REMOVING", "STATE"],
                lines.map { line in
                    [line.topic, "\(line.partition)"] + [line.replicas, line.adding, line.removing].map(ReassignmentOptions.list)
                        + [line.problem.map { "blocked: \($0)" } ?? "moving"]
                })
        }
    }
}
