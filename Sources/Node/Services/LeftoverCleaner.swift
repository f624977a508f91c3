import ClusterMetadata
import Environment
import Gateway
import Storage

// What deleted partitions left behind when the node stopped before all of it was gone.

extension NodeCore {
    static func directory(of group: RaftGroupID) -> String { "\(Node.partitionsDirectory)/\(group)" }

    /// A group was deleted that this core does not drive: what the journal recovered of it, and its files, go.
    func discard(_ group: RaftGroupID) {
        _ = node.takeRecovered(group)
        gateway.shared.leaders.forget(group)
        replication.discard(group) { [environment = node.environment] in
            Partition.removeFiles(Self.directory(of: group), environment)
        }
    }

    /// Whether a partition shall be here and is not. Only where another node leads: what nobody else has is not removed.
    func isMissing(_ partition: PartitionRecord) -> Bool {
        let (own, group) = (node.configuration.id, partition.group)
        guard node.hasCaughtUp, postponed[group] == nil, partition.replicas.contains(own), replication.replica(group) == nil,
            !replication.leaving.contains(group), !selfRepair.lostManifests.contains(group),
            let leader = gateway.shared.leaders.leader(of: group)
        else { return false }
        return leader.node != own
    }

    /// Opens a partition that came back while what an earlier replica had left was being removed, or that the node stopped in the midst of: the rest goes
    /// first. Called again until it is open.
    func openMissing(_ partition: PartitionRecord, of topic: String, _ image: MetadataImage) {
        let group = partition.group
        switch emptied[group] {
        case nil:
            emptied[group] = false
            let inbox = node.inboxes[index]
            Partition.removeFiles(Self.directory(of: group), node.environment) { inbox.post { $0.emptied[group] = true } }
        case false?: break
        case true?:
            emptied[group] = nil
            open(partition, of: topic, image, isNewcomer: true)
        }
    }

    /// Looks, once the metadata is known, for groups that the journal or the disk has and the metadata has no more.
    ///
    /// Groups are numbered as they are made: one below the next number that no topic has was deleted. One at or above it may yet come.
    func discardLeftovers(_ image: MetadataImage) {
        guard !hasLookedForLeftovers, node.isRegistered else { return }
        hasLookedForLeftovers = true
        let alive = Set(image.topics.values.flatMap { $0.partitions.map(\.group) })
        func isGone(_ group: RaftGroupID) -> Bool {
            owns(group) && group >= .firstPartition && group < image.nextGroup && !alive.contains(group)
                // One that still runs here learns of its end from the metadata's own news.
                && replication.replica(group) == nil
        }
        let gone = Set((node.unclaimedGroups() + groupsOnDisk()).filter(isGone)).sorted()
        guard !gone.isEmpty else { return }
        node.environment.log(.info, "removing the leftover files of \(gone.count) deleted partitions")
        for group in gone { discard(group) }
    }

    private func groupsOnDisk() -> [RaftGroupID] {
        let disk = node.environment.disk
        do throws(DiskError) {
            guard try disk.exists(Node.partitionsDirectory) else { return [] }
            // The directory of an incoming snapshot has a suffix after the group's id.
            return try disk.list(Node.partitionsDirectory).compactMap { UInt64($0.prefix { $0 != "." }).map { RaftGroupID($0) } }
        } catch {
            node.environment.log(.warning, "cannot check for leftover files of deleted partitions: \(error)")
            return []
        }
    }
}
