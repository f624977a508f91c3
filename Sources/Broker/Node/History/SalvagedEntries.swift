import Environment
import Journal
import NIOCore
import Raft
import Synchronization

/// The intact entries that follow the damage in this node's logs, until the node has recovered. Thread-safe.
///
/// They are not part of any Raft log, because a log has no gaps. Only an unclean election uses them (``SalvageCollector``).
final class SalvagedEntries: Sendable {
    /// A response has more only if a single entry does.
    private static let pageBytes = 1 << 20

    private let logs = Mutex<[RaftGroupID: [LogEntry]]>([:])

    /// In order, with gaps where entries are lost.
    subscript(group: RaftGroupID) -> [LogEntry] { logs.withLock { $0[group] ?? [] } }

    func add(_ entries: [LogEntry], of group: RaftGroupID) {
        guard !entries.isEmpty else { return }
        logs.withLock { $0[group] = $0[group]?.united(with: entries) ?? entries }
    }

    func page(of group: RaftGroupID, after index: LogIndex) -> [LogEntry] {
        var bytes = 0
        let page = self[group].drop { $0.index <= index }.prefix { entry in
            defer { bytes += entry.payload.readableBytes + MemoryLayout<LogEntry>.size }
            return bytes < Self.pageBytes
        }
        return Array(page)
    }

    func forget(where isOver: (RaftGroupID) -> Bool) {
        let groups = logs.withLock { Array($0.keys) }.filter(isOver)
        logs.withLock { for group in groups { $0[group] = nil } }
    }

    /// Forgets the partitions whose Raft group ids new topics will get, on the disk too. Blocks if there are any.
    func forgetPartitions(from next: RaftGroupID, on disk: any Disk) throws(DiskError) {
        let before = logs.withLock { $0.count }
        forget { $0.isPartition && $0 >= next }
        let rest = logs.withLock { $0 }
        if rest.count < before { try DamagedJournal(on: disk).replaceSalvagedEntries(with: rest) }
    }
}
