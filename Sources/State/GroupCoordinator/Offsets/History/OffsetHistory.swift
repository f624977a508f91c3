import Environment

/// One entry of a group's offset history: a sample of all its offsets, or an event that replaced or removed some of them.
package struct OffsetHistoryEntry: Equatable, Sendable {
    /// The numbers are stored, and OffsetFetch returns them. Never reuse one.
    package enum Kind: UInt8, Sendable {
        case sample = 0
        /// A commit by a non-member that moved an offset back, or that came from an admin client.
        case reset = 1
        /// Any other commit by a non-member. It may turn out to be a standalone consumer's.
        case forwardReset = 2
        /// The first commit of a standalone consumer.
        case standalone = 3
        /// OffsetDelete.
        case deleted = 4
        case groupDeleted = 5
        case expired = 6
        case topicDeleted = 7

        /// Whether a client's request caused the event. The payload then names the client.
        var hasClient: Bool { self != .sample && self != .expired && self != .topicDeleted }
    }

    /// When the event happened. For a sample, when the last of its offsets was committed.
    var time: WallTime
    /// The offsets, as ``HistoryPayload`` packs them. The leader packs them, so that its two images share the bytes.
    var payload: Bytes
    /// Counts the entries of one group.
    var id: UInt32
    var kind: Kind
    /// Whether offsets were left out because of a limit.
    var isIncomplete = false

    /// The estimated memory: the payload, its allocation, and this value in both images.
    var footprint: Int { payload.count + Self.overheadBytes }

    static let overheadBytes = 96
}

/// A replicated change to a group's offset history. The leader decides what is kept, so replay needs no clock and no limit.
package enum OffsetHistoryChange: Equatable, Sendable {
    case added(OffsetHistoryEntry)
    /// More offsets of a removal that takes several turns.
    case extended(id: UInt32, payload: Bytes)
    case amended(id: UInt32, kind: OffsetHistoryEntry.Kind, isIncomplete: Bool)
    case dropped(ids: [UInt32])
}

/// The past of one group's committed offsets. It outlives the group, and is removed with its last entry.
struct OffsetHistory: Equatable, Sendable {
    /// The oldest first.
    var entries: [OffsetHistoryEntry] = []
    var nextID: UInt32 = 1

    /// The estimated memory; 0 without entries.
    func footprint(of group: String) -> Int { entries.isEmpty ? 0 : Self.baseBytes(of: group) + entries.footprint }

    /// The estimated memory apart from the entries.
    static func baseBytes(of group: String) -> Int { 320 + group.utf8.count }

    /// A change to an entry that does not exist is ignored.
    mutating func replay(_ change: OffsetHistoryChange) {
        switch change {
        case .added(let entry):
            // Doubling the capacity would waste a tenth of a full history's memory.
            entries.reserveCapacity(entries.count + 1)
            entries.append(entry)
            nextID = entry.id &+ 1
        case .extended(let id, let payload):
            if let index = entries.lastIndex(where: { $0.id == id }) { entries[index].payload += payload }
        case .amended(let id, let kind, let isIncomplete):
            guard let index = entries.lastIndex(where: { $0.id == id }) else { return }
            entries[index].kind = kind
            entries[index].isIncomplete = isIncomplete
        case .dropped(let ids):
            let dropped = Set(ids)
            entries.removeAll { dropped.contains($0.id) }
        }
    }
}

// What to drop. These functions only choose, and the leader logs their results.
extension OffsetHistory {
    var samples: [OffsetHistoryEntry] { entries.filter { $0.kind == .sample } }
    var events: [OffsetHistoryEntry] { entries.filter { $0.kind != .sample } }

    /// The entries from before `cutoff`. A sample describes the group until the next entry, so the last of them stays if it is a sample.
    /// Otherwise the first commit after a long pause would overwrite the only copy of the group's position.
    func expiredEntries(before cutoff: WallTime, _ corrections: ClockCorrections, hasOffsets: Bool) -> [UInt32] {
        var expired = entries.prefix { corrections.actualTime(of: $0.time) < cutoff }
        if expired.last?.kind == .sample, hasOffsets || expired.count < entries.count { expired.removeLast() }
        return expired.map(\.id)
    }

    /// The samples to drop so that the others fit. Each step drops the one that leaves the smallest gap relative to its age, so the gaps
    /// grow in proportion to age. The oldest and then the newest go last.
    /// - Parameter interval: the time between two new samples.
    func excessSamples(beyond countMax: Int, bytesMax: Int, at now: WallTime, interval: Duration) -> [UInt32] {
        var kept = samples
        var bytes = kept.footprint
        var dropped: [UInt32] = []
        func relativeGap(without index: Int) -> Double {
            let before = Double(kept[index - 1].time.milliseconds)
            let after = Double(kept[index + 1].time.milliseconds)
            return (after - before) / (max(0, Double(now.milliseconds) - after) + Double(max(1, interval.milliseconds)))
        }
        while !kept.isEmpty, kept.count > countMax || bytes > bytesMax {
            let index = kept.indices.dropFirst().dropLast().min { relativeGap(without: $0) < relativeGap(without: $1) } ?? 0
            bytes -= kept[index].footprint
            dropped.append(kept.remove(at: index).id)
        }
        return dropped
    }

    /// The events to drop so that the others fit, oldest first. What may be the commits of standalone consumers goes before all other
    /// events: the restart of a large job must not push out the reset that preceded it.
    func excessEvents(beyond countMax: Int, bytesMax: Int) -> [UInt32] {
        let events = events
        var count = events.count
        var bytes = events.footprint
        let certain = events.filter { $0.kind != .standalone && $0.kind != .forwardReset }
        var dropped: [UInt32] = []
        for event in events.filter({ $0.kind == .standalone }) + events.filter({ $0.kind == .forwardReset }) + certain {
            guard count > countMax || bytes > bytesMax else { break }
            count -= 1
            bytes -= event.footprint
            dropped.append(event.id)
        }
        return dropped
    }
}

extension [OffsetHistoryEntry] {
    var footprint: Int { reduce(0) { $0 + $1.footprint } }
}
