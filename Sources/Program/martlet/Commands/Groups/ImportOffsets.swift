import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient
import KafkaProtocol

struct ImportOffsets: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Commit offsets from a file written by `martlet groups export` or kafka-consumer-groups.sh.",
        discussion: """
            Without --execute the command only shows what it would do. The groups must have no members. An offset outside a \
            partition's range is moved to the nearer end of that range.

            If `copy-records` has copied a partition to this cluster, the old cluster's offsets are translated to the same records here. \
            The command fails if the copy has not reached an offset. All other offsets are committed as they are, and so are those that \
            `martlet groups export` wrote as JSON for this cluster.

            The file may be the table that `kafka-consumer-groups.sh --describe` prints. It may also come from a spreadsheet: commas, \
            semicolons and tabs are accepted, with or without a header row. The maximum size is 64 MiB, about a million offsets.

            EXAMPLES
              martlet groups import offsets.json --bootstrap other:9092
              martlet groups import offsets.csv --group orders-app --execute
              kafka-consumer-groups.sh --bootstrap-server old:9092 --describe --all-groups | martlet groups import --skip-missing
              martlet groups export --all | martlet groups import - --bootstrap other:9092 --skip-missing --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The file; - is standard input.") var file = "-"

    @Option(help: "Import into this group, whatever group the file names. Required for CSV without a group column.") var group: String?

    @Flag(help: "Skip partitions that do not exist.") var skipMissing = false

    @Flag(help: "Commit the offsets as they are, even in partitions that `copy-records` has copied.") var noTranslate = false

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() async throws {
        let groups = try Self.groups(in: try OffsetLine.readFile(file, note: Console.note), named: group)
        try await cluster.withClient { client in
            var targets: [GroupPositions] = []
            let descriptions = try await client.describeGroups(groups.map(\.name))
            for (description, wanted) in zip(descriptions, groups) {
                let isShare = wanted.lines.contains { $0.isShare == true }
                if !isShare { try GroupMessages.requireNoShare(description, for: "importing a consumer group's offsets") }
                try GroupMessages.requireNoMembers(description, to: "importing offsets")
                if description.isShare { Console.note("\(description.id): \(GroupPositions.shareWarning)") }
                targets.append(try GroupPositions(of: description, asShare: isShare, client))
            }
            // Plan all groups first, so that an error in a later one leaves the earlier ones unchanged.
            let translation = noTranslate ? OffsetTranslation() : try await OffsetTranslation(of: groups.flatMap(\.lines), client)
            var plans: [[PlannedOffset]] = []
            for ((name, lines), target) in zip(groups, targets) {
                let committed = try await target.current()
                plans.append(try await Self.plan(lines, name, committed, translation, skipMissing: skipMissing, client))
            }
            for warning in translation.warnings { Console.note(warning) }
            for ((name, lines), (plan, target)) in zip(groups, zip(plans, targets)) {
                if mode.execute { try await Self.commit(plan, lines, to: target) }
                switch output {
                case .json: try Console.json(ResetOffsets.Line(group: name, executed: mode.execute, partitions: plan))
                case .table:
                    Console.line(ShownName(name).description)
                    Console.table(
                        ["  TOPIC", "PARTITION", "COMMITTED", "NEW", "NOTE"],
                        plan.map {
                            ["  \($0.topic)", "\($0.partition)", $0.committed.map(String.init) ?? "-", "\($0.new)", $0.note ?? ""]
                        })
                }
            }
            if !mode.execute { Console.note("nothing was changed: add --execute to apply") }
        }
    }

    /// The lines of each group, groups in order of name.
    static func groups(in lines: [OffsetLine], named: String?) throws(KafkaClientError) -> [(name: String, lines: [OffsetLine])] {
        if lines.isEmpty { throw .invalid("the file has no offsets") }
        if let named {
            let others = Set(lines.compactMap(\.group).map(Name.init))
            guard others.count <= 1 else {
                throw .invalid("the file has offsets of \(others.count) groups: omit --group, or split the file")
            }
            return [(named, lines)]
        }
        if lines.contains(where: { $0.group == nil }) { throw .invalid("the file does not name a group: give --group") }
        return Dictionary(grouping: lines) { Name($0.group ?? "") }.sorted { $0.key < $1.key }.map { ($0.key.text, $0.value) }
    }

    static func commit(_ plan: [PlannedOffset], _ lines: [OffsetLine], to target: GroupPositions) async throws {
        let metadata = Dictionary(lines.map { ($0.place, $0.metadata ?? "") }) { _, last in last }
        let offsets = plan.map { planned in
            let place = TopicPartition(planned.topic, planned.partition)
            return (place, GroupOffset(offset: planned.new, metadata: metadata[place] ?? ""))
        }
        try await target.move(to: Dictionary(offsets) { first, _ in first })
    }

    /// An offset outside a partition's range is clamped to that range.
    static func plan(
        _ lines: [OffsetLine], _ name: String, _ committed: [TopicPartition: GroupOffset], _ translation: OffsetTranslation,
        skipMissing: Bool, _ client: KafkaClient
    ) async throws -> [PlannedOffset] {
        let given = Dictionary(lines.map { ($0.place, $0.offset) }) { _, last in last }
        let wanted = Dictionary(try lines.map { ($0.place, try translation.offset(for: $0, of: name)) }) { _, last in last }
        var places = wanted.keys.sorted()
        let starts = try await client.offsets(of: .earliest, in: places)
        let ends = try await client.offsets(of: .latest, in: places)
        let missing = places.filter { ends[$0] == nil }
        if let first = missing.first {
            guard skipMissing else {
                throw KafkaClientError.invalid("partition \(first) does not exist: create its topic, or give --skip-missing")
            }
            Console.note("\(name): skipped \(missing.count) partitions that do not exist")
            places.removeAll { ends[$0] == nil }
        }
        return try PlannedOffset.plan(places, to: .each(wanted), committed: committed, starts: starts, ends: ends).map { planned in
            let place = TopicPartition(planned.topic, planned.partition)
            guard let old = given[place], old != wanted[place] else { return planned }
            var planned = planned
            planned.note = "translated from \(old)" + (planned.note.map { "; \($0)" } ?? "")
            return planned
        }
    }
}
