import ClusterMetadata
import Environment
import Gateway
import Journal
import Raft
import Replication

/// Starts the replica of any Raft group from its checkpoint and the journal's later entries, or postpones it. Confined to its core.
///
/// A node restarts with stale metadata. That may place Raft groups here which have since been moved or deleted, and have no files left.
/// If such a replica were opened, it would have forgotten its vote and the entries that it acknowledged, and other members may still rely
/// on both. It is therefore postponed until the metadata has caught up. So is a replica without a log: only the metadata tells whether it
/// founds its group, or has been given it back.
///
/// While the metadata is below the feature levels of this release, every replica is postponed. No other code therefore runs at such a
/// level, and a node that was upgraded too early has changed no file of a partition or a shard.
final class ReplicaOpener {
    /// How a postponed replica will start.
    private enum Start {
        case asMember
        /// The Raft group already runs on other nodes, and this replica joins it.
        case asNewcomer
    }

    private let context: CoreContext
    private let history: NodeHistory
    let unopened: RecoveredGroups
    private var postponed: [RaftGroupID: Start] = [:]
    /// True from a restart until this core has applied the current metadata, which it does later than the home core.
    private(set) var awaitsMetadata: Bool
    /// True until this core has applied metadata at a feature level that the node supports.
    private(set) var awaitsLevel: Bool

    init(_ context: CoreContext, history: NodeHistory, unopened: RecoveredGroups) {
        self.context = context
        self.history = history
        self.unopened = unopened
        awaitsMetadata = context.hadEarlierLife
        awaitsLevel = !context.hasSupportedLevel(context.imageAtStart ?? MetadataImage())
    }

    /// Whether this node has a replica of a Raft group. That includes a replica that was reassigned, until its group has removed it.
    func isHere(_ group: RaftGroupID, _ replicas: [NodeID]) -> Bool {
        replicas.contains(context.nodeID) || unopened.contains(group)
    }

    /// Nil if this core has no replica of the group. A replica that is only on disk counts, so that no recovery takes it for lost.
    func memberReport(of group: RaftGroupID) -> MemberReport? {
        if var report = context.replication.memberReport(of: group) {
            // A recovery does not restart this group empty. Without a term, the replica still ranks below all that have a log.
            if report.last == .zero, let last = history.salvaged[group].last { report.last = LogPosition(index: last.index, term: .zero) }
            return report
        }
        guard context.owns(group), let journaled = unopened.peek(group) else { return nil }
        var report = MemberReport(group: group, member: context.replication.voter, voters: [], last: journaled.last, isLed: false)
        report.isOpening = true
        return report
    }

    // MARK: - Postponing

    /// Postpones a replica if it must not be opened yet.
    /// - Returns: whether it was postponed.
    func postpones(_ group: RaftGroupID, isNewcomer: Bool = false) -> Bool {
        guard awaitsLevel || awaitsMetadata && !hasLog(group) else {
            postponed[group] = nil
            return false
        }
        postponed[group] = isNewcomer ? .asNewcomer : .asMember
        return true
    }

    /// Whether the journal has ever had an entry or a snapshot of this replica.
    func hasLog(_ group: RaftGroupID) -> Bool { unopened.peek(group)?.hasLog ?? false }

    func stopAwaitingLevel() { awaitsLevel = false }

    func stopPostponing() { awaitsMetadata = false }

    var hasPostponed: Bool { !postponed.isEmpty }

    func isPostponed(_ group: RaftGroupID) -> Bool { postponed[group] != nil }

    func wasPostponedAsNewcomer(_ group: RaftGroupID) -> Bool { postponed[group] == .asNewcomer }

    /// Call this when the metadata has caught up, after opening the replicas that it still places here.
    func forgetPostponed() { postponed = [:] }

    // MARK: - Starting

    /// Adds a replica to the core's ``ReplicationCore``.
    /// - Parameters:
    ///   - mark: the end of the checkpoint that `machine` was loaded from.
    ///   - directory: the directory of that checkpoint.
    ///   - given: the group's part of the journal, if the caller has already taken it.
    ///   - isNewcomer: the group already runs on other nodes. This is ignored if the replica has state of its own.
    ///   - firstTerm: a new group elects its first leader after this term.
    func add(
        _ group: RaftGroupID, _ machine: any StateMachine, _ mark: SnapshotMark, in directory: String, _ given: RecoveredGroup? = nil,
        isNewcomer: Bool = false, firstTerm: Term = .zero
    ) throws(StartError) -> Replica {
        let journaled = given ?? unopened.take(group)
        // A checkpoint may remain from a removed replica. The later entries and the vote of that replica are forgotten all the same.
        let isNewcomer = isNewcomer && journaled.entries.isEmpty && (mark.index == .zero || journaled.isForgotten)
        let hasLostCheckpoint = journaled.released.index > mark.index
        if hasLostCheckpoint { try history.noteLostCheckpoint(of: group, in: directory, last: journaled.last) }
        let continues = journaled.term(at: mark.index) == mark.term
        if !continues, mark.index > .zero {
            // The journal will restart after the mark, so the checkpoint must be durable. The process may have died before it synced the
            // checkpoint's directory.
            do throws(DiskError) { try context.environment.disk.syncPath(directory) } catch { throw .disk(error) }
        }
        var entries = continues ? journaled.entries.filter { $0.index > mark.index } : []
        if continues, let lost = journaled.unreadable.first(where: { $0.index > mark.index }) {
            try history.noteLostEntry(lost.index, of: group, because: lost.reason, last: journaled.last)
            let unreadable = Set(journaled.unreadable.map(\.index))
            history.salvaged.add(entries.filter { $0.index > lost.index && !unreadable.contains($0.index) }, of: group)
            entries.removeAll { $0.index >= lost.index }
        }
        var hardState = journaled.hardState ?? .initial
        if journaled.isForgotten, mark.index == .zero, !isNewcomer { hardState.term = max(hardState.term, firstTerm) }
        // The snapshot has a newer term than any that this member has seen, so the member has not voted in that term.
        if hardState.term < mark.term { hardState = HardState(term: mark.term, vote: nil) }
        // The term and the vote may have been in a lost journal segment. The quarantine keeps the replica from voting twice.
        if history.loss(of: group) == .proven, let last = entries.last, hardState.term < last.term {
            hardState = HardState(term: last.term, vote: nil)
        }
        // A newcomer must not follow a leader from before its last removal.
        if isNewcomer, let heard = context.liveCluster.lastTerm(of: group), heard > hardState.term {
            hardState = HardState(term: heard, vote: nil)
        }
        var recovered = Recovered(hardState: hardState, mark: mark, entries: entries)
        recovered.isNewcomer = isNewcomer
        do throws(RecoveryError) {
            let replication = context.replication
            let replica = try replication.add(
                group, machine: machine, recovered: recovered, restartsJournal: !continues && !hasLostCheckpoint)
            replication.quarantine.add(
                group, history.loss(of: group), formerLast: history.formerLast(of: group), isDetached: hasLostCheckpoint)
            return replica
        } catch {
            throw .group(group, "its journal and its checkpoint contradict each other: \(error)")
        }
    }
}

extension RecoveredGroup {
    /// The term of an entry; nil if the journal ends before it or has released it. If the node stopped after it installed a snapshot and
    /// before the journal recorded that, the term differs from the snapshot's, and the later entries do not continue the snapshot.
    func term(at index: LogIndex) -> Term? {
        if index == released.index { return released.term }
        guard let first = entries.first?.index, let last = entries.last?.index, index >= first, index <= last else { return nil }
        return entries[Int(index.rawValue - first.rawValue)].term
    }

    var last: LogPosition { entries.last?.position ?? released }

    var hasLog: Bool { released != .zero || !entries.isEmpty }

    /// Whether the journal has nothing of the group at all.
    var isForgotten: Bool { hardState == nil && !hasLog }
}
