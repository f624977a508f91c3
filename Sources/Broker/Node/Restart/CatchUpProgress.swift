import Environment
import Raft
import Replication

/// The replicas of this node that have caught up with their leaders since it started.
///
/// A Raft group counts as fully replicated until its leader reports otherwise, so a node that has just started needs proof instead: the
/// leader lists it as a voter, and it has the entries that the leader had at that time.
struct CatchUpProgress {
    private let own: VoterID
    private var targets: [RaftGroupID: LogIndex] = [:]
    private(set) var caughtUp: Set<RaftGroupID> = []

    init(of own: VoterID) { self.own = own }

    mutating func note(leader report: MemberReport) {
        // While the voter of a lost data directory is listed too, a majority needs all other nodes.
        guard report.isLed, report.voters.filter({ $0.node == own.node }) == [own] else { return targets[report.group] = nil }
        // A target never rises, or a busy partition would not reach it. It falls if a new leader has a shorter log.
        targets[report.group] = min(targets[report.group] ?? report.last.index, report.last.index)
    }

    /// - Parameter isLagging: whether the leader reports the replica as out of sync. The target may be old by now.
    mutating func note(own report: MemberReport, isLagging: Bool) {
        guard let target = targets[report.group], report.last.index >= target, report.isLed, !isLagging, !report.isQuarantined,
            !report.needsRecovery
        else { return }
        targets[report.group] = nil
        caughtUp.insert(report.group)
    }
}
