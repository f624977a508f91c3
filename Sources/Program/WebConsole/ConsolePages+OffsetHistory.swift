import Browsing
import ClusterTools
import KafkaClient

// A group's offset history: its entries, the lag that follows from it, and undoing an entry.

extension ConsolePages {
    struct OffsetHistoryPage: Encodable {
        struct Row: Encodable {
            var id: Int64
            var kind: String
            var isEvent: Bool
            var atMs: Int64
            var summary: String
            var author: String?
        }

        var entries: [Row]
        var paging: Paging
        var retentionMs: Int64
        var hasOffsets: Bool
    }

    func offsetHistory() async throws -> OffsetHistoryPage {
        let showsAll = try query.choice("show", of: "all", "changes") == "all"
        let timeline = try await OffsetTimeline(of: query.text("name"), client)
        let entries = Array(timeline.entries.filter { showsAll || $0.kind.isEvent }.reversed())
        let shown = try SortedPage(
            entries, query, standard: "-entry",
            columns: [
                "entry": { .number($0.id) }, "time": { .number($0.atMs) }, "kind": { .text($0.kind.words) }, "author": { .text($0.author) },
            ])
        let rows = shown.rows.map {
            OffsetHistoryPage.Row(
                id: $0.id, kind: $0.kind.words, isEvent: $0.kind.isEvent, atMs: $0.atMs, summary: $0.summary, author: $0.author)
        }
        return OffsetHistoryPage(
            entries: rows, paging: shown.paging, retentionMs: timeline.retentionMs, hasOffsets: !timeline.current.partitions.isEmpty)
    }

    func pastLag() async throws -> [PastLag] {
        let hours: Int64 =
            switch try query.choice("period", of: "hour", "day", "week") {
            case "hour": 1
            case "day": 24
            default: 7 * 24
            }
        let timeline = try await OffsetTimeline(of: query.text("name"), client)
        return try await PastLag.series(of: timeline, periodMs: hours * 3_600_000, client)
    }

    /// What undoing the entry `id` would do, or else a return to the commits of the time `at`.
    func rewindPreview() async throws -> [PlannedOffset] { try await RewindChange.rewind(query, client).plan }
}

/// Undoes an entry of the offset history, or returns to the commits of a time, provided that the result is what the preview showed.
struct RewindChange: ConsoleChange {
    /// The query of the preview.
    var query: [String: String]
    var plan: [PlannedOffset]

    func make(_ client: KafkaClient) async throws -> String {
        let rewind = try await Self.rewind(ConsoleQuery(values: query), client)
        guard rewind.plan == plan else { throw ConsoleProblem(.badRequest, "the offsets have changed since the preview: preview again") }
        try await rewind.apply(client)
        return "restored \(plan.count == 1 ? "an offset" : "\(plan.count) offsets") of group \(rewind.group)"
    }

    static func rewind(_ query: ConsoleQuery, _ client: KafkaClient) async throws -> OffsetRewind {
        let group = try query.text("name")
        for description in try await client.describeGroups([group]) {
            try GroupMessages.requireNoMembers(description, to: "restoring offsets")
        }
        var only: Set<TopicPartition>?
        if let topic = query["topic"] {
            guard let selection = TopicSelection(argument: topic) else {
                throw ConsoleProblem(.badRequest, "\(topic): expected TOPIC, or TOPIC:PARTITION,PARTITION")
            }
            only = Set(try await selection.places(client))
        }
        let timeline = try await OffsetTimeline(of: group, client)
        if query["id"] == nil { return try await OffsetRewind(toCommitOf: query.time("at"), in: timeline, only: only, client) }
        return try await OffsetRewind(undoing: timeline.entry(query.number("id")), of: timeline, only: only, client)
    }
}
