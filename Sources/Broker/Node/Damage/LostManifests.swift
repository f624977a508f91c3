import ClusterMetadata
import Environment
import Gateway
import Journal
import NIOCore
import Raft
import RecordLog
import Replication
import Storage

/// The replicas on one core that cannot be opened, because their manifest is damaged or missing.
///
/// Each gets another replica's manifest, and is then opened as after a snapshot. Until then it is down. Its Raft state stays in the
/// journal, so it forgets no vote and no entry that it has acknowledged. A partition's only replica waits for the operator's consent to a
/// ``ManifestRebuild``.
final class LostManifests {
    private struct Lost {
        var topic: String
        var partition: Int32
        var cause: String
        /// The journal has released the entries through this one.
        var released: LogPosition
        var canRebuild = false
        /// Whether the current metadata knows no other replica.
        var isOnlyReplica = false
        /// Nil while a request or the installation is running.
        var due: Instant? = .origin
        var attempts = 0
    }

    private let context: CoreContext
    private let unopened: RecoveredGroups
    private let link: RepairLink
    private var lost: [RaftGroupID: Lost] = [:]
    /// The number of lost manifests found since the node started.
    private(set) var foundCount: UInt64 = 0

    /// The maximum number of concurrent manifest requests.
    private static let requestsMax = 4

    init(_ context: CoreContext, unopened: RecoveredGroups, link: RepairLink) {
        self.context = context
        self.unopened = unopened
        self.link = link
    }

    func add(_ group: RaftGroupID, with settings: PartitionSettings, _ journaled: RecoveredGroup, cause error: RecordLogError) {
        var cause = error.description
        if case .notReplayable(let directory, 1, _) = error { cause = "\(directory) or its manifest is missing" }
        context.environment.log(.error, "partition \(settings.topicName)-\(settings.index) cannot be opened on this node: \(cause)")
        foundCount += 1
        lost[group] = Lost(topic: settings.topicName, partition: settings.index, cause: cause, released: journaled.released)
        unopened.putBack(group, journaled)
        context.replication.closedReplicas[group] = journaled.last
    }

    var problem: NodeProblem? {
        let all: [Lost] = lost.sorted { $0.key < $1.key }.map(\.value)
        guard let first = all.first(where: \.isOnlyReplica) ?? all.first else { return nil }
        let name = "\(first.topic)-\(first.partition)"
        let others = all.map { "\($0.topic)-\($0.partition)" }.filter { $0 != name }
        return NodeProblem(
            first.isOnlyReplica ? .replicaOffline : .damagedData,
            "the replica of partition \(name) is offline (\(first.cause))" + OfflineReplicas.mention(others), remedy: remedy(for: first))
    }

    private func remedy(for entry: Lost) -> String {
        guard entry.isOnlyReplica else {
            return "the node repairs this by itself from a running replica that has the same records; if there is none, restore the "
                + "node's data from a backup, replace its disk, or delete the topic"
        }
        guard entry.canRebuild else {
            return "there is no other replica: restore the node's data from a backup, or delete the topic. That also deletes its "
                + "archived records, so restore those into another cluster first"
        }
        if context.configuration.acceptsDataLoss { return "wait: the node is rebuilding the partition from its segment files" }
        return "there is no other replica: put back any files that were moved and restart, or delete the topic. Or copy the data "
            + "directory and restart this node once with --accept-data-loss, which rebuilds all such partitions from their segment files. "
            + "One without files restarts empty and may reuse offsets: then run `martlet groups reset-offsets` for its groups"
    }

    /// - Returns: when the next request is due.
    func turn(at now: Instant) -> Instant? {
        guard !lost.isEmpty else { return nil }
        let due = lost.compactMap { group, entry in entry.due.flatMap { $0 <= now ? ($0, group) : nil } }.sorted { $0 < $1 }
        let free = Self.requestsMax - lost.values.count { $0.due == nil }
        for (_, group) in due.prefix(max(0, free)) { request(group) }
        return lost.values.compactMap(\.due).filter { $0 > now }.min()
    }

    /// - Returns: nil if the partition is not in the current metadata.
    private func record(of group: RaftGroupID) -> PartitionRecord? {
        guard let entry = lost[group], unopened.contains(group),
            let record = context.gateway.metadata.partition(entry.topic, entry.partition), record.group == group
        else { return nil }
        return record
    }

    private func request(_ group: RaftGroupID) {
        // Deleting the topic takes the group's Raft state, and removes its files.
        guard let entry = lost[group], let journaled = unopened.peek(group) else { return end(group) }
        let image = context.gateway.metadata
        let isOnlyReplica = context.hasCaughtUp && record(of: group)?.replicas == [context.nodeID] && image.moves[group] == nil
        let settings = isOnlyReplica ? image.topics[entry.topic].map { PartitionSettings(of: $0, in: image, on: context) } : nil
        let canRebuild = settings.map(ManifestRebuild.isPossible) ?? false
        lost[group]?.isOnlyReplica = isOnlyReplica
        lost[group]?.canRebuild = canRebuild
        if canRebuild, context.configuration.acceptsDataLoss { return rebuild(group, from: journaled) }
        let others = record(of: group)?.replicas.filter { $0 != context.nodeID } ?? []
        let leader = context.liveCluster.leader(of: group)?.node
        let candidates = (leader.map { $0 == context.nodeID ? [] : [$0] } ?? []) + others
        guard !candidates.isEmpty else { return retry(group) }
        lost[group]?.due = nil
        link.send(.manifest(including: entry.released), of: group, to: candidates[entry.attempts % candidates.count]) {
            [weak self] response in
            guard let self else { return }
            guard case .manifest(let bytes) = response, unopened.contains(group) else { return retry(group) }
            do throws(RecordLogError) {
                install(try ManifestCopy(bytes), group, released: entry.released)
            } catch {
                retry(group, after: error.description)
            }
        }
    }

    private func install(_ copy: ManifestCopy, _ group: RaftGroupID, released: LogPosition) {
        replaceManifest(of: group, on: context.environment.backgroundLane) { disk, directory throws(RecordLogError) in
            try onDisk { () throws(DiskError) in try copy.install(on: disk, directory: directory, checkpointed: released.index.rawValue) }
            return "replaced the manifest with that of another replica"
        }
    }

    private func rebuild(_ group: RaftGroupID, from journaled: RecoveredGroup) {
        lost[group]?.due = nil
        let rebuild = ManifestRebuild(
            released: journaled.released, entries: journaled.entries, voter: context.voter,
            featureLevel: context.gateway.metadata.featureLevel)
        replaceManifest(of: group, on: context.environment.cleaningLane) { disk, directory throws(RecordLogError) in
            try rebuild.run(on: disk, directory: directory)
        }
    }

    /// - Parameter work: gets the partition's directory, and returns what it has done, for the log.
    private func replaceManifest(
        of group: RaftGroupID, on lane: any Lane, _ work: @escaping @Sendable (any Disk, String) throws(RecordLogError) -> String
    ) {
        let environment = context.environment
        let inbox = context.inbox
        lane.run {
            let result = Result { () throws(RecordLogError) in try work(environment.disk, PartitionHost.directory(of: group)) }
            if case .failure(.disk(let error)) = result, error.kind == .syncFailed {
                return environment.crash("replacing the manifest of Raft group \(group): \(error)")
            }
            inbox.post { $0.selfRepair.lostManifests.finishInstalling(group, result, $0.partitions) }
        }
    }

    private func finishInstalling(_ group: RaftGroupID, _ result: Result<String, RecordLogError>, _ partitions: PartitionHost) {
        let outcome: String
        do throws(RecordLogError) { outcome = try result.get() } catch { return retry(group, after: error.description) }
        guard let entry = lost[group], let record = record(of: group) else { return retry(group) }
        end(group)
        context.environment.log(.warning, "partition \(entry.topic)-\(entry.partition): \(outcome)")
        partitions.openRepaired(record, of: entry.topic)
        if entry.canRebuild, let log = context.engine.partition(group)?.state.log { WritePlanner(log).preserveInheritedBytes() }
    }

    private func retry(_ group: RaftGroupID, after failure: String? = nil) {
        guard var entry = lost[group] else { return }
        if let failure, failure != entry.cause {
            context.environment.log(.warning, "partition \(entry.topic)-\(entry.partition): cannot replace the manifest yet: \(failure)")
            entry.cause = failure
        }
        entry.due = context.environment.clock.now + .milliseconds(min(2000, 50 * (entry.attempts + 1)))
        entry.attempts += 1
        lost[group] = entry
        context.wake()
    }

    private func end(_ group: RaftGroupID) {
        lost[group] = nil
        context.replication.closedReplicas[group] = nil
        context.wake()
    }
}
