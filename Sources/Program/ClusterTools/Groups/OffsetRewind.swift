import DisplayText
package import KafkaClient

/// Returns a group's committed offsets to what its offset history has. Planning changes nothing.
package struct OffsetRewind {
    /// The new offset of a partition that is to have none.
    package static let noOffset: Int64 = -1

    package let group: String
    package private(set) var plan: [PlannedOffset] = []
    /// The partitions that were left out because their topic was deleted. A new topic may have its name.
    package private(set) var missing: [TopicPartition] = []
    private var metadata: [TopicPartition: String] = [:]

    /// Plans to undo an event: each partition that it changed gets the offset and the metadata from before.
    /// - Parameter only: nil for all partitions of the event.
    package init(
        undoing entry: OffsetTimeline.Entry, of timeline: OffsetTimeline, only: Set<TopicPartition>?, _ client: KafkaClient
    ) async throws(KafkaClientError) {
        group = timeline.group
        let what = "entry \(entry.id) (\(entry.kind.words) at \(entry.time))"
        guard entry.kind.isEvent else {
            throw .invalid("\(what) changed nothing: to return to its offsets, use `reset-offsets --to-commit-of \(entry.time)`")
        }
        if entry.isIncomplete, only == nil {
            throw .invalid(
                "\(what) lacks offsets, because of a limit or because you may not describe their topics: name the topics to restore, "
                    + "or use `reset-offsets --to-commit-of`")
        }
        let rows = entry.partitions.filter { only?.contains($0.place) ?? true }
        let starts = try await client.offsets(of: .earliest, in: rows.map(\.place))
        let ends = try await client.offsets(of: .latest, in: rows.map(\.place))
        let committed = timeline.current.offsets
        for row in rows {
            guard !row.isTopicDeleted, let start = starts[row.place], let end = ends[row.place] else {
                missing.append(row.place)
                continue
            }
            var planned = PlannedOffset(
                topic: row.topic, partition: row.partition, committed: committed[row.place], new: Self.noOffset,
                note: "there was no offset before")
            if let old = row.committed {
                // An offset before the start would trigger `auto.offset.reset`, which may skip to the end.
                planned.new = max(old, start)
                planned.note =
                    old < start
                    ? "\(old) is before the start of the partition" : old > end ? "\(old) is past the end of the partition" : nil
                metadata[row.place] = row.metadata
            }
            plan.append(planned)
        }
        if !missing.isEmpty, plan.isEmpty || only != nil { throw Self.topicDeleted(missing, since: what) }
        if plan.isEmpty { throw .invalid("\(what) has no offsets of those partitions") }
        try await lowerLostOffsets(committedAt: rows.reduce(into: [:]) { $0[$1.place] = $1.committedAtMs }, starts: starts, client)
    }

    /// Plans to return to the last known commits at or before `time`.
    /// - Parameter only: nil for all partitions that had an offset then, or have one now.
    /// - Throws: if no such commit is known for one of the partitions.
    package init(
        toCommitOf time: Int64, in timeline: OffsetTimeline, only: Set<TopicPartition>?, _ client: KafkaClient
    ) async throws(KafkaClientError) {
        group = timeline.group
        let wanted = timeline.offsets(committedBy: time)
        let committed = timeline.current.offsets
        let all = (only ?? Set(wanted.keys).union(committed.keys)).sorted()
        let starts = try await client.offsets(of: .earliest, in: all)
        let ends = try await client.offsets(of: .latest, in: all)
        let outdated = timeline.offsets(committedBy: time, ofDeletedTopics: true).keys
        let deleted = Set(outdated.filter { wanted[$0] == nil && (only?.contains($0) ?? true) })
        missing = deleted.union(all.filter { starts[$0] == nil || ends[$0] == nil }).sorted()
        let places = all.filter { starts[$0] != nil && ends[$0] != nil && !deleted.contains($0) }
        if !missing.isEmpty, places.isEmpty || only != nil { throw Self.topicDeleted(missing, since: OffsetTimeline.text(of: time)) }
        let unknown = places.filter { wanted[$0] == nil }
        guard !places.isEmpty, unknown.isEmpty else {
            let whose = unknown.count == places.count ? "" : " for \(unknown.abridged)"
            let begin = timeline.entries.first.map { "the history begins at \($0.time)" } ?? timeline.limitWords
            throw .invalid(
                "no commit of group \(group) at or before \(OffsetTimeline.text(of: time)) is known\(whose): "
                    + (whose.isEmpty ? begin : "name the other topics or partitions"))
        }
        plan = try PlannedOffset.plan(
            places, to: .each(wanted), committed: committed.mapValues { GroupOffset(offset: $0) }, starts: starts, ends: ends)
        try await lowerLostOffsets(committedAt: timeline.commits(by: time).mapValues(\.atMs), starts: starts, client)
    }

    /// The highest leader epoch that cannot belong to a recovery after `time`. The epoch of a recovery is at least the minutes since 1970.
    static func lastEpoch(beforeRecoveriesAfter time: Int64) -> Int32 { Int32(clamping: max(0, time / 60_000 - 1)) }

    /// New records reuse the offsets that a recovery has lost, so a commit from before it must not lie past the records that it kept.
    /// A commit from after a recovery looks the same until the clock has passed the partition's epoch. It is lowered too, which repeats
    /// records but skips none. The note has the committed offset, for an operator who knows better.
    private mutating func lowerLostOffsets(
        committedAt times: [TopicPartition: Int64], starts: [TopicPartition: Int64], _ client: KafkaClient
    ) async throws(KafkaClientError) {
        let places = Set(plan.map { TopicPartition($0.topic, $0.partition) })
        let names = Set(places.map(\.topic)).sorted()
        let view = try await client.retrying { () async throws(KafkaClientError) in try await client.cluster(topics: names) }
        var epochs: [TopicPartition: Int32] = [:]
        for topic in view.topics {
            for partition in topic.partitions {
                let place = TopicPartition(topic.name, partition.index)
                guard places.contains(place), let time = times[place] else { continue }
                let epoch = Self.lastEpoch(beforeRecoveriesAfter: time)
                // A single-address listener of release 0.8.0 reports no epochs.
                if partition.leaderEpoch < 0 || partition.leaderEpoch > epoch { epochs[place] = epoch }
            }
        }
        let ends = try await EpochEnds.read(epochs, client)
        for (index, row) in plan.enumerated() {
            let place = TopicPartition(row.topic, row.partition)
            guard let end = ends[place], case let kept = max(end, starts[place] ?? 0), kept < row.new else { continue }
            plan[index].new = kept
            plan[index].note = "lowered from \(row.new): a recovery may have given the offsets from \(kept) on to other records"
        }
    }

    private static func topicDeleted(_ places: [TopicPartition], since what: String) -> KafkaClientError {
        .invalid("the topic of \(places.abridged) was deleted after \(what); its offsets do not apply to a new topic of the same name")
    }

    /// Commits the planned offsets, which recreates a deleted group. The group must have no members.
    ///
    /// One commit makes the whole change, so it is one entry of the history and can be undone as a whole. A partition that is to have no
    /// offset gets -1, which consumers read as none, and is removed afterwards.
    package func apply(_ client: KafkaClient) async throws(KafkaClientError) {
        var offsets: [TopicPartition: GroupOffset] = [:]
        for row in plan where row.new != Self.noOffset || row.committed != nil {
            let place = TopicPartition(row.topic, row.partition)
            offsets[place] = GroupOffset(offset: row.new, metadata: metadata[place] ?? "")
        }
        let deleted = offsets.filter { $0.value.offset == Self.noOffset }.keys.sorted()
        // Deleting needs a further permission. An empty request checks it before anything has changed.
        if !deleted.isEmpty { try await OffsetDeletion.delete([], of: group, client) }
        try await client.commitOffsets(offsets, of: group)
        guard !deleted.isEmpty else { return }
        do throws(KafkaClientError) {
            try await OffsetDeletion.delete(deleted, of: group, client)
        } catch {
            throw .invalid("\(error). Already changed: the offsets were restored, and \(deleted.abridged) have the offset -1")
        }
    }
}

extension OffsetTimeline.Entry {
    /// The committed offsets; for an event, those from before it. Deleted topics are left out.
    var offsets: [TopicPartition: Int64] {
        partitions.filter { !$0.isTopicDeleted }.reduce(into: [:]) { offsets, row in offsets[row.place] = row.committed }
    }
}
