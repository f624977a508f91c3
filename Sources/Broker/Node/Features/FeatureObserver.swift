package import ClusterMetadata
package import Environment
package import Raft
package import Storage

/// A feature's service that also takes part in the work of the node's own services. It implements only the requirements that it needs.
package protocol FeatureObserver: CoreService {
    /// The core has opened the replicas that it found on disk, and has not had a turn yet.
    func coreOpened(_ image: MetadataImage)

    /// Called on the home core, during replication's part of the turn.
    func becameController(_ image: MetadataImage)

    /// The first Raft term of a topic's new partition; nil if any will do. The first feature that has one decides.
    func firstTerm(of topic: TopicRecord, in image: MetadataImage) -> Term?

    /// Called for each partition in the periodic rounds of retention.
    func inspect(_ partition: Partition)

    /// Whether ``freeSpace(of:at:)`` may find anything to delete on this core.
    var canFreeSpace: Bool { get }
    /// Called for each partition in the rounds of retention while the disk is nearly full.
    func freeSpace(of partition: Partition, at now: WallTime)

    /// Called with the partitions of compacted topics, before the core chooses the next local log to compact.
    func compact(_ partitions: [Partition], at now: WallTime, _ budget: CompactionBudget)

    /// A snapshot for ``CoreReport/metrics(_:)``, which finds it by its type.
    var metrics: (any Sendable)? { get }
}

extension FeatureObserver {
    package func coreOpened(_ image: MetadataImage) {}

    package func becameController(_ image: MetadataImage) {}

    package func firstTerm(of topic: TopicRecord, in image: MetadataImage) -> Term? { nil }

    package func inspect(_ partition: Partition) {}

    package var canFreeSpace: Bool { false }
    package func freeSpace(of partition: Partition, at now: WallTime) {}

    package func compact(_ partitions: [Partition], at now: WallTime, _ budget: CompactionBudget) {}

    package var metrics: (any Sendable)? { nil }
}
