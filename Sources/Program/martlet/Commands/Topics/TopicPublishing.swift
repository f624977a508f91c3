import ArgumentParser
import ClusterTools
import Foundation
import KafkaClient

struct TopicPublishing: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "publishing", abstract: "Show or reset how far a topic is published to SeaweedMQ.",
        discussion: """
            A partition's position is the first offset that SeaweedMQ is not known to have stored. Skipped records were deleted before \
            they were published. Every reset clears their count. Without --execute, a reset is only shown.

            The command needs Describe on the cluster, and Describe and DescribeConfigs on the topic. A reset also needs AlterConfigs on \
            the topic.

            EXAMPLES
              martlet topics publishing orders
              martlet topics publishing orders --to-earliest --execute
              martlet topics publishing orders:0 --to-offset 1000 --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("A topic, or some of its partitions.", valueName: "topic[:p,...]")) var topic: TopicSelection

    @Flag(help: "Publish all records again.") var toEarliest = false

    @Flag(help: "Publish only new records.") var toLatest = false

    @Option(help: ArgumentHelp("Publish from this offset on.", valueName: "offset")) var toOffset: [Int64] = []

    @Flag(help: "Keep the position, and only clear the count of skipped records.") var acceptLoss = false

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var topic: String
        var destination: String
        var executed: Bool
        var partitions: [PublishedPositions.Partition]
    }

    private var targets: [PublishedPositions.Target] {
        var targets = toOffset.map(PublishedPositions.Target.offset)
        if toEarliest { targets.append(.earliest) }
        if toLatest { targets.append(.latest) }
        if acceptLoss { targets.append(.current) }
        return targets
    }

    func validate() throws {
        if targets.count > 1 || mode.execute && targets.isEmpty {
            throw ValidationError("name one of --to-earliest, --to-latest, --to-offset and --accept-loss")
        }
    }

    func run() async throws {
        try await cluster.withClient { client in
            var positions = try await PublishedPositions(of: topic, client)
            if let target = targets.first { try positions.plan(target) }
            if mode.execute { try await positions.apply(client, now: Int64(Date().timeIntervalSince1970 * 1000)) }
            switch output {
            case .json:
                try Console.json(
                    Line(
                        topic: positions.topic, destination: positions.destination, executed: mode.execute, partitions: positions.partitions
                    ))
            case .table:
                let rows = positions.partitions.map { row -> [String] in
                    let numbers: [Int64] = [row.start, row.end, row.position, row.skipped] + (row.newPosition.map { [$0] } ?? [])
                    return [positions.destination, "\(row.partition)"] + numbers.map { "\($0)" }
                }
                let header = ["DESTINATION", "PARTITION", "START", "END", "POSITION", "SKIPPED"]
                Console.table(targets.isEmpty ? header : header + ["NEW POSITION"], rows)
                if !targets.isEmpty, !mode.execute { Console.note("nothing was changed: add --execute to apply") }
            }
        }
    }
}
