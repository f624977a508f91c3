import ArgumentParser
import ClusterTools
import KafkaClient

struct ShowOffsetHistory: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history", abstract: "Show the past of a group's committed offsets: resets, deletions and samples.",
        discussion: """
            The coordinator records every reset and deletion, and samples the offsets in between. The samples thin out with age. The \
            history of a deleted group remains for `offsets.history.retention.minutes`. Other servers keep no history.

            EXAMPLES
              martlet groups history orders-app
              martlet groups history orders-app --no-samples
              martlet groups history orders-app --id 42
              martlet groups history orders-app --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The group's name.") var group: String

    @Flag(help: "Show only resets and deletions.") var noSamples = false

    @Option(help: "Show the partitions of this entry.") var id: Int64?

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Listing: Encodable {
        var group: String
        var retentionMs: Int64
        /// The oldest first.
        var entries: [OffsetTimeline.Entry]
        var current: [OffsetTimeline.Partition]
    }

    func validate() throws {
        if noSamples, id != nil { throw ValidationError("--id and --no-samples exclude each other") }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let timeline = try await OffsetTimeline(ofKnown: group, client)
            var entries = timeline.entries.filter { !noSamples || $0.kind.isEvent }
            if let id { entries = [try timeline.entry(id)] }
            if output == .json {
                let current = timeline.current.partitions
                return try Console.json(Listing(group: group, retentionMs: timeline.retentionMs, entries: entries, current: current))
            }
            let shown = id == nil && !timeline.current.partitions.isEmpty ? entries + [timeline.current] : entries
            Console.table(
                ["ID", "TIME", "KIND", "OFFSETS", "BY"],
                shown.map { [$0.kind == .current ? "-" : "\($0.id)", $0.time, $0.kind.words, $0.summary, $0.author ?? "-"] })
            if id != nil { for entry in entries { showPartitions(of: entry) } }
            if timeline.retentionMs == 0 || timeline.isShortOfMemory { Console.note(timeline.limitWords) }
        }
    }

    private func showPartitions(of entry: OffsetTimeline.Entry) {
        func text(_ offset: Int64?) -> String { offset.map { "\($0)" } ?? "-" }
        let isEvent = entry.kind.isEvent
        Console.line("")
        Console.table(
            ["TOPIC", "PARTITION"] + (isEvent ? ["BEFORE", "AFTER"] : ["COMMITTED"]),
            entry.partitions.map { row -> [String] in
                [row.topic, "\(row.partition)", text(row.committed)] + (isEvent ? [text(row.new)] : [])
            })
    }
}
