import ArchiveFormat
import ClusterMetadata
import Environment

/// What a restore does with the archive's schema registry, which it brings along without being asked to.
///
/// It never replaces a cluster's registry, because other records may refer to its ids.
enum RegistryRestore {
    case planned(PlannedTopic)
    /// The text says why, and what to do.
    case impossible(String)

    /// Blocks.
    /// - Parameter owner: the id of the cluster that owns the archive.
    init(_ restore: TopicRestore, for request: RestoreRequest, owner: String?, _ context: RestoreContext) throws {
        let target = context.target
        let source = restore.entry.topic
        func planned(_ state: PlannedTopic.State, isCopy: Bool = false) -> Self {
            .planned(PlannedTopic(restore: restore, name: source.name, state: state, isCopy: isCopy))
        }
        guard let id = target.topics[source.name] else {
            if request.isReadOnly, owner == target.clusterID {
                // New schemas would never be archived.
                self = .impossible("the archive's owner cannot use a read-only registry. Restore \(source.name) without --read-only")
            } else {
                self = planned(.new)
            }
            return
        }
        if !source.isArchived || id == source.id && restore.ownerEpoch == nil {
            self = planned(.present, isCopy: id == source.id)
            return
        }
        let origin = try context.cluster.origin(ofTopic: source.name)
        if let origin, restore.isContained(inRestoreFrom: origin) {
            self = planned(.present)
        } else if origin?.isReadOnly == true {
            self = .impossible("the cluster has those of an earlier rehearsal. Delete them with `martlet topics delete \(source.name)`")
        } else {
            self = .impossible("the cluster has another schema registry, in which the same ids may mean other schemas")
        }
    }
}
