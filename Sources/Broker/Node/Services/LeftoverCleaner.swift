import Replication
import ClusterMetadata
import Environment
import Gateway
import Storage

/// Removes the files and the journal entries of deleted partitions that are not open, such as those that a crash has left behind.
final class LeftoverCleaner: CoreService {
    private enum State {
        /// The search needs the metadata up to this node's registration.
        case waiting(until: Instant)
        case finished
    }

    private let context: CoreContext
    private let history: NodeHistory
    private let leaders: LeaderTable
    private let unopened: RecoveredGroups
    private var state: State
    private var moved = MovedPartitionFiles()

    init(_ context: CoreContext, history: NodeHistory, leaders: LeaderTable, unopened: RecoveredGroups, at now: Instant) {
        self.context = context
        self.history = history
        self.leaders = leaders
        self.unopened = unopened
        state = .waiting(until: now + LogRetention.roundInterval)
    }

    /// Whether the one search after the start has taken place.
    var hasSearched: Bool { if case .finished = state { true } else { false } }

    func turn(at now: Instant) -> Instant? {
        guard case .waiting(let due) = state else { return moved.turn(context, unopened: unopened, at: now) }
        guard now >= due else { return due }
        guard context.isRegistered, context.hasSupportedLevel(context.gateway.metadata) else {
            let next = now + LogRetention.roundInterval
            state = .waiting(until: next)
            return next
        }
        state = .finished
        discardLeftovers(context.gateway.metadata)
        return moved.turn(context, unopened: unopened, at: now)
    }

    /// Repeats the search, because removals may have failed for lack of descriptors.
    func searchAgain() {
        if hasSearched { discardLeftovers(context.gateway.metadata) }
    }

    /// Removes the recovered journal entries and the files of a deleted partition that is not open.
    func discard(_ group: RaftGroupID) {
        _ = unopened.take(group)
        leaders.forget(group)
        context.replication.discard(group) { [environment = context.environment] in
            Partition.removeFiles(PartitionHost.directory(of: group), environment)
        }
    }

    /// Discards the partitions that are in the journal or on the disk, but no longer in the metadata.
    ///
    /// Raft groups are numbered in the order of their creation. One below the next number that belongs to no topic was deleted. One at or
    /// above that number may still appear in the metadata. After a gap in the metadata's log, its creation may be lost instead.
    private func discardLeftovers(_ image: MetadataImage) {
        let alive = Set(image.topics.values.flatMap { $0.partitions.map(\.group) })
        func isGone(_ group: RaftGroupID) -> Bool {
            context.owns(group) && group >= .firstPartition && group < image.nextGroup && !alive.contains(group)
                // An open replica is removed when the metadata change reaches this core.
                && context.replication.replica(group) == nil
        }
        let onDisk = groupsOnDisk()
        moved.suspects = Set(onDisk.filter { context.owns($0) && alive.contains($0) && context.replication.replica($0) == nil }).sorted()
        let gone = Set((unopened.ids + onDisk).filter(isGone)).sorted()
        guard !gone.isEmpty else { return }
        if history.lossCount > 0, image.hasHadUncleanElection { return setAside(gone.filter { !context.replication.leaving.contains($0) }) }
        context.environment.log(.info, "removing the leftover files of \(gone.count) deleted partitions")
        for group in gone { discard(group) }
    }

    /// Where a loss of history leaves the files that the node no longer uses.
    static func forgottenDirectory(at time: WallTime) -> String { "forgotten/\(time.milliseconds)" }

    /// Moves away the partitions that the metadata has forgotten in a loss of history. New topics get their Raft group ids.
    func setAsidePartitions(from next: RaftGroupID) {
        let known = Set(unopened.ids + groupsOnDisk()).sorted()
        setAside(known.filter { $0.isPartition && $0 >= next && context.owns($0) && context.replication.replica($0) == nil })
        // The next start would take the others for deleted.
        if context.gateway.metadata.hasHadUncleanElection { discardLeftovers(context.gateway.metadata) }
    }

    private func setAside(_ groups: [RaftGroupID]) {
        let disk = context.environment.disk
        let target = Self.forgottenDirectory(at: context.environment.clock.wallTime)
        for group in groups {
            _ = unopened.take(group)
            context.replication.discard(group) {}
            let directory = PartitionHost.directory(of: group)
            do throws(DiskError) {
                guard try disk.exists(directory) else { continue }
                try disk.createDirectory(target)
                try disk.rename(directory, to: "\(target)/\(group)")
                try disk.syncDirectory(Node.partitionsDirectory)
                context.environment.log(.warning, "the topic of \(directory) is lost: its files are now in \(target), for you to delete")
            } catch {
                context.environment.crash("the topic of \(directory) is lost, and its files cannot be moved away: \(error)")
            }
        }
    }

    private func groupsOnDisk() -> [RaftGroupID] {
        let disk = context.environment.disk
        do throws(DiskError) {
            guard try disk.exists(Node.partitionsDirectory) else { return [] }
            // The directory of an incoming snapshot has a suffix after the group's id.
            return try disk.list(Node.partitionsDirectory).compactMap { UInt64($0.prefix { $0 != "." }).map { RaftGroupID($0) } }
        } catch {
            context.environment.log(.warning, "cannot check for leftover files of deleted partitions: \(error)")
            return []
        }
    }
}
