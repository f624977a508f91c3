import ClusterMetadata
import Coordination
import Environment
import Gateway
import PeerCalls
import Replication
import Storage
import TransactionCoordinator

/// Tells the other nodes how far this node's journal is durable, and checks what they remember of it. Runs on the home core.
final class HistoryExchange: CoreService {
    /// An unchanged report is repeated at this interval.
    private static let repeatInterval: Duration = .seconds(1)
    private static let saveInterval: Duration = .seconds(2)
    /// How long a node that starts waits for the reports of all its peers.
    private static let gatherTime: Duration = .seconds(1)

    private let context: CoreContext
    private let node: Node
    private let heartbeats: PeerHeartbeats
    private var checked: Set<NodeID> = []
    private var sent: [NodeID: (own: JournalWitness?, at: Instant)] = [:]
    private var gatherEnd: Instant?
    /// Nil unless the data directory is a copy that awaits a peer's confirmation. The node checks no peer until then, so the gate stays
    /// closed at both ends.
    private var confirmation: CopyConfirmation?
    /// Whether the Raft groups whose only voter is this node may lead.
    private var soleVotersMayLead: Bool
    /// The peers whose last report a stopping node awaits. Nil until it stops.
    private var awaitedAtStop: Set<NodeID>?
    /// Nil while the ledger is being written.
    private var nextSave: Instant? = .origin
    /// A peer with which no reports can be exchanged, because it has a feature level that this node does not support.
    var peerAtUnsupportedLevel: VoterID?

    private var ledger: LedgerStore { node.history.ledger }
    private var own: VoterID { node.identity.voter }
    private var isSoleMetadataVoter: Bool { context.replication.replica(.metadata)?.configuration.voters == [own] }

    init(_ context: CoreContext, node: Node, heartbeats: PeerHeartbeats) {
        self.context = context
        self.node = node
        self.heartbeats = heartbeats
        soleVotersMayLead = !node.gate.isEnabled
        if node.restores.awaitsConfirmation { confirmation = CopyConfirmation(of: node.identity.voter, node.history.ledger.current) }
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        if delta.nodesChanged, node.hasCaughtUp { ledger.update { $0.forgetPeers(where: image.wasRemoved) } }
    }

    func turn(at now: Instant) -> Instant? {
        if let peer = peerAtUnsupportedLevel { stop(beside: peer) }
        if heartbeats.didBeat { exchange(at: now) }
        if confirmation != nil {
            // The only voter needs no peer to serve, so it cannot wait for one forever.
            if isSoleMetadataVoter { confirmation?.startDeadline(at: now) }
            guard let deadline = confirmation?.deadline, now >= deadline else { return confirmation?.deadline }
            conclude(.unconfirmed)
        }
        guard gatherEnd != .distantFuture, node.gate.expectsReports else { return nil }
        let end = gatherEnd ?? (node.gate.isEnabled && ledger.current.peers.isEmpty ? now : now + Self.gatherTime)
        gatherEnd = now < end ? end : .distantFuture
        guard now >= end else { return end }
        clear(nil)
        return nil
    }

    private func conclude(_ verdict: CopyConfirmation.Verdict) {
        confirmation = nil
        switch verdict {
        case .witnessed(let peer): node.restores.noteWitness(peer)
        case .unconfirmed: node.assumeRestore()
        }
    }

    /// This node cannot be checked, and may be a backup that would acknowledge writes beside the cluster.
    private func stop(beside peer: VoterID) {
        guard !ledger.current.retired.contains(peer) else { return peerAtUnsupportedLevel = nil }
        guard isSoleMetadataVoter else {
            return context.environment.crash(
                "node \(peer.node) has a higher feature level than this node supports: upgrade this node, or remove its feature-level-max. "
                    + "If it has served clients from a backup, keep a copy of its data directory and start it with an empty one. "
                    + "To downgrade, stop and restore all nodes together [feature_level_unsupported]")
        }
        // The only voter commits every change of the level. If it lacks one, it is a backup, and may not know any peer at its next start.
        if node.hasCaughtUp { ClusterEpoch(node).retireOwnDirectory(witness: peer.node) }
    }

    /// The first call requests a last report from each live peer, so that a stopped node remembers all that they have acknowledged to it.
    func awaitsLastReports() -> Bool {
        if awaitedAtStop == nil, ledger.current.isWitnessed {
            let peers = checked.intersection(node.nodes.living)
            awaitedAtStop = peers
            for peer in peers.sorted() { report(to: peer) }
        }
        return awaitedAtStop?.isDisjoint(with: node.nodes.living) == false
    }

    private func exchange(at now: Instant) {
        if context.hasSupportedLevel(context.gateway.metadata) { ledger.update { $0.isWitnessed = true } }
        guard ledger.current.isWitnessed else {
            for peer in node.peerVoters.all.keys.sorted() where node.gate.expectsReport(from: peer) { report(to: peer) }
            return
        }
        let progress = progress
        let living = node.nodes.living
        for peer in node.peerVoters.all.keys.sorted() {
            let isCurrent = sent[peer].map { $0.own == progress && now < $0.at + Self.repeatInterval } ?? false
            if !isCurrent || !living.contains(peer) || !node.gate.hasCleared(peer) { report(to: peer) }
        }
        noteActivity()
        ClusterEpoch(node).reportForks()
        saveIfDue(at: now)
    }

    /// Nil until the current run is on disk. A peer would otherwise remember a run that a crash can erase.
    private var progress: JournalWitness? {
        guard let run = ledger.current.starts.last?.run, run == ledger.saved.starts.last?.run else { return nil }
        return JournalWitness(voter: own, run: run, flush: node.durableFlush)
    }

    private func report(to peer: NodeID) {
        let known = ledger.current
        let hasChecked = checked.contains(peer)
        // What a copy remembers may be as outdated as the peer's files, so it neither confirms nor refutes them.
        let remembered = confirmation == nil ? known.witness(of: peer) : nil
        let report = HistoryReport(
            sender: own, own: hasChecked ? progress : nil, remembered: remembered, retired: known.retired,
            hasChecked: hasChecked, wantsReply: !node.gate.hasCleared(peer) || awaitedAtStop?.contains(peer) == true)
        sent[peer] = (report.own, context.environment.clock.now)
        node.peerClient.notify(peer, of: report)
    }

    /// Records that this run has taken part in the cluster. A majority of backups has thereby begun a second history.
    private func noteActivity() {
        guard let run = ledger.current.starts.last?.run, ledger.current.lastActiveRun != run, node.gate.isOpenToAny, node.hasCaughtUp
        else { return }
        ledger.update { $0.lastActiveRun = run }
        nextSave = nextSave.map { _ in .origin }
    }

    private func saveIfDue(at now: Instant) {
        guard let due = nextSave, now >= due, ledger.needsSaving else { return }
        nextSave = nil
        context.environment.backgroundLane.run { [ledger, inbox = node.inboxes[node.home]] in
            ledger.saveOrWarn()
            inbox.post { $0.historyExchange?.nextSave = now + Self.saveInterval }
        }
    }

    func receive(_ report: HistoryReport, from peer: NodeID) {
        guard report.sender == node.peerVoters[peer], !ledger.current.retired.contains(report.sender) else {
            return
        }
        ledger.update { $0.isWitnessed = true }
        ClusterEpoch(node).retire(report.retired)
        guard !report.retired.contains(own) else { return context.environment.crash(StartError.retiredDirectory.description) }
        if confirmation != nil {
            let now = context.environment.clock.now
            guard let verdict = confirmation?.receive(report, from: peer, flush: node.durableFlush, at: now) else { return }
            conclude(verdict)
        }
        if let remembered = report.remembered, remembered.voter == own,
            !ledger.current.covers(remembered, flush: node.durableFlush)
        {
            // The cluster has continued from the outdated data without this peer, so the peer now has a second history.
            if remembered.run < ledger.current.lastActiveRun, !checked.contains(peer) {
                ClusterEpoch(node).retireAfterFork(report.sender)
                return self.report(to: peer)
            }
            if soleVotersMayLead, isSoleMetadataVoter { return ClusterEpoch(node).retireOwnDirectory(witness: peer) }
            node.quarantineAll("node \(peer) remembers writes that it lacks, as after a rollback to a disk snapshot", after: remembered.run)
        }
        checked.insert(peer)
        awaitedAtStop?.remove(peer)
        if let progress = report.own, progress.voter == report.sender { ledger.update { $0.remember(progress) } }
        if report.hasChecked, !node.gate.hasCleared(peer) { clear(peer) }
        if report.wantsReply { self.report(to: peer) }
    }

    private func clear(_ peer: NodeID?) {
        for (peer, frame) in node.gate.clear(peer) { node.spread(frame, from: peer) }
        guard !soleVotersMayLead, node.gate.isOpenToAny || peer == nil && isSoleMetadataVoter else { return }
        soleVotersMayLead = true
        node.releaseSoleVoters()
    }
}

extension Node {
    /// Handles proof, found while the node runs, that it has lost history.
    func quarantineAll(_ evidence: String, after run: UInt64 = 0) {
        history.noteLoss(evidence, flush: durableFlush, after: run)
        // Raft messages take the same inbox, so none overtakes this.
        for inbox in replicationInboxes { inbox.post { $0.quarantine.addAll() } }
        history.ledger.saveOrWarn()
    }

    /// Handles a copied data directory that no peer has confirmed. No replica has led or voted since the start.
    fileprivate func assumeRestore() {
        let time = restores.assumeRestore()
        for inbox in inboxes {
            inbox.post { core in
                for group in core.replication.groups { core.engine.partition(group)?.noteRestore(at: time) }
                for shard in core.gateway.transactions.all { shard.logic.recoveryFence.restoredAt = time }
            }
        }
        // The nodes' copies may differ in age, so each Raft group continues from the newest.
        history.noteSuspectedRestore()
        for inbox in replicationInboxes {
            inbox.post { [history] core in
                for group in core.groups where !core.quarantine.contains(group) { core.quarantine.add(group, history.loss(of: group)) }
            }
        }
        restores.renewFingerprint()
    }

    func releaseSoleVoters() { for inbox in replicationInboxes { inbox.post { $0.quarantine.releaseSoleVoters() } } }
}
