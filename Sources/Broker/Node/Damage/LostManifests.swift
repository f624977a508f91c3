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
/// journal, so it forgets no vote and no entry that it has acknowledged. If no replica can provide a manifest, the one with the best
/// ``RebuildOffer`` waits for the operator's consent to a ``ManifestRebuild``, and the others copy the result.
final class LostManifests {
    private struct Lost {
        var topic: String
        var partition: Int32
        var directory: String
        var cause: String
        var offer: RebuildOffer
        /// The other replicas whose last response was that they have no manifest to give. Nil for one that has no entries.
        var others: [NodeID: RebuildOffer?] = [:]
        /// The node that must rebuild the manifest. Nil while a replica may still provide one.
        var builder: NodeID?
        /// A node with more records than the builder. Nothing is rebuilt while there is one.
        var fuller: NodeID?
        var canRebuild = false
        /// Another replica has lost its manifest too. A rebuilt one may lack records that this replica has.
        var keepsFiles = false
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
        let offer = RebuildOffer(released: journaled.released, last: journaled.last, offsetCount: nil, isDamaged: false)
        lost[group] = Lost(
            topic: settings.topicName, partition: settings.index, directory: PartitionHost.directory(of: group), cause: cause, offer: offer)
        unopened.putBack(group, journaled)
        context.replication.closedReplicas[group] = journaled.last
    }

    var problem: NodeProblem? {
        let all: [Lost] = lost.sorted { $0.key < $1.key }.map(\.value)
        guard let first = all.first(where: { $0.builder != nil }) ?? all.first else { return nil }
        let name = "\(first.topic)-\(first.partition)"
        let others = all.map { "\($0.topic)-\($0.partition)" }.filter { $0 != name }
        return NodeProblem(
            first.builder != nil ? .replicaOffline : .damagedData,
            "the replica of partition \(name) is offline (\(first.cause))" + OfflineReplicas.mention(others), remedy: remedy(for: first))
    }

    private func remedy(for entry: Lost) -> String {
        guard let builder = entry.builder else {
            return "the node repairs this by itself from a running replica that has the same records; if there is none, restore the "
                + "node's data from a backup, replace its disk, or delete the topic"
        }
        let lack = entry.others.isEmpty ? "there is no other replica" : "no other replica has a usable manifest"
        guard entry.canRebuild else {
            return "\(lack): restore the node's data from a backup, or delete the topic. That also deletes its "
                + "archived records, so restore those into another cluster first"
        }
        if let fuller = entry.fuller {
            return "\(lack), and node \(fuller) has the most records but lacks the last entries: stop node \(builder), copy the .log files "
                + "of \(entry.directory) from node \(fuller) to it without overwriting any, and start it. To give up those records "
                + "instead, stop node \(fuller), move that directory away, and start it"
        }
        guard builder == context.nodeID else {
            return "\(lack): copy the data directory of node \(builder), which has the most records, and restart that node once with "
                + "--accept-data-loss. It rebuilds the manifest from its segment files, and this node copies it"
        }
        if context.configuration.acceptsDataLoss { return "wait: the node is rebuilding the partition from its segment files" }
        return "\(lack): put back any files that were moved and restart, or delete the topic. Or copy the data "
            + "directory and restart this node once with --accept-data-loss, which rebuilds all such partitions from their segment files. "
            + "One without files restarts empty and may reuse offsets: then run `martlet groups reset-offsets` for its groups"
    }

    /// The response to another replica's request, for a partition that is not open here.
    func respond(to request: RepairRequest, of group: RaftGroupID) -> RepairResponse {
        guard case .manifest = request, let entry = lost[group] else { return .unavailable }
        lost[group]?.keepsFiles = true
        return .manifestLost(entry.offer)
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
        if !entry.others.isEmpty, entry.offer.offsetCount == nil { return survey(group, from: journaled) }
        let image = context.gateway.metadata
        let others = record(of: group)?.replicas.filter { $0 != context.nodeID } ?? []
        let builder = chooseBuilder(of: group, entry, others: others)
        let settings = builder != nil ? image.topics[entry.topic].map { PartitionSettings(of: $0, in: image, on: context) } : nil
        let canRebuild = settings.map(ManifestRebuild.isPossible) ?? false
        lost[group]?.builder = builder
        lost[group]?.canRebuild = canRebuild
        var offers: [NodeID: RebuildOffer] = entry.others.compactMapValues { $0 }.filter { others.contains($0.key) }
        offers[context.nodeID] = entry.offer
        let fuller = builder.flatMap { RebuildOffer.fuller(than: $0, among: offers) }
        lost[group]?.fuller = fuller
        if canRebuild, fuller == nil, builder == context.nodeID, context.configuration.acceptsDataLoss {
            // A node without an offer may have a new disk, so it joins as a new member does. No data directory has the id 0.
            let voters = others.map { node in
                entry.others[node]?.flatMap { _ in image.voter(on: node) } ?? VoterID(node: node, directory: 0)
            }
            return rebuild(group, from: journaled, voters: (voters + [context.voter]).sorted())
        }
        let leader = context.liveCluster.leader(of: group)?.node
        let candidates = (leader.map { $0 == context.nodeID ? [] : [$0] } ?? []) + others
        guard !candidates.isEmpty else { return retry(group) }
        lost[group]?.due = nil
        let peer = candidates[entry.attempts % candidates.count]
        link.send(.manifest(including: entry.offer.released), of: group, to: peer) { [weak self] response in
            guard let self else { return }
            switch response {
            case .manifestLost(let offer):
                lost[group]?.others[peer] = .some(offer)
                lost[group]?.keepsFiles = true
            case .noHealthyCopy: lost[group]?.others[peer] = .some(nil)
            default: lost[group]?.others.removeValue(forKey: peer)
            }
            guard case .manifest(let bytes) = response, unopened.contains(group) else { return retry(group) }
            do throws(RecordLogError) {
                install(try ManifestCopy(bytes), group, released: entry.offer.released)
            } catch {
                retry(group, after: error.description)
            }
        }
    }

    /// - Returns: nil until all other replicas have responded that they cannot provide a manifest.
    private func chooseBuilder(of group: RaftGroupID, _ entry: Lost, others: [NodeID]) -> NodeID? {
        guard context.hasCaughtUp, record(of: group)?.replicas.contains(context.nodeID) == true,
            context.gateway.metadata.moves[group] == nil
        else { return nil }
        if others.isEmpty { return context.nodeID }
        var offers = [context.nodeID: entry.offer]
        for node in others {
            guard let response = entry.others[node] else { return nil }
            offers[node] = response
        }
        return RebuildOffer.best(of: offers)
    }

    private func survey(_ group: RaftGroupID, from journaled: RecoveredGroup) {
        lost[group]?.due = nil
        let rebuild = ManifestRebuild(released: journaled.released, entries: journaled.entries)
        context.gateway.runtime.runOnLane(context.environment.cleaningLane) { environment -> Result<RebuildOffer, RecordLogError> in
            Result { () throws(RecordLogError) in try rebuild.survey(on: environment.disk, directory: PartitionHost.directory(of: group)) }
        } done: { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(let offer): lost[group]?.offer = offer
            case .failure(let error):
                // Another replica may have a manifest by the next attempt, so the requests must go on.
                lost[group]?.others = [:]
                return retry(group, after: error.description)
            }
            retry(group)
        }
    }

    private func install(_ copy: ManifestCopy, _ group: RaftGroupID, released: LogPosition) {
        let keepsFiles = lost[group]?.keepsFiles ?? false
        replaceManifest(of: group, on: context.environment.backgroundLane) { disk, directory throws(RecordLogError) in
            let kept = try onDisk { () throws(DiskError) in
                try copy.install(on: disk, directory: directory, checkpointed: released.index.rawValue, keepsFiles: keepsFiles)
            }
            let replaced = "replaced the manifest with that of another replica"
            guard let first = kept.first else { return replaced }
            return "\(replaced); the segment files that it cannot use are kept for you to delete, such as \(first)"
        }
    }

    private func rebuild(_ group: RaftGroupID, from journaled: RecoveredGroup, voters: [VoterID]) {
        lost[group]?.due = nil
        let rebuild = ManifestRebuild(released: journaled.released, entries: journaled.entries)
        let featureLevel = context.gateway.metadata.featureLevel
        replaceManifest(of: group, on: context.environment.cleaningLane) { disk, directory throws(RecordLogError) in
            try rebuild.run(on: disk, directory: directory, voters: voters, featureLevel: featureLevel)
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
        if entry.canRebuild, entry.builder == context.nodeID, let log = context.engine.partition(group)?.state.log {
            WritePlanner(log).preserveInheritedBytes()
        }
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
