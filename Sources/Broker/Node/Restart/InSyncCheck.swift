import ClusterMetadata
import Environment
import Gateway
import Journal
import PeerCalls
import Replication
import Synchronization

/// Decides whether this node does its part of the replication, so that an orchestrator may stop another node. Thread-safe.
///
/// Orchestrators also route clients by the result. After the node has caught up once, the failure of other nodes therefore never fails the
/// check. It does no work unless it is called. The host calls ``prove()`` from the start, so that the health verdict has the same proof.
package final class InSyncCheck: Sendable {
    /// The shortest time between two polls of the leaders that ``obstacle()`` causes.
    package static let interval: Duration = .milliseconds(100)
    /// After this long, a poll that lacks a response is repeated.
    private static let pollTimeMax: Duration = .seconds(2)
    /// The Raft groups in one poll. The others follow in later polls.
    private static let pollSizeMax = 2048
    private static let problemKey = "catch-up"

    private struct Assignment {
        var group: RaftGroupID
        var replicas: [NodeID]
        var leader: NodeID?
        /// The replicas that the leader reports as out of sync.
        var lagging: [NodeID]
    }

    private struct State {
        /// Nil when all replicas have caught up.
        var progress: CatchUpProgress?
        /// The replicas that the node had when its metadata caught up. A later one has missed nothing while the node was down.
        var inherited: Set<RaftGroupID>?
        var polledAt: Instant?
        var awaited: Set<NodeID> = []
        var cancellations: [@Sendable () -> Void] = []
    }

    private let node: Node
    private let servingSince: Instant
    private let state: Mutex<State>

    /// Create it when the node begins to accept clients.
    package init(_ node: Node) {
        self.node = node
        servingSince = node.environment.clock.now
        state = Mutex(State(progress: CatchUpProgress(of: node.identity.voter)))
    }

    /// Polls the leaders, and reports the replicas that are not known to have caught up as a health problem. After a cold start no leader
    /// has reported them yet, so the verdict would take them to be in sync.
    /// - Returns: whether all have caught up, so that no further call is needed.
    package func prove() -> Bool {
        let image = node.gateway.metadata.current
        guard hasPeers(in: image) else { return true }
        let presence = node.nodes.presence(seenBy: node.configuration.id)
        let obstacle = catchUpObstacle(assignments(in: image), presence, at: node.environment.clock.now, spacing: .zero)
        let remedy = "wait until they have caught up, and do not stop another node until then"
        node.problems.set(Self.problemKey, obstacle.map { NodeProblem(.underReplicated, $0, remedy: remedy) })
        return obstacle == nil && state.withLock { $0.progress == nil }
    }

    private func hasPeers(in image: MetadataImage) -> Bool { image.nodes.count > 1 || node.founders.count > 1 }

    /// Why no other node should stop now; nil if one may. Until the node has caught up, a call also polls the leaders for the next call.
    package func obstacle() -> String? {
        let image = node.gateway.metadata.current
        let now = node.environment.clock.now
        guard hasPeers(in: image) else { return nil }
        let assignments = assignments(in: image)
        let presence = node.nodes.presence(seenBy: node.configuration.id)
        if let obstacle = catchUpObstacle(assignments, presence, at: now, spacing: Self.interval) {
            return "\(obstacle): see `martlet cluster status`"
        }
        guard now - servingSince >= node.configuration.leaderReturnDelay else {
            return "this node has caught up, but clients may not know its address yet (leader-return-delay-ms)"
        }
        // One node that fails the check is enough to stop an orchestrator. Under overload all nodes may lag, and must stay in service.
        let areAllHere = assignments.allSatisfy { $0.replicas.allSatisfy(presence.isHere) }
        guard areAllHere, assignments.flatMap(\.lagging).min() == node.configuration.id else {
            return nil
        }
        return "replicas on this node are out of sync: see `martlet cluster status`"
    }

    /// - Parameter spacing: the shortest time since the last poll.
    private func catchUpObstacle(_ assignments: [Assignment], _ presence: Presence, at now: Instant, spacing: Duration) -> String? {
        guard let caughtUp = state.withLock({ $0.progress?.caughtUp }) else { return nil }
        guard node.hasCaughtUp else { return "this node has not reached a majority of the metadata quorum since it started" }
        let own = assignments.filter { $0.replicas.contains(node.configuration.id) }
        let inherited = state.withLock { $0.inherited } ?? Set(own.map(\.group))
        let pending = own.filter { inherited.contains($0.group) && !caughtUp.contains($0.group) }
        state.withLock { $0.inherited = pending.isEmpty ? nil : inherited }
        if pending.isEmpty { state.withLock { $0.progress = nil } } else { poll(pending, at: now, spacing: spacing) }
        // A Raft group that waits for other nodes must not keep this one out of service. Those nodes fail their own checks.
        // Nor must one whose replicas are offline for a common cause, because every node would fail.
        let offline = node.journal.offlineGroups
        let lagging = pending.filter { $0.leader != nil || !presence.lacksMajority($0.replicas) && !offline.contains($0.group) }
        return lagging.map(\.group).min().map {
            "\(lagging.count) replicas on this node have not caught up, including that of Raft group \($0)"
        }
    }

    /// All replicated Raft groups. A partition counts with its voters, so a long reassignment keeps no new node out of service.
    private func assignments(in image: MetadataImage) -> [Assignment] {
        var placed: [(group: RaftGroupID, replicas: [NodeID])] = [(.metadata, image.shards?.replicas ?? [])]
        for shards in image.coordinators { for group in shards.groups { placed.append((group, shards.replicas)) } }
        for topic in image.topics.values { for partition in topic.partitions { placed.append((partition.group, partition.replicas)) } }
        let sync = node.gateway.liveCluster.sync
        return zip(placed, node.gateway.leaders.leaders(of: placed.map(\.group))).compactMap { place, leader in
            let members = ReplicaSet(place.group, target: place.replicas, ledBy: leader?.node, in: image, sync)
            let replicas = place.group.isPartition ? members.voters : members.replicas
            guard replicas.count > 1 else { return nil }
            return Assignment(
                group: place.group, replicas: replicas, leader: leader?.node, lagging: members.outOfSync.filter(replicas.contains))
        }
    }

    /// Requests the state of Raft groups from their leaders, and from this node.
    private func poll(_ pending: [Assignment], at now: Instant, spacing: Duration) {
        let own = node.configuration.id
        let slice = pending.filter { $0.leader != nil }.sorted { $0.group < $1.group }.prefix(Self.pollSizeMax)
        let nodes = Set(slice.compactMap(\.leader)).union([own])
        let earlier: [@Sendable () -> Void]? = state.withLock { state in
            if let last = state.polledAt, now - last < (state.awaited.isEmpty ? spacing : Self.pollTimeMax) { return nil }
            state.polledAt = now
            state.awaited = nodes
            return exchange(&state.cancellations, with: [])
        }
        guard let earlier else { return }
        for cancel in earlier { cancel() }
        let lagging = Set(slice.filter { $0.lagging.contains(own) }.map(\.group))
        for peer in nodes.sorted() {
            let led = Set(slice.filter { $0.leader == peer }.map(\.group))
            let call = MemberReportsCall(groups: peer == own ? slice.map(\.group) : led.sorted())
            let cancel = node.peerClient.send(call, to: peer) { [self] reports in
                state.withLock { state in
                    state.awaited.remove(peer)
                    for report in reports ?? [] {
                        if led.contains(report.group) { state.progress?.note(leader: report) }
                        if peer == own { state.progress?.note(own: report, isLagging: lagging.contains(report.group)) }
                    }
                }
            }
            state.withLock { $0.cancellations.append(cancel) }
        }
    }
}
