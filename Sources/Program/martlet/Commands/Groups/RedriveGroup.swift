import ArgumentParser
import ClusterTools
import KafkaClient

struct RedriveGroup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "redrive", abstract: "Deliver a share group's dead letters to that group again.",
        discussion: """
            Without --execute the command only counts. The original records become available again with a new delivery count. No other \
            group receives them, and the workers may keep running. The dead letters stay in their topic. Repeating the command is \
            safe, except with --force or --copy-expired-to.

            EXAMPLES
              martlet groups redrive mailers
              martlet groups redrive mailers --from -2h --rate 100 --execute
              martlet groups redrive mailers --topic mail:0 --offset 1234 --execute
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The share group's name.") var group: String
    @Option(name: .customLong("topic"), help: ArgumentHelp("Only records of this topic; may be repeated.", valueName: "topic[:p,...]"))
    var topics: [TopicSelection] = []
    @Option(name: .customLong("offset"), help: "Only the record with this original offset; may be repeated.") var offsets: [Int64] = []
    @Option(help: "Only dead letters with this key.") var key: [String] = []
    @Option(help: ArgumentHelp("Only dead letters whose value contains this text.", valueName: "text")) var contains: [String] = []
    @Option(parsing: .unconditional, help: ArgumentHelp("Only records that failed at or after this time, such as -2h.", valueName: "time"))
    var from: String?
    @Option(parsing: .unconditional, help: ArgumentHelp("Only records that failed before this time.", valueName: "time")) var until: String?
    @Option(help: ArgumentHelp("Stop after this many records.", valueName: "count")) var max: Int?
    @Option(help: ArgumentHelp("At most this many records per second.", valueName: "count")) var rate: Int?
    @Option(help: ArgumentHelp("Read this topic instead of the one in the group's settings.", valueName: "topic")) var deadLetterTopic:
        String?
    @Option(help: ArgumentHelp("If an original no longer exists, write its dead letter's payload to this topic.", valueName: "topic"))
    var copyExpiredTo: String?
    @Flag(help: "Also redrive records that are no longer marked as failed, such as after a reset or a restore.") var force = false
    @OptionGroup var mode: ExecutionFlags
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func validate() throws {
        try requireSingleValue(key, of: "--key")
        try requireSingleValue(contains, of: "--contains")
        if max ?? 1 < 1 || rate ?? 1 < 1 { throw ValidationError("--max and --rate must be 1 or more") }
        do { _ = try bounds() } catch let invalid as InvalidArgument { throw ValidationError(invalid.description) }
    }

    private func bounds() throws -> ReadBounds { try ReadBounds(from: from, until: until, offsets: []) }

    func run() async throws {
        var options = DeadLetterRedrive.Options()
        options.deadLetterTopic = deadLetterTopic
        options.bounds = try bounds()
        options.copyTopic = copyExpiredTo
        options.topics = topics
        options.offsets = Set(offsets)
        options.key = key.first
        options.text = contains.first
        options.max = max
        options.rate = rate
        options.isForced = force
        options.executes = mode.execute
        try await cluster.withClient { client in
            let redrive = DeadLetterRedrive(of: group, options, client)
            do {
                try await redrive.run()
            } catch {
                if redrive.tally.redriven + redrive.tally.copied > 0 { try show(redrive.tally) }
                throw error
            }
            try show(redrive.tally)
            let left = redrive.tally.expired + redrive.tally.rejected
            if mode.execute, left > 0 { throw KafkaClientError.invalid("\(left) of the matching records could not be redriven") }
            if mode.execute, !redrive.tally.hasMore, let offset = redrive.unmatchedOffsets.first {
                throw KafkaClientError.invalid(
                    "\(redrive.tally.deadLetterTopic) has no matching dead letter for the original offset \(offset)")
            }
        }
    }

    private func show(_ tally: DeadLetterRedrive.Tally) throws {
        defer { if !mode.execute { Console.note("nothing was changed: add --execute to apply") } }
        guard output == .table else { return try Console.json(tally) }
        let mood = mode.execute ? "" : "would be "
        Console.line("\(tally.redriven) \(mood)redriven from \(tally.deadLetterTopic)")
        let others = [
            (tally.copied, "\(mood)copied to \(copyExpiredTo ?? "")"),
            (tally.unfinished, "skipped: in the queue already"),
            (tally.notFailed, "skipped: no longer marked as failed, usually after an earlier redrive; --force includes them"),
            (tally.expired, "left: the original is gone; --copy-expired-to copies dead letters that have a payload"),
            (tally.rejected, "left: the partition has too many unfinished records; repeat the command when the workers have caught up"),
        ]
        for (count, text) in others where count > 0 { Console.line("\(count) \(text)") }
        if tally.hasMore { Console.note("stopped at --max; there are more dead letters") }
    }
}
