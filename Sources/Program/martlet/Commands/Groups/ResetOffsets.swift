import ArgumentParser
import ClusterTools
import DisplayText
import Environment
import KafkaClient
import Platform

struct ResetOffsets: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset-offsets", abstract: "Reset a group's committed offsets, or copy those of another group.",
        discussion: """
            Without --execute the command only shows what it would do. The group must have no members: stop its consumers first. An \
            offset outside a partition's range is moved to the nearer end of that range. `martlet groups undo-reset` undoes a reset.

            If the group does not exist, the command creates it and says so. On a terminal it asks first if a group with a similar name \
            exists. In a script, give --create for a new group, and --no-create to fail on a mistyped name.

            EXAMPLES
              martlet groups reset-offsets orders-app --topic orders --to-earliest
              martlet groups reset-offsets orders-app --topic orders:0,1 --to-offset 1000 --execute
              martlet groups reset-offsets orders-app --all-topics --to-datetime 2026-11-22T10:00:00Z --execute
              martlet groups reset-offsets orders-app --to-commit-of 2026-11-22T10:00:00Z --execute
              martlet groups reset-offsets orders-app --all-topics --shift-by -100 --execute
              martlet groups reset-offsets orders-app --from-file offsets.csv --execute
              martlet groups reset-offsets orders-v2 --to-group orders-app --create --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The group's name.") var group: String

    @Option(name: .customLong("topic"), help: ArgumentHelp("Only this topic; may be repeated.", valueName: "topic[:p,...]"))
    var topics: [TopicSelection] = []

    @Flag(help: "All partitions for which the group has committed offsets.") var allTopics = false

    @Flag(help: "To the earliest available record.") var toEarliest = false

    @Flag(help: "To the end, so that only new records are read.") var toLatest = false

    @Option(help: "To this offset.") var toOffset: [Int64] = []

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "To the first record at or after this time, such as 2026-11-22T10:00:00Z or -1h. Without a zone, it is UTC.", valueName: "time")
    )
    var toDatetime: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "To what the group had committed at this time, according to `martlet groups history`. All topics, unless some are named.",
            valueName: "time"))
    var toCommitOf: String?

    @Option(parsing: .unconditional, help: ArgumentHelp("Shift by this many records; a negative number moves back.", valueName: "records"))
    var shiftBy: Int64?

    @Option(
        help: ArgumentHelp(
            "To the offsets in a file: TOPIC,PARTITION,OFFSET, or JSON lines from `martlet groups export`.", valueName: "file"))
    var fromFile: String?

    @Option(
        help: ArgumentHelp("Copy the offsets of this group, which may be running. All topics, unless some are named.", valueName: "group"))
    var toGroup: String?

    @Flag(inversion: .prefixedNo, help: "If the group does not exist: create it without asking, or fail.") var create: Bool?
    @Flag(help: "If the group does not exist, create a share group.") var share = false

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    struct Line: Encodable {
        var group: String
        var executed: Bool
        var partitions: [PlannedOffset]
        /// True if the group did not exist before; otherwise nil.
        var isNewGroup: Bool?
    }

    func validate() throws {
        let targets = [toEarliest, toLatest, !toOffset.isEmpty, toDatetime != nil, toCommitOf != nil, shiftBy != nil, fromFile != nil]
        guard (targets + [toGroup != nil]).filter({ $0 }).count == 1 else {
            throw ValidationError(
                "name one of --to-earliest, --to-latest, --to-offset, --to-datetime, --to-commit-of, --to-group, --shift-by and --from-file"
            )
        }
        if fromFile == nil, toCommitOf == nil, toGroup == nil, topics.isEmpty, !allTopics {
            throw ValidationError("name the topics with --topic, or give --all-topics")
        }
        if fromFile != nil || !topics.isEmpty, allTopics { throw ValidationError("--all-topics excludes --topic and --from-file") }
        if fromFile != nil, !topics.isEmpty { throw ValidationError("--from-file already names the topics: omit --topic") }
        if share, toCommitOf != nil { throw ValidationError("--share and --to-commit-of exclude each other") }
        try requireSingleValue(toOffset, of: "--to-offset")
        if let toOffset = toOffset.first, toOffset < 0 { throw ValidationError("--to-offset \(toOffset): expected 0 or more") }
        for case (let flag, let time?) in [("--to-datetime", toDatetime), ("--to-commit-of", toCommitOf)] {
            guard case .timestamp? = StartPoint(datetime: time) else {
                throw ValidationError("\(flag) \(time): expected a time such as 2026-11-22T10:00:00Z")
            }
        }
    }

    func run() async throws {
        if let toCommitOf, case .timestamp(let time)? = StartPoint(datetime: toCommitOf) { return try await rewind(to: time) }
        if let toGroup { return try await copy(from: toGroup) }
        let lines = try fromFile.map { try fileLines($0) } ?? []
        let target = try target(lines)
        try await cluster.withClient { client in
            guard let description = try await client.describeGroups([group]).first else { return }
            try GroupMessages.requireNoMembers(description, to: "resetting offsets")
            // These two start from the group's offsets, so they cannot be meant for a new group.
            let creation = try await GroupCreation(of: description, create: allTopics || shiftBy != nil ? false : create, client)
            let positions = try await findPositions(of: description, client)
            let committed = try await positions.current()
            if description.isShare { Console.note(GroupPositions.shareWarning) }
            if let note = description.streamsStateNote { Console.note(note) }
            let places = try await places(target, committed, client)
            if places.isEmpty { throw KafkaClientError.invalid("group \(group) has no committed offsets: name topics with --topic") }
            let plan = try await client.planReset(of: places, to: target, committed: committed)
            try await noteOtherCluster(of: lines, client)
            if committed.isEmpty, creation == nil {
                Console.note("group \(ShownName(group)) has no committed offsets yet: check its name if you expected some")
            }
            if !committed.isEmpty, let warning = await UndoCheck(of: group, client).resetWarning { Console.note(warning) }
            if mode.execute {
                try creation?.confirm()
                let offsets = plan.map { (TopicPartition($0.topic, $0.partition), GroupOffset(offset: $0.new)) }
                try await positions.move(to: Dictionary(offsets) { first, _ in first })
            }
            try report(plan, creation)
        }
    }

    /// A consumer group under the name of a configured queue would lock the queue's workers out.
    private func findPositions(of description: GroupDescription, _ client: KafkaClient) async throws -> GroupPositions {
        var asShare = share
        if !share, !description.exists {
            asShare = try await GroupConfigAdmin(client, group: group).hasShareSettings()
            if asShare { Console.note("group \(ShownName(group)) has the settings of a share group, so --share is implied") }
        }
        return try GroupPositions(of: description, asShare: asShare, client)
    }

    private func copy(from source: String) async throws {
        try await cluster.withClient { client in
            guard let description = try await client.describeGroups([group]).first else { return }
            let positions = try await findPositions(of: description, client)
            let copy = try await OffsetCopy(from: source, to: positions, topics: topics, client)
            if copy.isFromShareGroup { Console.note(GroupPositions.startOffsetsNote) }
            if description.isShare { Console.note(GroupPositions.shareWarning) }
            try GroupMessages.requireNoMembers(description, to: "copying offsets")
            if let note = description.streamsStateNote { Console.note(note) }
            let creation = try await GroupCreation(of: description, create: create, client)
            if creation == nil, let warning = await UndoCheck(of: group, client).resetWarning { Console.note(warning) }
            if mode.execute {
                try creation?.confirm()
                try await copy.apply()
            }
            if !copy.kept.isEmpty { Console.note("group \(ShownName(source)) has no offset of \(copy.kept.abridged): left unchanged") }
            try report(copy.plan, creation)
        }
    }

    private func rewind(to time: Int64) async throws {
        // The margin allows for a clock that differs from the nodes'.
        guard time <= MachineClock().wallTime.milliseconds + 600_000 else {
            throw KafkaClientError.invalid("--to-commit-of \(toCommitOf ?? "") is in the future: check the date and the time zone")
        }
        try await cluster.withClient { client in
            for description in try await client.describeGroups([group]) {
                try GroupMessages.requireNoShare(description, for: "the offset history")
                try GroupMessages.requireNoMembers(description, to: "resetting offsets")
                if let note = description.streamsStateNote { Console.note(note) }
                if create == false, !description.exists { throw await GroupMessages.notFound(group, client) }
            }
            let timeline = try await OffsetTimeline(ofKnown: group, client)
            let rewind = try await OffsetRewind(toCommitOf: time, in: timeline, only: try await topics.places(client), client)
            if mode.execute { try await rewind.apply(client) }
            rewind.noteMissing()
            try report(rewind.plan)
        }
    }

    private func report(_ plan: [PlannedOffset], _ creation: GroupCreation? = nil) throws {
        switch output {
        case .json: try Console.json(Line(group: group, executed: mode.execute, partitions: plan, isNewGroup: creation == nil ? nil : true))
        case .table: Self.show(plan, executed: mode.execute)
        }
        creation?.report(executed: mode.execute)
    }

    private func target(_ lines: [OffsetLine]) throws -> ResetTarget {
        if toEarliest { return .earliest }
        if toLatest { return .latest }
        if let toOffset = toOffset.first { return .offset(toOffset) }
        if let shiftBy { return .shift(shiftBy) }
        if let toDatetime, case .timestamp(let time)? = StartPoint(datetime: toDatetime) { return .time(time) }
        if lines.isEmpty { throw ValidationError("no target was named") }
        return .each(Dictionary(lines.map { ($0.place, $0.offset) }) { _, last in last })
    }

    private func fileLines(_ path: String) throws -> [OffsetLine] {
        let lines = try OffsetLine.readFile(path, note: Console.note).filter { $0.belongs(to: group) }
        if lines.isEmpty { throw KafkaClientError.invalid("\(path) has no offsets for group \(group)") }
        return lines
    }

    private func noteOtherCluster(of lines: [OffsetLine], _ client: KafkaClient) async throws {
        guard lines.contains(where: { $0.cluster != nil }) else { return }
        let own = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster() }.clusterID
        guard lines.contains(where: { $0.cluster != nil && $0.cluster != own }) else { return }
        Console.note("the file is from another cluster, and a reset does not translate offsets: after `copy-records`, use `groups import`")
    }

    private func places(
        _ target: ResetTarget, _ committed: [TopicPartition: GroupOffset], _ client: KafkaClient
    ) async throws(KafkaClientError) -> [TopicPartition] {
        if case .each(let offsets) = target { return offsets.keys.sorted() }
        if allTopics { return committed.keys.sorted() }
        return try await topics.places(client)?.sorted() ?? []
    }

    static func show(_ plan: [PlannedOffset], executed: Bool) {
        let rows = plan.map { row -> [String] in
            let new = row.new == OffsetRewind.noOffset ? "-" : "\(row.new)"
            return [row.topic, "\(row.partition)", row.committed.map(String.init) ?? "-", new, row.note ?? ""]
        }
        Console.table(["TOPIC", "PARTITION", "COMMITTED", "NEW", "NOTE"], rows)
        if !executed { Console.note("nothing was changed: add --execute to apply") }
    }
}
