import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient

struct DeleteRecords: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete-records", abstract: "Delete the oldest records of topics, or all their records.",
        discussion: """
            Without --execute the command only shows what it would delete. A deletion cannot be undone, and includes records that \
            consumers have not read. The topic, its settings and the offsets of the remaining records stay the same. A topic that is \
            only compacted is rejected.

            --before-time deletes up to the first record of that time or later, so an older record that follows it is kept. The command \
            exits with status 1 if the deletion fails in any partition.

            EXAMPLES
              martlet topics delete-records orders --before-time 2026-11-22T10:00:00Z
              martlet topics delete-records orders:0 --before-offset 1000 --execute
              martlet topics delete-records orders payments --all --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: ArgumentHelp("Topics, or some of their partitions.", valueName: "topic[:p,...]")) var topics: [TopicSelection]

    @Option(help: ArgumentHelp("Delete the records before this offset.", valueName: "offset")) var beforeOffset: [Int64] = []

    @Option(
        parsing: .unconditionalSingleValue,
        help: ArgumentHelp("Delete the records before this time, such as 2026-11-22T10:00:00Z.", valueName: "time")
    )
    var beforeTime: [String] = []

    @Flag(help: "Delete all records.") var all = false

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var executed: Bool
        var partitions: [RecordDeletion.Partition]
    }

    func validate() throws {
        _ = try bound()
    }

    private func bound() throws -> RecordDeletion.Bound {
        try requireSingleValue(beforeOffset, of: "--before-offset")
        try requireSingleValue(beforeTime, of: "--before-time")
        switch (beforeOffset.first, beforeTime.first, all) {
        case (nil, nil, true): return .all
        case (let offset?, nil, false):
            guard offset >= 0 else { throw ValidationError("--before-offset \(offset): expected 0 or more") }
            return .offset(offset)
        case (nil, let text?, false):
            guard case .timestamp(let time)? = StartPoint(argument: text) else {
                throw ValidationError("--before-time \(text): expected a time such as 2026-11-22T10:00:00Z")
            }
            return .time(time)
        default: throw ValidationError("name one of --before-offset, --before-time and --all")
        }
    }

    func run() async throws {
        let bound = try bound()
        try await cluster.withClient { client in
            var deletion = try await RecordDeletion(of: Array(try await topics.places(client) ?? []), before: bound, client)
            if deletion.partitions.isEmpty, let outage = deletion.outage { throw outage }
            if mode.execute { await deletion.apply(client) }
            switch output {
            case .json: try Console.json(Line(executed: mode.execute, partitions: deletion.partitions))
            case .table:
                Console.table(
                    ["TOPIC", "PARTITION", "START", "END", "NEW START", "RESULT"],
                    deletion.partitions.map { row in
                        let newStart = (mode.execute ? row.newStart : row.before).map { "\($0)" } ?? "-"
                        return [row.topic, "\(row.partition)", "\(row.start)", "\(row.end)", newStart, result(of: row)]
                    })
                if !mode.execute { Console.note("nothing was deleted: add --execute to delete") }
            }
            let failed = deletion.failures.map(\.place)
            guard failed.isEmpty else {
                if let outage = deletion.outage { Console.note("\(outage)") }
                throw KafkaClientError.invalid(
                    "the deletion failed in \(failed.count) of \(deletion.partitions.count) partitions: \(failed.abridged)")
            }
            if let outage = deletion.outage { throw outage }
        }
    }

    private func result(of row: RecordDeletion.Partition) -> String {
        if let error = row.error { return "failed: \(error)" }
        guard row.before > row.start else { return "nothing to delete" }
        let range = "offsets \(row.start) to \(row.before - 1)" + (row.before == row.end ? " (all records)" : "")
        return (mode.execute ? "deleted " : "would delete ") + range
    }
}
