import ArchiveFormat
import Environment
import Node
import Storage
import TieredStorage

/// Takes part in a core's rounds of retention and compaction, and keeps its cache within its share of the disk space.
final class ArchiveHousekeeping: FeatureObserver {
    private let log: ArchivedLog
    private let store: OwnedArchive?
    private let features: PartitionFeatures

    init(log: ArchivedLog, store: OwnedArchive?, features: PartitionFeatures) {
        self.log = log
        self.store = store
        self.features = features
    }

    func turn(at now: Instant) -> Instant? {
        log.returnBorrowedSpace(at: now)
        return nil
    }

    var canFreeSpace: Bool { features.usesArchive }

    func freeSpace(of partition: Partition, at now: WallTime) {
        // Another cluster may delete the objects of a barred archive.
        if store?.standing.isBarred != true { ArchiveRetention(partition.state).dropLocalCopies(at: now) }
    }

    func compact(_ partitions: [Partition], at now: WallTime, _ budget: CompactionBudget) {
        // Only one archived log at a time, because each pass keeps a table of keys in memory.
        guard !partitions.contains(where: { $0.archiver?.compactor.isRunning == true }) else { return }
        partitions.mostUrgent { $0.archiver?.compactor.urgency(at: now) }?.archiver?.compactor.begin(at: now, budget)
    }
}
