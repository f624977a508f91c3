import Coordination
import Environment
import Journal
import PeerCalls
import Raft
package import Replication
import Synchronization

/// Decides whether this node has lost history, and tracks the loss until all its replicas have recovered. Thread-safe.
package final class NodeHistory: Sendable {
    /// The loss that this run knows of. Unlike the ledger's, it stays after the recovery, for replicas that are opened late.
    private struct State {
        var loss = HistoryLoss.intact
        /// The partitions from this one on were created after the loss. Nil until the metadata has caught up.
        var firstNewPartition: RaftGroupID?
        var recoveredCores: Set<Int> = []
    }

    package let ledger: LedgerStore
    let salvaged = SalvagedEntries()
    private let hasPeers: Bool
    private let hasOneFounder: Bool
    private let acceptsDataLoss: Bool
    private let own: VoterID
    private let environment: any NodeEnvironment
    private let state = Mutex(State())
    private let losses = Atomic<Int>(0)
    /// Whether a Raft group has needed an unclean election in this run.
    private let mayHaveOnlyCopy = Atomic<Bool>(false)
    /// Why the ledger could not be read.
    private let ledgerDamage: String?

    init(_ own: VoterID, _ configuration: NodeConfiguration, environment: any NodeEnvironment, hasPeers: Bool) throws(StartError) {
        var found = HistoryLedger()
        var damage = String?.none
        do throws(ImageCheckpointError) {
            found = try HistoryLedger.read(from: environment.disk) ?? found
        } catch {
            guard error.isDamage else { throw .checkpoint(error) }
            found.isWitnessed = hasPeers
            damage = error.description
        }
        guard !found.retired.contains(own) || configuration.acceptsDataLoss else { throw .retiredDirectory }
        self.own = own
        self.environment = environment
        ledgerDamage = damage
        self.hasPeers = hasPeers
        acceptsDataLoss = configuration.acceptsDataLoss
        hasOneFounder = (configuration.firstVoters?.count ?? 1) == 1
        ledger = LedgerStore(found, of: own, environment: environment)
        ledger.update { $0.reinstate(own) }
    }

    /// Whether there is no other node to repair from.
    private var isAlone: Bool { !hasPeers || hasOneFounder && !ledger.current.isWitnessed }
    /// Whether another node may remember how far this node's journal was durable.
    var mayHaveWitnesses: Bool { hasPeers && ledger.current.isWitnessed && !(hasOneFounder && ledger.current.peers.isEmpty) }
    /// Whether the node may start with less than it has acknowledged.
    private var mayLose: Bool { acceptsDataLoss || hasPeers && ledger.current.isWitnessed }
    /// Whether the operator has consented to unclean elections on a node without peers.
    var recoversAlone: Bool { acceptsDataLoss && isAlone }

    // MARK: - Finding a loss

    /// Judges the journal's end at startup. A proven loss is saved before the journal removes its evidence. Otherwise the caller saves the
    /// ledger when the journal is open, because only then is its last flush durable.
    func review(_ end: JournalEnd, hasCheckpoint: Bool, restoredAt: WallTime?) throws(StartError) {
        var evidence = isRecovering && isAlone ? "the recovery from an earlier loss has not finished" : nil
        if end.lastFlush < max(ledger.current.starts.last?.flush ?? 0, hasCheckpoint ? 1 : 0) {
            evidence = "the journal is missing, or older than the other files"
        }
        if case .lost(let error) = end.condition { evidence = error.description }
        if let evidence {
            guard mayLose else { throw .lostHistory(evidence, isAlone: isAlone) }
            guard acceptsDataLoss || !end.isUnreadable else { throw .unreadableJournal(evidence) }
            noteLoss(evidence, flush: end.lastFlush)
            do throws(DiskError) { return try ledger.save() } catch { throw .disk(error) }
        }
        let restored = UInt64(clamping: restoredAt?.milliseconds ?? 0)
        let start = JournalWitness(voter: own, run: max(runOfNow, restored), flush: end.lastFlush)
        if let ledgerDamage, !isAlone {
            environment.log(.warning, "\(ledgerDamage): this node compares its replicas with the other nodes before it votes")
            ledger.update { $0.begin(start, after: .suspected) }
        } else if hasPeers, ledger.current.isWitnessed, restored > ledger.current.starts.last?.run ?? 0 {
            // The operator has accepted the rollback. The nodes' snapshots differ in age, so each Raft group continues from the newest.
            ledger.update { $0.begin(start, after: .suspected) }
        } else {
            ledger.update { $0.begin(start) }
        }
        if case .torn = end.condition {
            let cause = "a power loss, or a kill of release 0.4.0 or earlier, has probably interrupted it"
            environment.log(.warning, "the journal's last write is incomplete and is discarded: \(cause)")
            ledger.update { if $0.isWitnessed, hasPeers { $0.loss = max($0.loss, .suspected) } }
        }
        if isRecovering { beginRecovery { _ in } }
    }

    /// Call it when the journal is open. Blocks.
    func loadSalvagedEntries() throws(JournalError) {
        guard isRecovering else { return }
        for (group, entries) in try DamagedJournal(on: environment.disk).salvagedEntries() { salvaged.add(entries, of: group) }
    }

    /// Records that synced data is gone. The caller puts the open replicas into quarantine.
    /// - Parameter run: a run that a peer remembers.
    func noteLoss(_ evidence: String, flush: UInt64, after run: UInt64 = 0) {
        let next =
            recoversAlone ? "It continues without that data" : "It does not vote or lead until it has repaired itself from the other nodes"
        environment.log(.error, "this node has lost data that it acknowledged: \(evidence). \(next)")
        beginRecovery { $0.begin(JournalWitness(voter: own, run: max(runOfNow, run &+ 1), flush: flush), after: .proven) }
    }

    /// Records that the data directory may be an outdated copy. The caller puts the open replicas into quarantine.
    ///
    /// Unlike a restore that the operator has declared, this does not excuse what other nodes remember: they can still prove a loss.
    func noteSuspectedRestore() { beginRecovery { $0.loss = max($0.loss, .suspected) } }

    /// Reads the checkpoint of the metadata or of a coordinator shard. A damaged one counts as missing.
    func readCheckpoint<Value>(_ read: () throws(ImageCheckpointError) -> Value?) throws(StartError) -> Value? {
        do throws(ImageCheckpointError) {
            return try read()
        } catch {
            guard error.isDamage else { throw .checkpoint(error) }
            environment.log(.error, error.description)
            return nil
        }
    }

    /// Durably records that a Raft group starts without the checkpoint on which its log builds.
    func noteLostCheckpoint(of group: RaftGroupID, in directory: String, last: LogPosition) throws(StartError) {
        let files = ImageCheckpoint.path(directory) + (group == .metadata ? "" : ", or a file `changes` beside it,")
        let evidence = "\(files) is damaged, missing or older than the journal"
        if isAlone, group == .metadata { throw .group(group, "\(evidence): restore a backup, or restore from the archive") }
        try noteLoss(evidence, in: group, last: last)
    }

    /// Durably records that a Raft group starts without its entries from `index` on, because that one bypassed the journal and is damaged.
    func noteLostEntry(_ index: LogIndex, of group: RaftGroupID, because reason: String, last: LogPosition) throws(StartError) {
        let evidence = "\(reason), which ends the log of Raft group \(group) before entry \(index) of \(last.index)"
        try noteLoss(evidence, in: group, last: last)
    }

    private func noteLoss(_ evidence: String, in group: RaftGroupID, last: LogPosition) throws(StartError) {
        guard mayLose else { throw .lostHistory(evidence, isAlone: isAlone) }
        environment.log(
            .error, "\(evidence): Raft group \(group) \(isAlone ? "continues without that data" : "is copied from the other nodes")")
        let emptied = EmptiedGroup(group, last: last)
        beginRecovery { if !$0.emptiedGroups.contains(emptied) { $0.emptiedGroups.append(emptied) } }
        do throws(DiskError) { try ledger.save() } catch { throw .disk(error) }
    }

    private var runOfNow: UInt64 { UInt64(clamping: environment.clock.wallTime.milliseconds) }

    private func beginRecovery(_ change: (inout HistoryLedger) -> Void) {
        state.withLock { state in
            ledger.update(change)
            state = State(loss: max(state.loss, ledger.current.loss))
            losses.add(1, ordering: .releasing)
        }
    }

    // MARK: - Recovering

    /// How many losses this run has found. Cheap enough for every turn.
    package var lossCount: Int { losses.load(ordering: .acquiring) }

    /// The gravest loss of this run that affects all replicas.
    package var loss: HistoryLoss { state.withLock { $0.loss } }

    package var isRecovering: Bool { ledger.update { $0.loss != .intact || !$0.emptiedGroups.isEmpty } }

    /// What a replica that is not open yet may have lost.
    func loss(of group: RaftGroupID) -> HistoryLoss {
        guard lossCount > 0 else { return .intact }
        if ledger.current.emptiedGroups.contains(where: { $0.group == group }) { return .proven }
        return state.withLock { state in group.isPartition && state.firstNewPartition.map { group >= $0 } == true ? .intact : state.loss }
    }

    /// Where the log of a Raft group ended when it lost its checkpoint or an entry. Nil if the journal may have lost entries too.
    func formerLast(of group: RaftGroupID) -> LogPosition? {
        guard lossCount > 0, loss == .intact else { return nil }
        return ledger.current.emptiedGroups.filter { $0.group == group }.map(\.last).max { !$0.isAtLeastAsUpToDate(as: $1) }
    }

    func noteMetadataCaughtUp(nextPartition: RaftGroupID) { state.withLock { $0.firstNewPartition = nextPartition } }

    /// - Parameter count: the ``lossCount`` that the core has dealt with.
    func noteRecovered(core: Int, from count: Int) {
        state.withLock { state in
            guard count == lossCount else { return }
            state.recoveredCores.insert(core)
            guard state.recoveredCores.count == environment.cores.coreCount else { return }
            ledger.update {
                $0.loss = .intact
                $0.emptiedGroups = []
            }
            environment.log(.info, "all replicas on this node are up to date, and vote again")
        }
        environment.backgroundLane.run { [self] in
            guard !isRecovering else { return }
            do throws(DiskError) { try disposeOfDamagedJournal() } catch {
                environment.log(.warning, "cannot remove the damaged part of the journal: \(error)")
            }
            ledger.saveOrWarn()
        }
    }

    func noteRecoveryNeeded() { mayHaveOnlyCopy.store(true, ordering: .releasing) }

    /// Unless other nodes have replaced all that was lost, the files may have the only copy of intact records.
    private func disposeOfDamagedJournal() throws(DiskError) {
        let journal = DamagedJournal(on: environment.disk)
        guard isAlone || mayHaveOnlyCopy.load(ordering: .acquiring) else { return try journal.remove() }
        guard let place = try journal.move(into: LeftoverCleaner.forgottenDirectory(at: environment.clock.wallTime)) else { return }
        environment.log(.warning, "the damaged files of the journal are now in \(place), for you to delete")
    }
}

extension ImageCheckpointError {
    /// Whether the stored bytes are lost, as opposed to inaccessible or too new.
    fileprivate var isDamage: Bool {
        switch self {
        case .damaged: true
        case .disk(let error): error.isReadFailure
        case .unreadable: false
        }
    }
}
