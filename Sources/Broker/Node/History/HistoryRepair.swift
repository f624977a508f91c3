import ClusterMetadata
import Environment
import Gateway
import Journal
import PeerCalls
import Raft
import Replication

/// Brings a core's replicas out of ``Quarantine``, and reports those that cannot leave it.
final class HistoryRepair: CoreService {
    private static let groupsPerPoll = 1000
    private static let pollTime: Duration = .milliseconds(500)
    private static let passInterval: Duration = .milliseconds(100)

    private let context: CoreContext
    private let node: Node
    private let quarantine: Quarantine
    private let leftovers: LeftoverCleaner
    /// The groups that the current pass has yet to visit.
    private var remaining: ArraySlice<RaftGroupID> = []
    private var poll: QuarantinePoll?
    private var nextPass = Instant.origin
    /// The last ``NodeHistory/lossCount`` after which the metadata has caught up, after which this core has opened the replicas of that
    /// metadata, and after which they have all recovered.
    private var handled = (metadata: 0, opened: 0, recovered: 0)
    private var problem: NodeProblem?
    /// Before this time, a node that has not responded may still be connecting.
    private var blameFrom: Instant?
    /// No node has a checkpoint of the metadata, so an unclean election would be rejected.
    private var isMetadataGone = false

    private var history: NodeHistory { node.history }

    init(_ context: CoreContext, node: Node, leftovers: LeftoverCleaner) {
        self.context = context
        self.node = node
        self.leftovers = leftovers
        quarantine = context.replication.quarantine
        if node.gate.isEnabled { quarantine.holdSoleVoters() }
        quarantine.onLoss = { [node] in node.quarantineAll($0) }
    }

    func turn(at now: Instant) -> Instant? {
        let losses = history.lossCount
        guard losses != handled.recovered || quarantine.count > 0 || problem != nil else { return nil }
        if context.isHome, handled.metadata != losses { checkMetadata(after: losses) }
        if let poll {
            guard poll.isComplete || now >= poll.deadline else { return poll.deadline }
            let others = poll.finish(quarantine, context.hasCaughtUp && handled.opened == losses ? context.gateway.metadata : nil)
            if poll.groups.contains(.metadata) { isMetadataGone = isGone(others[.metadata] ?? []) }
            self.poll = nil
            if history.recoversAlone { recover(poll.groups) }
        }
        if remaining.isEmpty {
            guard now >= nextPass else { return nextPass }
            beginPass(after: losses, at: now)
        }
        let slice = remaining.prefix(Self.groupsPerPoll)
        remaining = remaining.dropFirst(slice.count)
        for group in slice { quarantine.releaseIfCaughtUp(group) }
        let undecided = slice.filter(quarantine.needsVerdict)
        let deadline = now + Self.pollTime + node.nodes.roundTrips.allowance(for: node.nodes.living)
        if !undecided.isEmpty { poll = QuarantinePoll(of: undecided, until: deadline, gate: node.gate, context) }
        return now + .milliseconds(1)
    }

    private func beginPass(after losses: Int, at now: Instant) {
        remaining = quarantine.groups[...]
        nextPass = now + Self.passInterval * (1 + remaining.count / Self.groupsPerPoll)
        blameFrom = blameFrom ?? now + .seconds(2)
        let found = describe(remaining, namesAbsent: now >= blameFrom ?? now)
        if found != problem { node.problems.set("history-\(context.index)", found) }
        if let found, context.isHome, found.remedy != problem?.remedy {
            context.environment.log(.warning, "\(found.text): \(found.remedy)")
        }
        problem = found
        // A closed replica needs its quarantine when it opens. A single node has the operator's consent for all replicas.
        let awaitsClosed = !context.replication.closedReplicas.isEmpty && !history.recoversAlone
        guard remaining.isEmpty, handled.opened == losses, handled.recovered != losses, !awaitsClosed else { return }
        handled.recovered = losses
        // A replica that is still closed needs its entries when it opens.
        history.salvaged.forget { context.owns($0) && !node.recovered.contains($0) }
        history.noteRecovered(core: context.index, from: losses)
    }

    /// Only current metadata tells which replicas the node had when it lost its data.
    private func checkMetadata(after losses: Int) {
        context.replication.inbox.drain(for: context.replication)
        quarantine.releaseIfCaughtUp(.metadata)
        guard node.hasCaughtUp, !quarantine.contains(.metadata), let controller = context.gateway.controller,
            controller.replica.applied == controller.replica.last
        else { return }
        handled.metadata = losses
        let next = controller.image.nextGroup
        history.noteMetadataCaughtUp(nextPartition: next)
        do throws(DiskError) { try history.salvaged.forgetPartitions(from: next, on: context.environment.disk) } catch {
            return context.environment.crash("the entries of lost topics cannot be discarded: \(error)")
        }
        // Each core gets this after the metadata's earlier changes, and before its later ones.
        for inbox in node.inboxes {
            inbox.post { core in
                core.historyRepair.handled.opened = losses
                core.historyRepair.leftovers.setAsidePartitions(from: next)
            }
        }
    }

    /// A node without peers starts after a loss only with the operator's consent, so it needs no second command.
    private func recover(_ groups: [RaftGroupID]) {
        for group in groups where quarantine.verdict(of: group) == .needsRecovery {
            let known = context.replication.replica(group)?.term ?? .zero
            let term = Term(afterLossAt: context.environment.clock.wallTime, known: known)
            context.replication.refound(group, after: term, salvaged: [history.salvaged[group]])
        }
    }

    /// A replica that has lost its checkpoint opens empty.
    private func isGone(_ others: [ReplicaHistory]) -> Bool {
        history.ledger.current.emptiedGroups.contains { $0.group == .metadata } && quarantine.history(of: .metadata)?.last == .zero
            && others.allSatisfy { $0.last == .zero }
    }

    private func describe(_ groups: ArraySlice<RaftGroupID>, namesAbsent: Bool) -> NodeProblem? {
        guard !groups.isEmpty else { return nil }
        var awaited = Set<NodeID>()
        var needsRecovery = false
        for group in groups {
            if namesAbsent, case .wait(let nodes) = quarantine.verdict(of: group) { awaited.formUnion(nodes) }
            if quarantine.verdict(of: group) == .needsRecovery { needsRecovery = true }
        }
        if needsRecovery { history.noteRecoveryNeeded() }
        let cause = history.loss == .suspected ? "may have lost its last writes" : "has lost data that it acknowledged"
        let names = awaited.sorted().map(\.description).joined(separator: ", ")
        let remedy =
            if !awaited.isEmpty {
                "start node \(names), which may have the only copy; if its disk is lost, start it with an empty data directory"
            } else if needsRecovery, isMetadataGone {
                "no node has an intact checkpoint of the metadata: restore a backup, or restore from the archive"
            } else if needsRecovery {
                "no other replica is sure to have the data: run `martlet cluster recover --execute` to continue with what is left. "
                    + "If this node has served clients from a backup, keep a copy of its data directory and start it empty instead"
            } else if history.recoversAlone {
                "wait: the node is recovering what is left"
            } else {
                "wait: the node is repairing itself from the other nodes"
            }
        return NodeProblem(.lostHistory, "the node \(cause), and \(groups.count) of its replicas do not vote yet", remedy: remedy)
    }

    func respond(to call: SalvagedEntriesCall) -> [LogEntry] { history.salvaged.page(of: call.group, after: call.after) }

    /// This core's part of the response to a node that is in quarantine.
    func respond(to call: ReplicaHistoriesCall) -> [ReplicaHistory] {
        // The order to enter the quarantine may still be waiting there.
        context.replication.inbox.drain(for: context.replication)
        return call.groups.filter(context.owns).compactMap { group in
            quarantine.distrust(call.sender, in: group)
            if let open = quarantine.history(of: group) { return open }
            return node.recovered.peek(group).map { journaled in
                ReplicaHistory(
                    group: group, member: node.identity.voter, term: journaled.hardState?.term ?? .zero, last: journaled.last,
                    voters: [], outgoing: [], isLeader: false, loss: history.loss(of: group))
            }
        }
    }
}
