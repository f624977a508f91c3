import ArchiveFormat
import Environment
import Replication
import Storage

/// Picks a leader's next job below `FeatureLevel.archiveManifest`, that is, until a rolling upgrade from release 0.2.0 has finished.
///
/// Such a cluster has no manifest and cannot own the archive. It neither merges nor refills, and stops if another cluster is the owner.
struct JobsWithoutManifest {
    typealias Job = PartitionArchiver.Job

    let uploads: ArchiveUploads
    let tidier: ArchiveTidier
    let compactor: ArchiveCompactor

    func next(at now: Instant, _ access: ArchiveAccess, epoch: Int32, isRewriting: Bool) -> Job? {
        guard !access.isBarred, tidier.reenterIfEnabled() else { return nil }
        tidier.collectObsolete(epoch: epoch, isRewriting: isRewriting)
        // One at a time: a restore would take the gap between two unfinished uploads for the beginning of the partition.
        if let job = uploads.nextJob(at: now), uploads.isIdle {
            return Job(kind: .upload(overwrites: true), urgency: job.urgency, bytes: job.bytes)
        }
        if tidier.isDue(at: now, through: .max, isSettled: uploads.isIdle && !isRewriting) {
            return Job(kind: .tidy(Self.fence(in: access.store)), urgency: 0)
        }
        return isRewriting ? nil : compactor.nextJob(at: now)
    }

    private static func fence(in store: OwnedArchive) -> RemovalFence {
        RemovalFence(removal: .max) {
            do throws(ObjectStoreError) {
                try store.confirmNoOtherOwner()
                return nil
            } catch {
                return error
            }
        }
    }
}

extension ArchiveSource {
    /// Whether the cluster keeps a manifest in the archive, and checks that it is the archive's owner.
    var usesManifest: Bool { !isRemoved && replica.featureLevel >= FeatureLevel.archiveManifest }
}
