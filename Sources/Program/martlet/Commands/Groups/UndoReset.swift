import ArgumentParser
import ClusterTools
import DisplayText
import KafkaClient

struct UndoReset: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo-reset", abstract: "Restore the offsets that a group's last reset or deletion replaced.",
        discussion: """
            Without --execute the command only shows what it would do. The group must have no members: stop its consumers first. \
            The command also brings back a deleted group and expired offsets, whichever tool or client caused the change.

            Undoing is itself a reset, so a second `undo-reset` undoes the first. To go further back, take an id from `martlet groups \
            history`. The offsets of a deleted topic are skipped, even if a new topic has its name.

            EXAMPLES
              martlet groups undo-reset orders-app
              martlet groups undo-reset orders-app --execute
              martlet groups undo-reset orders-app --id 42 --topic orders --execute
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The group's name.") var group: String

    @Option(help: "Undo this entry of `martlet groups history` instead of the last one.") var id: Int64?

    @Option(name: .customLong("topic"), help: ArgumentHelp("Only this topic; may be repeated.", valueName: "topic[:p,...]"))
    var topics: [TopicSelection] = []

    @OptionGroup var mode: ExecutionFlags

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var group: String
        var executed: Bool
        /// The entry that is undone.
        var id: Int64
        var kind: OffsetTimeline.Kind
        var atMs: Int64
        var partitions: [PlannedOffset]
    }

    func run() async throws {
        try await cluster.withClient { client in
            for description in try await client.describeGroups([group]) {
                try GroupMessages.requireNoShare(description, for: "the offset history")
                try GroupMessages.requireNoMembers(description, to: "undoing a reset")
            }
            let timeline = try await OffsetTimeline(ofKnown: group, client)
            guard let entry = try id.map({ try timeline.entry($0) }) ?? timeline.lastUndoable else {
                throw KafkaClientError.invalid("the offset history of group \(group) has no reset or deletion; \(timeline.limitWords)")
            }
            let rewind = try await OffsetRewind(undoing: entry, of: timeline, only: try await topics.places(client), client)
            if mode.execute { try await rewind.apply(client) }
            rewind.noteMissing()
            if id == nil, let later = timeline.entries.last(where: { $0.kind == .standaloneConsumer && $0.id > entry.id }) {
                Console.note("later commits look like a standalone consumer's; to return to the offsets before them, add --id \(later.id)")
            }
            if mode.execute, !topics.isEmpty { Console.note("to undo the same entry for other topics, add --id \(entry.id)") }
            switch output {
            case .json:
                try Console.json(
                    Line(group: group, executed: mode.execute, id: entry.id, kind: entry.kind, atMs: entry.atMs, partitions: rewind.plan))
            case .table:
                let author = entry.author.map { " by \($0)" } ?? ""
                Console.line(
                    "\(mode.execute ? "undid" : "would undo") entry \(entry.id): \(entry.kind.words) at \(entry.time)\(author.plain())")
                ResetOffsets.show(rewind.plan, executed: mode.execute)
            }
        }
    }
}

extension [TopicSelection] {
    /// The selected partitions; nil if no topic is named.
    func places(_ client: KafkaClient) async throws(KafkaClientError) -> Set<TopicPartition>? {
        var places: Set<TopicPartition> = []
        for topic in self { places.formUnion(try await topic.places(client)) }
        return isEmpty ? nil : places
    }
}

extension OffsetRewind {
    func noteMissing() {
        if !missing.isEmpty { Console.note("skipped the partitions of topics that were deleted since: \(missing.abridged)") }
    }
}
