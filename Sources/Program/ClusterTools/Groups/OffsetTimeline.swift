import DisplayText
package import KafkaClient
import KafkaMessages
import KafkaProtocol
import NodeConfig

/// A group's offset history as its coordinator reports it. Times are in milliseconds since the epoch.
package struct OffsetTimeline: Sendable {
    package enum Kind: String, Encodable, Sendable {
        case sample, reset, standaloneConsumer, offsetsDeleted, groupDeleted, expired, topicDeleted
        /// The group's offsets now.
        case current
        /// From a newer server.
        case unknown

        init(code: Int8) {
            self =
                switch code {
                case -1: .current
                case 0: .sample
                case 1, 2: .reset
                case 3: .standaloneConsumer
                case 4: .offsetsDeleted
                case 5: .groupDeleted
                case 6: .expired
                case 7: .topicDeleted
                default: .unknown
                }
        }

        /// Whether the entry replaced or removed offsets. The other entries list all offsets of the group.
        package var isEvent: Bool { self != .sample && self != .current }

        package var words: String {
            switch self {
            case .sample, .reset, .expired, .current, .unknown: rawValue
            case .standaloneConsumer: "standalone consumer"
            case .offsetsDeleted: "offsets deleted"
            case .groupDeleted: "group deleted"
            case .topicDeleted: "topic deleted"
            }
        }
    }

    package struct Partition: Encodable, Sendable {
        package var topic: String
        package var partition: Int32
        /// The committed offset; in an event, the one from before it. Nil if there was none.
        package var committed: Int64?
        /// When that offset was committed. A sample has one time for all its offsets: that of the last commit.
        package var committedAtMs: Int64?
        /// Only events keep it.
        package var metadata: String?
        /// The offset that an event committed; nil if it removed the offset.
        package var new: Int64?
        /// Whether the topic has been deleted since. A new topic of the same name has other records, so the offsets do not apply to it.
        package var isTopicDeleted = false

        package var place: TopicPartition { TopicPartition(topic, partition) }
    }

    package struct Entry: Encodable, Sendable {
        package var id: Int64
        package var kind: Kind
        package var atMs: Int64
        /// The client that caused an event; nil if the coordinator did.
        package var client: String?
        package var host: String?
        package var user: String?
        /// Whether partitions are missing, because of a limit or because the user may not describe their topics.
        package var isIncomplete = false
        package var partitions: [Partition]

        /// What the entry says, in a few words.
        package var summary: String {
            let topics = Set(partitions.map { $0.isTopicDeleted ? "\($0.topic) (deleted)" : $0.topic }).sorted().abridged
            var parts = partitions.isEmpty ? [] : ["\(partitions.count == 1 ? "1 offset" : "\(partitions.count) offsets") of \(topics)"]
            if kind.isEvent {
                let moves = partitions.compactMap { row in row.committed.flatMap { old in row.new.map { $0 - old } } }
                let forward = moves.filter { $0 > 0 }.clampedSum
                let back = moves.filter { $0 < 0 }.map { -$0 }.clampedSum
                let new = partitions.count { $0.committed == nil }
                if forward > 0 { parts.append("\(forward) forward") }
                if back > 0 { parts.append("\(back) back") }
                if new > 0 { parts.append("\(new) new") }
                if kind == .reset, case let gone = partitions.count(where: { $0.new == nil }), gone > 0 { parts.append("\(gone) removed") }
            } else if !partitions.isEmpty {
                parts.append("sum \(partitions.compactMap(\.committed).clampedSum)")
            }
            return (parts + (isIncomplete ? ["incomplete"] : [])).joined(separator: "; ")
        }

        /// Who caused an event; nil if the coordinator did.
        package var author: String? {
            guard let host else { return nil }
            // An anonymous user's name only repeats the address.
            let name = user.flatMap { $0.hasPrefix("User:ANONYMOUS") ? nil : "\($0), " } ?? ""
            return "\(name)client \(client ?? "without an id"), host \(host)"
        }

        package var time: String { OffsetTimeline.text(of: atMs) }
    }

    package var group: String
    /// 0 if the history is turned off.
    package var retentionMs: Int64
    /// The oldest first.
    package var entries: [Entry]
    /// Its time is the coordinator's present.
    package var current: Entry
    /// Whether the coordinator is dropping history now, because groups need its memory.
    package var isShortOfMemory = false

    /// The entry that `undo-reset` undoes by default. The offsets of a deleted topic are of no use, and a consumer's start is no mistake.
    package var lastUndoable: Entry? { entries.last { [.reset, .offsetsDeleted, .groupDeleted, .expired].contains($0.kind) } }

    /// For each partition, the last known offset that was committed at or before `time`, unless it was deleted by then.
    /// - Parameter ofDeletedTopics: true for only the topics that have been deleted since, and false for only the others.
    package func offsets(committedBy time: Int64, ofDeletedTopics: Bool = false) -> [TopicPartition: Int64] {
        commits(by: time, ofDeletedTopics: ofDeletedTopics).mapValues(\.offset)
    }

    /// The same offsets, each with the earliest time since which the group is known to have kept it.
    func commits(by time: Int64, ofDeletedTopics: Bool = false) -> [TopicPartition: (offset: Int64, atMs: Int64)] {
        var commits: [TopicPartition: (offset: Int64, atMs: Int64)] = [:]
        for entry in entries + [current] {
            for row in entry.partitions where row.isTopicDeleted == ofDeletedTopics {
                if let committed = row.committed, let at = row.committedAtMs, at <= time, commits[row.place]?.offset != committed {
                    commits[row.place] = (committed, at)
                }
                if entry.kind.isEvent, entry.atMs <= time { commits[row.place] = row.new.map { ($0, entry.atMs) } }
            }
        }
        return commits
    }

    package static func text(of time: Int64) -> String {
        // The range of years that RFC 3339 can express.
        let time = Int(min(max(0, time), 253_402_300_799_999))
        return LogTime.text(seconds: time / 1000, milliseconds: time % 1000)
    }
}

extension OffsetTimeline {
    /// Reads the history of a group. The group may have been deleted.
    /// - Throws: if the server keeps no history.
    package init(of group: String, _ client: KafkaClient) async throws(KafkaClientError) {
        guard let timeline = try await Self.read(group, client) else {
            throw .invalid(
                "the coordinator of group \(group) keeps no offset history: only Martlet does, once all nodes run a release that has it")
        }
        self = timeline
    }

    /// Reads the history of a group that a user has named.
    /// - Throws: also if nothing is known of the group, with the names of similar groups.
    package init(ofKnown group: String, _ client: KafkaClient) async throws(KafkaClientError) {
        self = try await OffsetTimeline(of: group, client)
        guard entries.isEmpty, current.partitions.isEmpty else { return }
        let problem = "group \(group) has neither offsets nor an offset history"
        let listed: [GroupListing]
        do throws(KafkaClientError) {
            listed = try await client.listGroups()
        } catch {
            throw .invalid("\(problem); \(limitWords). Listing the groups to check its name failed: \(error)")
        }
        if listed.contains(where: { $0.id == group && $0.type == "share" }) {
            throw .invalid("share group \(group) has no offset history; `martlet groups describe` shows its state")
        }
        let names = listed.map(\.id)
        if names.contains(group) { throw .invalid("\(problem); \(limitWords)") }
        let suggestion = Spelling.suggestion(for: group, among: names)
        let advice = suggestion.isEmpty ? "; `martlet groups list` shows the existing groups." : suggestion
        throw .invalid("\(problem), and no such group exists\(advice) If it was deleted: \(limitWords)")
    }

    /// Nil if the server keeps no history.
    static func read(_ group: String, _ client: KafkaClient) async throws(KafkaClientError) -> OffsetTimeline? {
        let request = OffsetFetchRequest.with { request in
            request.groupId = group
            request.groups = [
                .with {
                    $0.groupId = group
                    $0.includeHistory = true
                }
            ]
        }
        let response = try await client.retrying { () async throws(KafkaClientError) in
            let response = try await client.send(request, to: .coordinator(group), newest: 9)
            let code = response.groups.first?.errorCode ?? response.errorCode
            guard code.isNone else { throw .refused(code, about: "group \(group)", detail: nil) }
            return response.groups.first
        }
        guard let response, response.historyRetentionMs >= 0, let current = response.history.last else { return nil }
        return OffsetTimeline(
            group: group, retentionMs: response.historyRetentionMs, entries: response.history.dropLast().map(convert),
            current: convert(current), isShortOfMemory: response.isHistoryShortOfMemory)
    }

    private static func convert(_ entry: OffsetFetchResponse.HistoryEntry) -> Entry {
        func text(_ text: String) -> String? { text.isEmpty ? nil : text }
        var partitions: [Partition] = []
        for topic in entry.topics {
            for row in topic.partitions {
                let hasOffset = row.committedOffset >= 0
                partitions.append(
                    Partition(
                        topic: topic.name, partition: row.partitionIndex, committed: hasOffset ? row.committedOffset : nil,
                        committedAtMs: hasOffset ? row.commitTimeMs : nil, metadata: text(row.metadata),
                        new: row.newOffset >= 0 ? row.newOffset : nil, isTopicDeleted: topic.isDeleted))
            }
        }
        return Entry(
            id: entry.id, kind: Kind(code: entry.kind), atMs: entry.timeMs, client: text(entry.clientId), host: text(entry.clientHost),
            user: text(entry.user), isIncomplete: entry.isIncomplete, partitions: partitions.sorted { $0.place < $1.place })
    }

    /// - Throws: if the history has no such entry.
    package func entry(_ id: Int64) throws(KafkaClientError) -> Entry {
        if let entry = entries.first(where: { $0.id == id }) { return entry }
        throw .invalid("the offset history of group \(group) has no entry \(id); `martlet groups history` lists the entries")
    }

    /// Why the history may have nothing.
    package var limitWords: String {
        guard retentionMs > 0 else { return "the history is turned off (offsets.history.retention.minutes)" }
        if isShortOfMemory { return "the coordinator is short of memory, and keeps little of the history (limits.memory.bytes-max)" }
        return "the history covers at most \(retentionMs / 60_000) minutes (offsets.history.retention.minutes), "
            + "and less while the coordinator is short of memory"
    }
}

extension [Int64] {
    /// The sum of numbers that are not negative. Clients may commit any offset, so it stops at the largest number.
    var clampedSum: Int64 { reduce(0) { $1 > .max - $0 ? .max : $0 + $1 } }
}
