public import Environment
import NIOCore
public import Raft

/// One node's state of a Raft group.
public struct MemberReport: Hashable, Sendable {
    public var group: RaftGroupID
    /// The node's current voter id. A new data directory makes it a different voter.
    public var member: VoterID
    /// The voters in the member's configuration, including the outgoing ones of a joint configuration.
    public var voters: [VoterID]
    public var last: LogPosition
    /// Whether the member is the leader or knows one.
    public var isLed: Bool
    /// Whether the replica is in ``Quarantine``, and may still leave it by itself.
    public var isQuarantined = false
    /// Whether the replica has lost data that the other replicas cannot vouch for (``QuarantineVerdict/needsRecovery``).
    public var needsRecovery = false
    /// Whether the node has the replica on disk, but needs newer metadata to open it. Its voters are unknown until then.
    public var isOpening = false

    public init(group: RaftGroupID, member: VoterID, voters: [VoterID], last: LogPosition, isLed: Bool) {
        self.group = group
        self.member = member
        self.voters = voters
        self.last = last
        self.isLed = isLed
    }

    fileprivate init(_ replica: Replica, _ quarantine: Quarantine) {
        let configuration = replica.configuration
        self.init(
            group: replica.group, member: replica.raft.id, voters: Set(configuration.voters + configuration.outgoing).sorted(),
            last: replica.raft.last, isLed: replica.leader != nil)
        needsRecovery = quarantine.verdict(of: group) == .needsRecovery
        isQuarantined = quarantine.contains(group) && !needsRecovery
    }
}

extension ReplicationCore {
    /// Nil if the group has no replica here.
    public func memberReport(of group: RaftGroupID) -> MemberReport? {
        guard let replica = replicas[group] else {
            // It still has its vote and its entries, so a recovery must not count it as lost.
            return closedReplicas[group].map { MemberReport(group: group, member: voter, voters: [], last: $0, isLed: false) }
        }
        return MemberReport(replica, quarantine)
    }

    /// Continues a group from this node's log, after an operator has declared its majority permanently lost. See
    /// ``RaftGroup/refound(after:dropping:appending:)``.
    /// - Parameter salvaged: what each node has salvaged of the group from a damaged journal.
    public func refound(_ group: RaftGroupID, after term: Term, salvaged: [[LogEntry]] = []) {
        guard let replica = replicas[group], replica.raft.leader == nil, !replica.isBusyWithSnapshot else { return }
        guard quarantine.releaseForRecovery(group) else { return }
        let (replaced, added) = replica.continuation(with: salvaged)
        let payloads = added.filter { $0.kind == .normal }.map(\.payload)
        let more = payloads.isEmpty ? "" : ", and \(payloads.count) from damaged journals"
        environment.log(
            .warning,
            "Raft group \(group) continues with the \(replica.raft.last.index) entries on this node\(more): "
                + "entries that only the lost disks held are lost")
        let notice = replica.machine.noticeOfUncleanElection().map { [$0] } ?? []
        let known = salvaged.joined().reduce(term) { max($0, $1.term) }
        replica.raft.refound(after: known, dropping: replaced, appending: payloads + notice)
        markDirty(replica)
    }
}

extension Replica {
    /// How the salvaged entries change this log.
    /// - Returns: its first entry that a later leader has replaced, if any, and the entries that follow the remaining ones.
    fileprivate func continuation(with salvaged: [[LogEntry]]) -> (replaced: LogIndex?, added: ArraySlice<LogEntry>) {
        guard salvaged.contains(where: { !$0.isEmpty }), let base = appliedMark?.position else { return (nil, []) }
        let own = stride(from: base.index.rawValue, to: last.rawValue, by: 1).compactMap { entry(at: LogIndex($0 + 1)) }
        let intact = own.completed(with: salvaged, after: base)
        let log = machine.bridgeGaps(in: intact, after: base.index)
        let kept = zip(own, log).prefix { $0 == $1 }.count
        let replaced = own.dropFirst(kept).first?.index
        guard replaced.map({ $0 > raft.commit }) ?? true else {
            core.environment.log(.error, "Raft group \(group): the salvaged entries contradict committed ones, and are not used")
            return (nil, [])
        }
        let unused = Set(intact.filter { $0.kind == .normal }.map(\.index)).subtracting(log.map(\.index)).count
        if unused > 0 {
            core.environment.log(
                .warning,
                "Raft group \(group): \(unused) intact entries are not safe to replay, and stay in the damaged files in `forgotten/`")
        }
        return (replaced, log[kept...])
    }
}

extension Term {
    /// Minutes since the Unix epoch, as a lower bound for the term of an unclean election. An empty disk has no term, and clients reject
    /// leader epochs that decrease. Groups elect less than once a minute on average, so this exceeds the lost term.
    public init(afterLossAt time: WallTime) { self.init(UInt64(max(0, time.milliseconds / 60_000))) }

    /// The same bound, if `known` is the highest term that the remaining nodes know.
    ///
    /// Soon after an earlier loss, the terms are ahead of the clock. The lost members may then have held further elections.
    public init(afterLossAt time: WallTime, known: Term) {
        self = Swift.max(Term(afterLossAt: time), Term(Swift.min(known, .limit).rawValue + Self.missedElectionsMax))
    }

    /// It is small, because the clock protects against the next loss only once it has caught up with the terms.
    private static let missedElectionsMax: UInt64 = 50
}
