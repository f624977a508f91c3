import Environment
import Raft

extension JournalLimits {
    /// Where the journal begins to press: opening reads all of it, so it should not come near its cap for long.
    var totalBytesWanted: Int64 { min(totalBytesMax, uncheckpointedBytesMax.multipliedReportingOverflow(by: 2).partialValue) }
}

extension JournalIndex {
    /// What to write again so that the oldest segment can go.
    enum Reappend {
        case hardState(RaftGroupID, HardState)
        case released(RaftGroupID, LogPosition)
        /// A group's whole log, as it lies in these records.
        case entries(RaftGroupID, [JournalRecordPlace])
    }

    /// What to re-append now: nothing while the journal is small; then what is cheap to move out of the oldest segment; at the cap all that may
    /// be moved. A group whose log is long waits for its checkpoint.
    ///
    /// The newest segment is being written and never goes.
    func reappends(limits: JournalLimits) -> [Reappend] {
        let total = totalBytes
        guard total > limits.uncheckpointedBytesMax else { return [] }
        guard segments.count > 1, let oldest = segments.first, oldest.liveRecords > 0 else { return [] }
        guard total > limits.totalBytesWanted || oldest.liveBytes <= limits.segmentBytes / 8 else { return [] }
        var result: [Reappend] = []
        var bytes = 0
        for places in living(in: oldest) {
            if bytes >= limits.syncBytesMax { break }
            if let held = places.hardState, held.segment == oldest.number {
                result.append(.hardState(places.group, held.state))
                bytes += 64
            }
            // The mark goes first: a log re-appended begins behind it.
            if let held = places.released, held.segment == oldest.number {
                result.append(.released(places.group, held.position))
                bytes += 64
            }
            if places.entries.first?.segment == oldest.number, places.entryBytes <= limits.reappendBytesMax {
                result.append(.entries(places.group, places.entries))
                bytes += Int(places.entryBytes)
            }
        }
        return result
    }

    /// The groups to checkpoint when there is more than the limits want; else none. Not more than are needed to come back to three quarters of the
    /// limit, and at most 256.
    func checkpointWanted(limits: JournalLimits) -> [RaftGroupID] {
        let oldest = pinning(limits: limits)
        return oldest.isEmpty ? largest(limits: limits) : oldest
    }

    /// The groups with most entries, when there are too many of those: to replay one costs the same, however small it is.
    private func largest(limits: JournalLimits) -> [RaftGroupID] {
        guard uncheckpointedEntries > limits.uncheckpointedEntriesMax else { return [] }
        let excess = uncheckpointedEntries - limits.uncheckpointedEntriesMax / 4 * 3
        // Smaller ones could not make up for it, being at most 256; unless all are small.
        let least = max(1, excess / 256)
        var candidates = places.compactMap { $0 }.filter { $0.entryCount >= least }
        if candidates.isEmpty { candidates = places.compactMap { $0 }.filter { $0.entryCount > 0 } }
        candidates.sort { ($1.entryCount, $0.group) < ($0.entryCount, $1.group) }
        var found = 0
        var result: [RaftGroupID] = []
        for places in candidates {
            if found >= excess || result.count == 256 { break }
            result.append(places.group)
            found += places.entryCount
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
        for segment in segments where found < excess {
            for places in living(in: segment) where places.entries.first?.segment == segment.number {
                result.append(places.group)
                found += places.entryBytes
                if found >= excess || result.count == 256 { return result }
            }
        }
        return result
    }
}
