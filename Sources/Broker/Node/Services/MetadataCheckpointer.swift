import ClusterMetadata
import Environment
import Replication

/// Checkpoints the metadata after many partitions were created. Runs on the home core.
///
/// A node opens the partitions of its checkpoint before it joins the cluster. It opens later ones while it already runs, and its peers
/// would declare it lost if that took seconds.
final class MetadataCheckpointer: CoreService {
    /// A checkpoint follows this many new partitions, or a sixteenth of all if that is more.
    private static let createdMin = 1000

    private let replication: ReplicationCore
    private var created = 0

    init(_ replication: ReplicationCore) { self.replication = replication }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        created += delta.created.count
        guard created >= max(Self.createdMin, image.partitionCount / 16) else { return }
        created = 0
        replication.checkpoint([.metadata])
    }
}
