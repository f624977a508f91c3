import Coordination
import Environment
import KafkaProtocol

/// Writes the offset history of one shard's groups, while this node leads the shard.
///
/// An operation that resets or removes offsets calls it first, so the event and the change are in one log entry. Samples are taken in a
/// periodic sweep, so a member's commit costs only the test of a flag. The history uses spare memory only, and shrinks when groups need it.
final class OffsetHistoryRecorder {
    private let state: GroupShardState
    private var consumers = StandaloneConsumers()
    private var pieces = PiecewiseResets()
    private var reserve: DeletedGroupReserve
    /// When the next sweep begins; nil if there is nothing to sweep.
    private var sweepAt: Instant?
    /// The groups that the current sweep has yet to visit; nil between two sweeps.
    private var unswept: NameCursor?
    /// Whether offsets have changed since the last sweep began.
    private var hasChanges = false

    /// Samples grow only while less than this many eighths of the coordinator's memory are in use, which leaves an eighth for events.
    private static let sampleEighths = 3
    /// The memory of one sample for each of its offsets, counting at least five. A group whose samples need more gets fewer of them.
    private static let sampleBytesPerOffset = 35
    /// What a group's events may use even without spare memory.
    private static let eventBytesMin = 1024
    /// Removals of one kind that follow each other within this time are one event.
    private static let removalMilliseconds: Int64 = 10_000

    init(state: GroupShardState) {
        self.state = state
        reserve = DeletedGroupReserve(bytesMax: state.limits.historyReserveBytes)
    }

    func lead(at now: Instant) {
        state.memory.shard.countSpare(state.image.index.historyBytes)
        sweepAt = state.image.history.isEmpty ? nil : now + interval
    }

    func resign() {
        consumers = StandaloneConsumers()
        pieces = PiecewiseResets()
        reserve = DeletedGroupReserve(bytesMax: state.limits.historyReserveBytes)
        sweepAt = nil
        unswept = nil
        hasChanges = false
    }

    /// Whether the history is shrinking because groups need the memory.
    var isShortOfMemory: Bool { !state.memory.shard.hasSpareRoom(for: 0) }

    private var isOn: Bool { state.settings.historyRetentionMilliseconds > 0 }

    private var interval: Duration { max(.milliseconds(1), state.limits.historyInterval) }

    private func history(of group: String) -> OffsetHistory { state.image.history[group] ?? OffsetHistory() }

    private func offsets(of group: String) -> OffsetTable { state.image.groups[group]?.offsets ?? OffsetTable() }

    private func log(_ change: OffsetHistoryChange, of group: String, _ decision: inout GroupDecision) {
        if change == .dropped(ids: []) { return }
        let before = history(of: group).footprint(of: group)
        state.log(.history(change), of: group, in: &decision)
        state.memory.shard.countSpare(history(of: group).footprint(of: group) - before)
    }

    // MARK: - Events

    /// Offsets are about to change, so a sample is due within the interval.
    func noteChange(_ decision: GroupDecision) {
        guard !hasChanges, isOn else { return }
        hasChanges = true
        sweepAt = Instant.earliest(sweepAt, decision.now + interval)
    }

    /// A client that is not a member is about to commit.
    /// - Parameter table: the group's offsets.
    func noteCommit(
        _ changes: [GroupRecord.OffsetChange], over table: OffsetTable, of group: String, byNonMember client: GroupClient,
        _ decision: inout GroupDecision
    ) {
        guard isOn else { return }
        var isReset = false
        var replacing: WallTime?
        for change in changes {
            guard let old = table[change.partition.topic, change.partition.partition] else { continue }
            if change.offset.offset < old.offset { isReset = true }
            replacing = max(replacing ?? old.committedAt, old.committedAt)
        }
        let continued = pieces.entry(continuedBy: changes, of: group, on: client.connection, at: decision.now)
        if !isReset {
            // The pieces of one reset count as one commit.
            if continued != nil { replacing = nil }
            let hasLeaderEpoch = changes.contains { $0.offset.leaderEpoch >= 0 }
            switch consumers.extendStreak(
                of: client.connection, in: group, replacing: replacing, hasLeaderEpoch: hasLeaderEpoch, at: decision.now)
            {
            case .known?: return
            case .recognised(let entries)?: return relabel(entries, of: group, &decision)
            case .unknown?: break
            case nil:
                isReset = ClientRole.onlyResets(client.clientID)
                if !isReset { consumers.beginStreak(of: client.connection, in: group, at: decision.now, decision.wallTime) }
            }
        }
        // The last change of a partition counts.
        var seen: Set<GroupPartition> = []
        let moves = changes.reversed().filter { seen.insert($0.partition).inserted }.reversed().map { change in
            HistoryPayload.Move(
                partition: change.partition, old: table[change.partition.topic, change.partition.partition], new: change.offset.offset)
        }.filter { $0.old?.offset ?? -1 != $0.new }
        guard !moves.isEmpty else { return }
        let id = record(isReset ? .reset : .forwardReset, moves, continuing: continued, of: group, by: client, &decision)
        // Each commit of the console is a separate action of its user.
        guard !ClientRole.isConsole(client.clientID) else { return }
        pieces.note(moves.map(\.partition), in: id, of: group, on: client.connection, at: decision.now)
    }

    /// Adds a reset, or extends the entry `continued` if no other event has followed it.
    /// - Returns: the id of the entry.
    private func record(
        _ kind: OffsetHistoryEntry.Kind, _ moves: [HistoryPayload.Move], continuing continued: UInt32?, of group: String,
        by client: GroupClient, _ decision: inout GroupDecision
    ) -> UInt32 {
        let events = history(of: group).events
        if let last = events.last, last.id == continued, last.kind == .reset || last.kind == .forwardReset {
            let kind = last.kind == .reset ? .reset : kind
            if kind != last.kind { log(.amended(id: last.id, kind: kind, isIncomplete: last.isIncomplete), of: group, &decision) }
            extend(last, as: kind, with: moves, of: group, &decision)
            return last.id
        }
        let entry = event(kind, moves, of: group, by: client, decision)
        if kind == .forwardReset {
            let expendable = consumers.expendableEntries(of: client.connection, in: group)
            if events.count >= state.limits.historyEventsMax,
                let own = events.first(where: { $0.kind == .forwardReset && expendable.contains($0.id) })
            {
                log(.dropped(ids: [own.id]), of: group, &decision)
            }
            consumers.noteEntry(entry.id, of: client.connection, in: group)
        }
        add(entry, of: group, by: client, &decision)
        return entry.id
    }

    /// Keeps the first of a consumer's entries, which has the position from before the consumer started.
    private func relabel(_ ids: [UInt32], of group: String, _ decision: inout GroupDecision) {
        let entries = history(of: group).entries.filter { $0.kind == .forwardReset && ids.contains($0.id) }
        guard let first = entries.first else { return }
        log(.amended(id: first.id, kind: .standalone, isIncomplete: first.isIncomplete), of: group, &decision)
        log(.dropped(ids: entries.dropFirst().map(\.id)), of: group, &decision)
    }

    /// These offsets are about to be removed.
    func noteRemoval(
        _ kind: OffsetHistoryEntry.Kind, of partitions: [GroupPartition], from group: String, by client: GroupClient? = nil,
        _ decision: inout GroupDecision
    ) {
        guard !partitions.isEmpty, isOn else { return }
        let moves = removals(of: partitions, from: group)
        guard !moves.isEmpty else { return }
        // A topic's deletion must follow all samples that have its offsets. An expiry stays one event even if a sample falls into it.
        let previous = kind == .expired ? history(of: group).events.last : history(of: group).entries.last
        guard !kind.hasClient, let last = previous, last.kind == kind,
            decision.wallTime.milliseconds <= last.time.milliseconds.saturatingAdd(Self.removalMilliseconds)
        else { return add(event(kind, moves, of: group, by: client, decision), of: group, by: client, &decision) }
        extend(last, as: kind, with: moves, of: group, &decision)
    }

    private func extend(
        _ last: OffsetHistoryEntry, as kind: OffsetHistoryEntry.Kind, with moves: [HistoryPayload.Move], of group: String,
        _ decision: inout GroupDecision
    ) {
        guard !last.isIncomplete else { return }
        let payload = HistoryPayload.topics(of: moves, in: state.catalog)
        let bytesMax = eventBytesMax(of: group, adding: payload.count)
        guard last.footprint + payload.count <= bytesMax else {
            return log(.amended(id: last.id, kind: kind, isIncomplete: true), of: group, &decision)
        }
        log(.extended(id: last.id, payload: payload), of: group, &decision)
        log(.dropped(ids: history(of: group).excessEvents(beyond: .max, bytesMax: bytesMax)), of: group, &decision)
    }

    /// A client is about to delete the group.
    func noteDeletion(of group: String, by client: GroupClient?, _ decision: inout GroupDecision) {
        guard isOn else { return }
        let former = history(of: group).entries.map(\.id)
        let isShort = isShortOfMemory
        let moves = removals(of: offsets(of: group).changes.map(\.partition), from: group)
        if !moves.isEmpty {
            let entry = event(.groupDeleted, moves, of: group, by: client, decision)
            let isReserved = reserve.admit(entry, of: group)
            if isReserved || !isShort { add(entry, of: group, by: client, isReserved: isReserved, &decision) }
        }
        // Nothing else limits the number of deleted groups.
        if isShort { log(.dropped(ids: former), of: group, &decision) }
    }

    /// Removing an offset of -1 changes nothing for a consumer. An undo commits and then removes such offsets, and so stays one event.
    private func removals(of partitions: [GroupPartition], from group: String) -> [HistoryPayload.Move] {
        let table = offsets(of: group)
        var seen: Set<GroupPartition> = []
        return partitions.filter { seen.insert($0).inserted }
            .map { HistoryPayload.Move(partition: $0, old: table[$0.topic, $0.partition], origin: table[$0.topic]?.origin) }
            .filter { $0.old?.offset != -1 }
    }

    private func event(
        _ kind: OffsetHistoryEntry.Kind, _ moves: [HistoryPayload.Move], of group: String, by client: GroupClient?,
        _ decision: GroupDecision
    ) -> OffsetHistoryEntry {
        let payload = HistoryPayload.event(kind, moves, by: client, in: state.catalog)
        return OffsetHistoryEntry(time: decision.wallTime, payload: payload, id: history(of: group).nextID, kind: kind)
    }

    /// - Parameter isReserved: whether the reserve has admitted the event, which then needs no spare memory.
    private func add(
        _ event: OffsetHistoryEntry, of group: String, by client: GroupClient?, isReserved: Bool = false, _ decision: inout GroupDecision
    ) {
        var entry = event
        let bytesMax = isReserved ? state.limits.historyBytesMax : eventBytesMax(of: group, adding: entry.footprint)
        if entry.footprint > bytesMax {
            entry.payload = HistoryPayload.event(entry.kind, [], by: client, in: state.catalog)
            entry.isIncomplete = true
        }
        let dropped = history(of: group).excessEvents(beyond: state.limits.historyEventsMax - 1, bytesMax: bytesMax - entry.footprint)
        // Add first: the ids of a history that has become empty start over.
        log(.added(entry), of: group, &decision)
        log(.dropped(ids: dropped), of: group, &decision)
        noteChange(decision)
    }

    /// Without spare memory, a new event has to replace older ones.
    private func eventBytesMax(of group: String, adding bytes: Int) -> Int {
        if state.memory.shard.hasSpareRoom(for: bytes) { return state.limits.historyBytesMax }
        return min(state.limits.historyBytesMax, max(Self.eventBytesMin, history(of: group).events.footprint))
    }

    // MARK: - Sweeps

    var nextDeadline: Instant? { unswept == nil ? sweepAt : Instant(nanoseconds: .min) }

    /// Visits groups with about `GroupLimits.offsetsRemovedMax` offsets and entries in all. The others follow in the next turns.
    func timePassed(_ decision: inout GroupDecision) {
        if unswept == nil {
            guard let due = sweepAt else {
                // Groups that do not commit get their first sample this way, after an upgrade or when the history is turned on.
                if !state.image.groups.isEmpty { noteChange(decision) }
                return
            }
            guard due <= decision.now else { return }
            pieces.forgetFinished(at: decision.now)
            unswept = NameCursor()
            reserve = DeletedGroupReserve(bytesMax: state.limits.historyReserveBytes)
            // Without changes, a sweep has only to drop what has expired.
            let isBusy = hasChanges || isShortOfMemory
            let isEmpty = nextGroup(after: NameCursor(), decision) == nil
            if isEmpty { consumers = StandaloneConsumers() } else { consumers.forgetEnded(at: decision.now) }
            sweepAt = isEmpty ? nil : decision.now + (isBusy ? interval : max(interval, state.settings.expiryInterval))
            hasChanges = false
        }
        guard var cursor = unswept, reserve.choose(in: state.image) else { return }
        var budget = state.limits.offsetsRemovedMax
        while budget > 0, let group = nextGroup(after: cursor, decision) {
            cursor.pass(group)
            budget -= 1 + offsets(of: group).count + history(of: group).entries.count
            sweep(group, &decision)
        }
        unswept = nextGroup(after: cursor, decision) == nil ? nil : cursor
    }

    /// A sweep visits the groups that have a history, and those that may need their first sample.
    private func nextGroup(after cursor: NameCursor, _ decision: GroupDecision) -> String? {
        let names = [cursor.peek(in: state.image.history), isOn ? cursor.peek(in: state.image.groups) : nil]
        return names.compactMap { $0 }.min { Name($0) < Name($1) }
    }

    private func sweep(_ group: String, _ decision: inout GroupDecision) {
        guard isOn else { return log(.dropped(ids: history(of: group).entries.map(\.id)), of: group, &decision) }
        let table = offsets(of: group)
        let now = decision.wallTime
        if !isShortOfMemory {
            if !table.isEmpty { sample(table, of: group, &decision) }
        } else {
            // Groups need the memory. Samples go first, and then events.
            let past = history(of: group)
            let samples = past.excessSamples(beyond: past.samples.count / 2, bytesMax: .max, at: now, interval: interval)
            let reserved = reserve.keeps(group) ? past.events.last?.footprint ?? 0 : 0
            let eventBytes = max(table.isEmpty ? 0 : Self.eventBytesMin, reserved, past.events.footprint / 2)
            log(.dropped(ids: samples.isEmpty ? past.excessEvents(beyond: .max, bytesMax: eventBytes) : samples), of: group, &decision)
        }
        let cutoff = WallTime(milliseconds: decision.expiryTime.milliseconds.saturatingAdd(-state.settings.historyRetentionMilliseconds))
        let expired = history(of: group).expiredEntries(before: cutoff, decision.corrections, hasOffsets: !table.isEmpty)
        log(.dropped(ids: expired), of: group, &decision)
    }

    /// Adds a sample unless the offsets are those of the last one, and thins out the older samples.
    private func sample(_ table: OffsetTable, of group: String, _ decision: inout GroupDecision) {
        let payload = HistoryPayload.sample(of: table, in: state.catalog)
        let last = history(of: group).entries.last
        if let last, last.kind == .sample, last.payload == payload { return }
        let committedAt = table.topics.lazy.flatMap(\.partitions).map(\.offset.committedAt).max() ?? decision.wallTime
        let time = min(committedAt, decision.wallTime)
        let entry = OffsetHistoryEntry(time: max(time, last?.time ?? time), payload: payload, id: history(of: group).nextID, kind: .sample)
        let limits = state.limits
        guard entry.footprint <= limits.historyBytesMax, limits.historySamplesMax > 0 else { return }
        let share = min(1, Double(Self.sampleBytesPerOffset * max(5, table.count)) / Double(entry.footprint))
        var countMax = max(1, Int(Double(min(limits.historySamplesMax, Int(Int32.max))) * share))
        if !state.memory.shard.hasSpareRoom(for: entry.footprint, eighths: Self.sampleEighths) {
            // Groups with many samples give up more than those with few, so their numbers converge.
            countMax = min(countMax, max(2, history(of: group).samples.count * 7 / 8))
        }
        log(.added(entry), of: group, &decision)
        let dropped = history(of: group).excessSamples(
            beyond: countMax, bytesMax: limits.historyBytesMax, at: decision.wallTime, interval: interval)
        log(.dropped(ids: dropped), of: group, &decision)
    }
}
