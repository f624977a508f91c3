import Environment
import NIOCore
import Raft
import RecordLog
import Replication

/// Tells the journal where a partition's new entries will be in its log, so that large appends can bypass the journal.
struct EntryPlacer {
    let partition: PartitionState

    /// See ``StateMachine/planWrite(of:)``.
    func plan(_ entries: [LogEntry]) -> PlannedWrite? {
        guard let first = entries.first?.index.rawValue else { return nil }
        let planner = WritePlanner(partition.log)
        planner.begin(at: first)
        guard isWorthPlanning(entries) else {
            planner.skip(entries.count) { entries.reduce(0) { $0 + Int64(batchBytes(of: $1)) } }
            return nil
        }
        return planner.plan(entries.map(batchBytes), from: first) {
            let replica: Replica = partition.replica
            return stride(from: replica.applied.rawValue + 1, to: first, by: 1).reduce(0) { bytes, index in
                guard let entry = replica.entry(at: LogIndex(index)) else { violated("entries that are not applied must be in memory") }
                return bytes + Int64(batchBytes(of: entry))
            }
        }
    }

    /// Call it after a checkpoint. See ``WritePlanner/trim()``.
    func trim() {
        do throws(RecordLogError) {
            try WritePlanner(partition.log).trim()
        } catch {
            partition.environment.log(
                .warning, "\(partition.name): the next checkpoint must remove bytes past the end of a segment: \(error)")
        }
    }

    /// A flush can collect the entries of many turns, so a part of the limit is enough. Smaller appends are spared the work.
    private func isWorthPlanning(_ entries: [LogEntry]) -> Bool {
        entries.reduce(0) { $0 + $1.payload.readableBytes } >= partition.limits.journal.bypassBytesMin / 16
    }

    /// What applying the entry appends to the active segment. A batch is always the end of its entry.
    private func batchBytes(of entry: LogEntry) -> Int {
        guard entry.kind == .normal else { return 0 }
        return PartitionEntry(decoding: entry.payload, sections: partition.sections)?.batch?.readableBytes ?? 0
    }
}
