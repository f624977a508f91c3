import Environment
import Replication
import Storage

/// A leader's job of restoring its partition. It is valid for one leadership.
final class PartitionRestorer {
    private let partition: ArchiveSource
    /// Kept while the store is unavailable, so that the next attempt goes on from there.
    private var scan: RestoreScan?

    init(_ partition: ArchiveSource) { self.partition = partition }

    /// Scans the next objects. After the last ones, it proposes that the partition begins with what it has found.
    /// - Parameter done: gets the error, if any. Call this again for as long as the partition is to be restored.
    func run(from store: any ObjectStore, epoch: Int32, done: @escaping (StorageError?) -> Void) {
        let place = partition.settings.place
        let rules = rules
        let before = scan.take()
        partition.replica.runOnWorker(on: partition.environment.retrievalLane) { () -> (RestoreScan?, StorageError?) in
            var scan = before
            do {
                if scan == nil { scan = try RestoreScan(place, rules, in: store) }
                try scan?.step(in: store)
                return (scan, nil)
            } catch {
                if case .unavailable? = error as? ObjectStoreError { return (scan, StorageError(ofArchive: error)) }
                // Begin again with the manifest: the archive's owner may have replaced an object that is missing now.
                return (nil, error as? StorageError ?? StorageError(ofArchive: error))
            }
        } done: { [self] scan, failure in
            guard partition.leaderEpoch == epoch else { return done(nil) }
            self.scan = scan
            guard let scan, scan.isFinished, failure == nil else { return done(failure) }
            propose(scan.result(epoch: epoch, at: partition.environment.clock.wallTime.milliseconds), done)
        }
    }

    private var rules: RestoreScan.Rules {
        let settings = partition.settings.archive ?? ArchiveSettings()
        let index = Int(partition.settings.index)
        return RestoreScan.Rules(
            recoveryEnd: settings.recoveryEnds.indices.contains(index) ? settings.recoveryEnds[index] : nil, skipsGaps: settings.skipsGaps,
            ownerEpoch: settings.restoredOwnerEpoch,
            abortedMax: partition.limits.recordLog.abortedPerSegment,
            downloadBytesMax: 4 * Int64(partition.limits.archive.objectBytesMax))
    }

    private func propose(_ restored: RestoredPartition, _ done: @escaping (StorageError?) -> Void) {
        do throws(StorageError) {
            try partition.proposeRestore(restored) { [self] in
                scan = nil
                done(nil)
            }
        } catch {
            done(error)
        }
    }
}
