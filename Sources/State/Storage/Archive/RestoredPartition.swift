import Environment
import NIOCore
import RecordLog

/// A partition's state, rebuilt from an earlier cluster's archive. The records stay in the archive, and the local log continues after them.
struct RestoredPartition: Sendable {
    var snapshot: PartitionSnapshot
    /// The first batches of the local log: those that stay of an object that the recovery point cuts, and then an abort marker for each
    /// transaction that is still open. No coordinator would end these transactions.
    var batches: ByteBuffer

    init(snapshot: PartitionSnapshot, batches: ByteBuffer) { (self.snapshot, self.batches) = (snapshot, batches) }

    /// As a log entry.
    var encoded: ByteBuffer {
        let snapshot = snapshot.encoded(at: .archive)
        var buffer = ByteBuffer()
        buffer.writeInteger(UInt32(snapshot.readableBytes))
        buffer.writeImmutableBuffer(snapshot)
        buffer.writeImmutableBuffer(batches)
        return buffer
    }

    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        guard let count = bytes.readInteger(as: UInt32.self), let part = bytes.readSlice(length: Int(count)),
            let snapshot = PartitionSnapshot(decoding: part)
        else { return nil }
        self.init(snapshot: snapshot, batches: bytes)
    }
}

/// A leader's job of restoring its partition. It is valid for one leadership.
final class PartitionRestorer {
    private let partition: PartitionState
    /// Kept while the store is unavailable, so that the next attempt goes on from there.
    private var scan: RestoreScan?

    init(_ partition: PartitionState) { self.partition = partition }

    /// Scans the next objects. After the last ones, it proposes that the partition begins with what it has found.
    /// - Parameter done: gets the error, if any. Call this again for as long as the partition is to be restored.
    func run(from store: any ObjectStore, epoch: Int32, done: @escaping (StorageError?) -> Void) {
        let (place, rules, before) = (partition.settings.place, rules, scan.take())
        partition.replica.offCore(on: partition.environment.retrievalLane) { () -> (RestoreScan?, StorageError?) in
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
            guard partition.leadership?.epoch == epoch else { return done(nil) }
            self.scan = scan
            guard let scan, scan.isFinished, failure == nil else { return done(failure) }
            propose(scan.result(epoch: epoch, at: partition.environment.clock.wallTime.milliseconds), done)
        }
    }

    private var rules: RestoreScan.Rules {
        let (settings, index) = (partition.settings.archive ?? ArchiveSettings(), Int(partition.settings.place.partition))
        return RestoreScan.Rules(
            recoveryEnd: settings.recoveryEnds.indices.contains(index) ? settings.recoveryEnds[index] : nil, skipsGaps: settings.skipsGaps,
            ownerEpoch: settings.restoredOwnerEpoch,
            abortedMax: partition.replica.featureLevel >= .abortIndex ? partition.limits.recordLog.abortedPerSegment : .max,
            downloadBytesMax: 4 * Int64(partition.limits.archive.objectBytesMax), mutant: partition.mutant)
    }

    private func propose(_ restored: RestoredPartition, _ done: @escaping (StorageError?) -> Void) {
        let (needed, level) = (restored.snapshot.image.featureLevel, partition.replica.featureLevel)
        guard needed <= level else {
            return done(.archiveUnavailable("the archived objects need feature level \(needed), but the cluster is at level \(level)"))
        }
        do throws(StorageError) {
            try partition.propose(ArchivingCommand.restore(restored.encoded)) { [self] _ in
                scan = nil
                // The partition has accepted no records yet, so none are in flight.
                partition.leadership?.nextOffset = partition.log.endOffset
                partition.leadership?.seenByRetention = partition.log.endOffset
                done(nil)
            }
        } catch {
            done(error)
        }
    }
}
