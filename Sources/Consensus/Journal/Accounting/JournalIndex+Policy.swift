import Algorithms
import Environment
import Raft

extension JournalLimits {
    /// The size above which the journal works to shrink. Recovery reads all of it, so it should not stay near its hard limit.
    var totalBytesWanted: Int64 { min(totalBytesMax, 2 * min(uncheckpointedBytesMax, .max / 2)) }

    /// Each election adds an entry to a group. With very many groups, failovers alone would reach the limit, and start tens of thousands of
    /// checkpoints that each free next to nothing.
    func entriesMax(groups: Int) -> Int {
        uncheckpointedEntriesMax + min(Int.max - uncheckpointedEntriesMax, 10 * max(0, groups - 10_000))
    }
}

extension JournalIndex {
    /// A record to write again so that the oldest segment can be removed.
    enum Reappend {
        case hardState(RaftGroupID, HardState)
        case released(RaftGroupID, LogPosition)
        /// A group's entire log, stored in these records.
        case entries(RaftGroupID, [JournalRecordPlace])
    }

    /// What a flush moves on average. Its clients wait for these bytes, so they are few until the journal is half a segment too large.
    private func reappendStepBytes(limits: JournalLimits) -> Int {
        totalBytes - limits.segmentBytes / 2 > limits.totalBytesWanted || totalBytes > limits.totalBytesMax ? .max : 64 << 10
    }

    /// The flushes that move nothing after one that has moved these bytes. A group's log moves as a whole, so it can exceed a step.
    func reappendPause(after bytes: Int, limits: JournalLimits) -> Int { min(16, bytes / reappendStepBytes(limits: limits)) }

    /// The records to move out of the oldest segment now. A small journal moves nothing. A larger one moves them if the segment holds few
    /// live bytes, and above `totalBytesWanted` it always does. A group with a long log waits for its checkpoint, unless it is offline.
    ///
    /// The newest segment is still being written, and is never emptied.
    func reappends(limits: JournalLimits, freeBytes: Int64) -> [Reappend] {
        let total = totalBytes
        guard total > limits.uncheckpointedBytesMax else { return [] }
        guard segments.count > 1, let oldest = segments.first, oldest.liveRecords > 0 else { return [] }
        guard total > limits.totalBytesWanted || oldest.liveBytes <= limits.segmentBytes / 8 else { return [] }
        var result: [Reappend] = []
        var bytes = 0
        let step = min(limits.syncBytesMax, reappendStepBytes(limits: limits))
        // A longer log is due for a checkpoint, which costs the disk less than a copy. It is copied only if that checkpoint is late.
        let logBytesMax = min(limits.reappendBytesMax, reappendStepBytes(limits: limits))
        for places in living(in: oldest) {
            if bytes >= step { break }
            if let held = places.hardState, held.segment == oldest.number {
                result.append(.hardState(places.group, held.state))
                bytes += 64
            }
            // The mark goes first, because the re-appended log starts after it.
            if let held = places.released, held.segment == oldest.number {
                result.append(.released(places.group, held.position))
                bytes += 64
            }
            let fits = Int64(bytes) + places.entryBytes <= freeBytes - limits.freeBytesReserve
            let mustMove = offline.contains(places.group) && total > limits.totalBytesWanted && fits
            if places.entries.first?.segment == oldest.number, places.entryBytes <= logBytesMax || mustMove {
                result.append(.entries(places.group, places.entries))
                bytes += Int(places.entryBytes)
            }
        }
        return result
    }

    /// The groups to checkpoint if the journal exceeds its limits. Returns just enough to get back to three quarters of the limit, and at
    /// most ``checkpointsAtOnce(limits:)``.
    func checkpointWanted(limits: JournalLimits) -> [RaftGroupID] {
        let oldest = pinning(limits: limits)
        let wanted = oldest.isEmpty ? largest(limits: limits) : oldest
        return wanted.isEmpty ? [] : Array(wanted.prefix(checkpointsAtOnce(limits: limits)))
    }

    /// The groups to checkpoint before the journal reaches `totalBytesWanted`. Its size falls only by whole segments, so all logs that pin
    /// the oldest one would be due together, and so would their next checkpoints. The oldest are instead due whenever those logs hold
    /// more bytes than the journal has room, so that only a few are left at the limit.
    func checkpointsAhead(limits: JournalLimits) -> [RaftGroupID] {
        let room = limits.totalBytesWanted - totalBytes
        guard room >= 0, room < uncheckpointedBytes, segments.count > 1 else { return [] }
        // A short log waits, because it may still be copied forward, which costs less.
        let copiedBytesMax = min(limits.reappendBytesMax, reappendStepBytes(limits: limits))
        let logs = logs(pinning: segments[0]).filter { $0.bytes > copiedBytesMax }.dropLast(Self.checkpointsWithoutBurst)
        var excess = logs.reduce(0) { $0 + $1.bytes } - room
        var result: [RaftGroupID] = []
        for log in logs.prefix(Self.checkpointsWithoutBurst) where excess > 0 {
            result.append(log.group)
            excess -= log.bytes
        }
        return result
    }

    private static let checkpointsWithoutBurst = 32

    /// A burst of checkpoints delays the journal's syncs, but each core needs several at once to share their syncs. Just over its limits
    /// the journal asks for 32, and an eighth over them for 256.
    private func checkpointsAtOnce(limits: JournalLimits) -> Int {
        let fullness = max(
            Double(uncheckpointedBytes) / Double(max(1, limits.uncheckpointedBytesMax)),
            Double(totalBytes) / Double(max(1, limits.totalBytesWanted)),
            Double(uncheckpointedEntries) / Double(max(1, limits.entriesMax(groups: groupCount))))
        return Int(min(256, max(Double(Self.checkpointsWithoutBurst), (fullness - 1) * 8 * 256)))
    }

    /// The groups with the most entries, if there are too many entries. A small entry costs as much to replay as a large one.
    private func largest(limits: JournalLimits) -> [RaftGroupID] {
        let entriesMax = limits.entriesMax(groups: groupCount)
        guard uncheckpointedEntries > entriesMax else { return [] }
        let excess = uncheckpointedEntries - entriesMax / 4 * 3
        var sizes: [(entries: Int, group: RaftGroupID)] = []
        for case let places? in places where !places.entries.isEmpty && !offline.contains(places.group) {
            sizes.append((places.entryCount, places.group))
        }
        // Even 256 smaller groups would not cover the excess. They are used only if all groups are that small.
        let least = max(1, excess / 256)
        let large = sizes.filter { $0.entries >= least }
        var found = 0
        var result: [RaftGroupID] = []
        for size in (large.isEmpty ? sizes : large).min(count: 256, sortedBy: { ($1.entries, $0.group) < ($0.entries, $1.group) }) {
            if found >= excess { break }
            result.append(size.group)
            found += size.entries
        }
        return result
    }

    /// The groups whose entries pin the oldest segments, when there are too many bytes.
    private func pinning(limits: JournalLimits) -> [RaftGroupID] {
        let total = totalBytes
        guard uncheckpointedBytes > limits.uncheckpointedBytesMax || total > limits.totalBytesWanted else { return [] }
        let excess = max(uncheckpointedBytes - limits.uncheckpointedBytesMax / 4 * 3, total - limits.totalBytesWanted / 4 * 3)
        var result: [RaftGroupID] = []
        var found: Int64 = 0
        var remaining = total
        for segment in segments where found < excess {
            // A segment goes only some flushes after its last checkpoint. That wait must not make the logs of later ones due.
            if remaining <= limits.totalBytesWanted, uncheckpointedBytes <= limits.uncheckpointedBytesMax { break }
            remaining -= segment.end
            for log in logs(pinning: segment) {
                result.append(log.group)
                found += log.bytes
                if found >= excess || result.count == 256 { return result }
            }
        }
        return result
    }

    /// The logs that begin in a segment, oldest first. References fill a segment slowly, so it also holds those of groups that have just
    /// had a checkpoint.
    private func logs(pinning segment: SegmentUse) -> [(position: Int64, group: RaftGroupID, bytes: Int64)] {
        var logs: [(position: Int64, group: RaftGroupID, bytes: Int64)] = []
        for places in living(in: segment) {
            guard let first = places.entries.first, first.segment == segment.number, !offline.contains(places.group) else { continue }
            logs.append((first.position, places.group, places.entryBytes))
            // The next flush waits for this search.
            if logs.count == 1024 { break }
        }
        return logs.sorted { $0.position < $1.position }
    }
}
