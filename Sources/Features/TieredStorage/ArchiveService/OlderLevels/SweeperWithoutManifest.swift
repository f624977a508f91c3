import ArchiveFormat
import Environment
import Gateway
import Node
import Storage
import TieredStorage

/// Removes the objects of deleted partitions below `FeatureLevel.archiveManifest`. Every replica does this, because any node may fail
/// before it has finished. With a manifest, the controller does it instead (``DeletedTopicSweeper``).
final class SweeperWithoutManifest {
    /// The removal of the first of ``deleted``.
    private enum Removal {
        case allowed(from: Instant)
        case running
    }

    /// The wait after a failed attempt to remove objects.
    private static let removalBackoff: Duration = .seconds(60)

    private let context: CoreContext
    /// Deleted partitions whose objects are still in the archive.
    private var deleted: [ArchivePlace] = []
    private var removal = Removal.allowed(from: .origin)

    init(_ context: CoreContext) { self.context = context }

    var isIdle: Bool { deleted.isEmpty }

    func removeObjects(of partition: Partition) {
        guard context.replication.featureLevel < FeatureLevel.archiveManifest, partition.usesArchive,
            partition.archiver?.ownsObjects == true
        else { return }
        deleted.append(partition.settings.place)
    }

    func removeNextDeleted(from store: OwnedArchive, at now: Instant) {
        guard case .allowed(let start) = removal, now >= start, let place = deleted.first else { return }
        removal = .running
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> ObjectStoreError? in
            do throws(ObjectStoreError) {
                let names = try store.names(place.prefix).filter { place.parts(of: $0) != nil }
                try store.confirmNoOtherOwner()
                try store.base.removeAll(names)
                return nil
            } catch {
                return error
            }
        } done: { [weak self] (failure: ObjectStoreError?) in
            guard let self else { return }
            let now = context.environment.clock.now
            if let failure {
                context.environment.log(
                    .warning, "cannot remove \(place.prefix) of a deleted topic from the archive, will retry: \(failure)")
                removal = .allowed(from: now + Self.removalBackoff)
            } else {
                deleted.removeFirst()
                removal = .allowed(from: .origin)
                removeNextDeleted(from: store, at: now)
            }
        }
    }
}
