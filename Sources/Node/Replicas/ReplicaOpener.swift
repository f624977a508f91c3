import ClusterMetadata
import Environment

// Groups that wait for the metadata of which this node lacks the end.
//
// A node that starts again begins with metadata of an earlier time. That may have groups here which have left since, or were deleted, and of which nothing is on
// disk any more: opened all the same, such a member would have forgotten what it acknowledged and whom it voted for, and others may still count on both.

extension NodeCore {
    /// Whether a group must not be opened yet; it is opened when the metadata has caught up, if it is here then.
    /// - Parameter isNewcomer: see ``openPartition(_:of:_:isNewcomer:)``.
    func postpones(_ group: RaftGroupID, isNewcomer: Bool = false) -> Bool {
        guard node.isBehindItself, !node.hasRecovered(group) else { return false }
        postponed[group] = isNewcomer
        return true
    }

    /// The metadata has caught up.
    func openPostponed() {
        guard !postponed.isEmpty else { return }
        let image = gateway.metadata
        do throws(StartError) {
            try openShards(of: image)
        } catch {
            node.environment.crash("coordinator shards: \(error)")
        }
        for name in image.topicNamesInOrder {
            for partition in image.topics[name]?.partitions ?? []
            where postponed[partition.group] != nil && partition.replicas.contains(node.configuration.id) {
                open(partition, of: name, image)
            }
        }
        postponed = [:]
        shareTail()
    }
}
