import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient

struct ListUnfinished: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unfinished", abstract: "List a share group's unfinished records, with their holder, delivery count and due time.",
        discussion: """
            A record is acquired by a member until DUE, waiting for a retry until DUE, available, blocked by an earlier record of its \
            key, or archiving while its dead letter is written. Records that the group has not reached yet count only in its lag.

            EXAMPLES
              martlet groups unfinished mailers
              martlet groups unfinished mailers --topic mail:0 --from 1000 --max 20
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The share group's name.") var group: String
    @Option(name: .customLong("topic"), help: ArgumentHelp("Only this topic; may be repeated.", valueName: "topic[:p,...]"))
    var topics: [TopicSelection] = []
    @Option(help: ArgumentHelp("Start at this offset.", valueName: "offset")) var from: Int64 = 0
    @Option(help: ArgumentHelp("At most this many rows for each partition.", valueName: "count")) var max = 100
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func validate() throws {
        if from < 0 || !(1...1_000_000).contains(max) {
            throw ValidationError("expected a --from of 0 or more, and a --max of 1 to 1000000")
        }
    }

    func run() async throws {
        try await cluster.withClient { client in
            let description = try await GroupMessages.existing(group, client)
            try GroupMessages.requireShare(description)
            let admin = ShareGroupAdmin(client, group: group)
            var partitions = try await admin.partitions(
                try await topics.places(client)?.sorted(), unfinishedMax: Int32(max + 1), from: from)
            for index in partitions.indices { partitions[index] = try await completed(partitions[index], admin) }
            switch output {
            case .json: try Console.json(partitions)
            case .table: show(partitions, members: description.members)
            }
            if let outage = partitions.outage { throw KafkaClientError.invalid("records may be missing: \(outage)") }
        }
    }

    /// A response may have fewer rows than were requested.
    private func completed(_ first: QueuePartition, _ admin: ShareGroupAdmin) async throws -> QueuePartition {
        var partition = first
        var rows = first.unfinished ?? []
        while rows.count <= max, let last = rows.last {
            let next = try await admin.partitions([first.place], unfinishedMax: Int32(max + 1 - rows.count), from: last.lastOffset + 1)
                .first
            partition.error = next?.error
            guard let more = next?.unfinished else { break }
            rows += more
        }
        if rows.count > max { Console.note("\(first.place) has more: continue with --from \(rows[max].firstOffset), or raise --max") }
        let unlisted = rows.reduce(first.lag ?? 0) { $0 - ($1.lastOffset - $1.firstOffset + 1) }
        if unlisted > 0, rows.count <= max, from <= first.startOffset ?? 0, partition.error == nil {
            Console.note("\(first.place) has \(unlisted) more in its lag: long backlogs are stored by key, and are not listed")
        }
        partition.unfinished = Array(rows.prefix(max))
        return partition
    }

    private func show(_ partitions: [QueuePartition], members: [GroupDescription.Member]) {
        let clients = Dictionary(members.map { ($0.id, $0.clientID + $0.host) }) { first, _ in first }
        let rows = partitions.flatMap { partition in
            (partition.unfinished ?? []).map { row -> [String] in
                let offsets = row.firstOffset == row.lastOffset ? "\(row.firstOffset)" : "\(row.firstOffset)-\(row.lastOffset)"
                let due = row.dueAtMs.map { LogTime.text(seconds: Int($0 / 1000), milliseconds: Int($0 % 1000)) }
                let details: [String?] = [due, row.blockedBy.map { "\($0)" }, row.member.flatMap { clients[$0] }, row.member]
                return [partition.topic, "\(partition.partition)", offsets, row.state, "\(row.deliveryCount)"] + details.map { $0 ?? "-" }
            }
        }
        Console.table(["TOPIC", "PARTITION", "OFFSETS", "STATE", "DELIVERIES", "DUE", "BLOCKED-BY", "CLIENT", "MEMBER"], rows)
    }
}
