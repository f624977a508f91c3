public import Environment
import Raft

/// Measures how long the writes and the followers of a core's Raft groups have been waiting, whatever the cause. Confined to its core.
///
/// It samples the groups that have had work, once a second, until nothing is outstanding in them. It counts samples instead of reading the
/// clock, so a pause of the process is no wait.
public final class ProgressWatch {
    /// What has waited for ``RaftLimits/writeWaitMax``.
    public enum Stall: Sendable, CaseIterable {
        /// The leader's entries do not reach the journals of a majority.
        case uncommitted
        /// The leader cannot apply committed entries.
        case unapplied
        /// The leader has no space for the writes that clients keep retrying.
        case rejected
        /// A follower cannot apply committed entries.
        case follower
    }

    static let interval: Duration = .seconds(1)

    /// As of the last complete round.
    public private(set) var stalls: [Stall: [RaftGroupID]] = [:]
    private var found: [Stall: [RaftGroupID]] = [:]
    /// The groups of the next round, and those that are left of the current one.
    private var watched: [RaftGroupID] = []
    private var round: [RaftGroupID] = []
    private var next: Instant?

    func watch(_ replica: Replica) {
        replica.waits = ReplicaWaits(commit: replica.peek { $0.commit })
        watched.append(replica.group)
    }

    func noteRejected(by replica: Replica) {
        if replica.waits == nil { watch(replica) }
        replica.waits?.sinceRejection = .zero
    }

    /// Samples one slice of the groups, if it is due.
    /// - Returns: when the next slice is due; nil if no group is watched.
    func turn(of core: ReplicationCore, at now: Instant) -> Instant? {
        if next == nil, !watched.isEmpty { next = now + Self.interval }
        guard let due = next, due <= now else { return next }
        if round.isEmpty { swap(&round, &watched) }
        for _ in 0..<max(1, core.limits.raft.groupsPerTurn) {
            guard let group = round.popLast() else { break }
            guard let replica = core.replicas[group], let waits = replica.waits else { continue }
            if let stall = waits.sample(replica), replica.halt == nil { found[stall, default: []].append(group) }
            if waits.isEmpty { replica.waits = nil } else { watched.append(group) }
        }
        if round.isEmpty {
            stalls = found
            found = [:]
        }
        next = !round.isEmpty ? now + .milliseconds(1) : watched.isEmpty ? nil : now + Self.interval
        return next
    }
}

/// How long one position in a log takes to get to where another was.
struct LogWait {
    private var target: LogIndex
    private var age = Duration.zero
    /// The age at which the previous target was reached. A position that follows with a constant delay so keeps its time.
    private var previousAge = Duration.zero

    var time: Duration { max(age, previousAge) }

    /// Takes the next sample. Nil if `position` has reached `end`.
    init?(after wait: LogWait?, position: LogIndex, end: LogIndex) {
        guard position < end else { return nil }
        if let wait, position < wait.target {
            target = wait.target
            age = wait.age + ProgressWatch.interval
            previousAge = wait.previousAge
        } else {
            target = end
            previousAge = wait?.age ?? .zero
        }
    }
}

/// What is outstanding in one replica.
final class ReplicaWaits {
    /// Producers retry more often than this.
    private static let retryMax: Duration = .seconds(3)

    private var applying: LogWait?
    private var rejecting: LogWait?
    fileprivate var sinceRejection = ReplicaWaits.retryMax
    fileprivate var followers: [(id: VoterID, wait: LogWait)] = []

    /// The commit index at the last sample.
    fileprivate var commit: LogIndex
    /// The members that were in sync at the last sample.
    fileprivate var inSync: [VoterID] = []

    init(commit: LogIndex) { self.commit = commit }

    fileprivate var isEmpty: Bool { applying == nil && rejecting == nil && followers.isEmpty }

    fileprivate func sample(_ replica: Replica) -> ProgressWatch.Stall? {
        let (isLeader, applied, commit, last) = replica.peek { ($0.role == .leader, $0.applied, $0.commit, $0.last.index) }
        // A member that is offline is out of sync in any case.
        let online = replica.members.filter { replica.core.presence.isHere($0.id.node) }
        followers = online.compactMap { member in
            LogWait(after: followers.first { $0.id == member.id }?.wait, position: member.match, end: last).map { (member.id, $0) }
        }
        inSync = online.filter(replica.isInSync).map(\.id)
        self.commit = commit
        applying = LogWait(after: applying, position: applied, end: isLeader ? last : commit)
        rejecting = isLeader && sinceRejection < Self.retryMax ? LogWait(after: rejecting, position: last, end: last.next) : nil
        sinceRejection += ProgressWatch.interval
        let limit = replica.core.limits.raft.writeWaitMax
        if let applying, applying.time >= limit { return !isLeader ? .follower : applied < commit ? .unapplied : .uncommitted }
        if let rejecting, rejecting.time >= limit { return .rejected }
        return nil
    }
}

extension Replica {
    /// Whether a member of this leader is in sync. It joins when it holds all that was committed at the last sample, at most a second ago.
    /// As in Kafka, it then stays until it goes offline, or has lacked an entry for ``RaftLimits/lagTimeMax``.
    func isInSync(_ member: ReplicaStatus) -> Bool {
        guard member.state == .replicate, core.presence.isHere(member.id.node), lagTime(of: member) < core.limits.raft.lagTimeMax else {
            return false
        }
        return member.match >= recentCommit || waits?.inSync.contains(member.id) == true
    }

    func isInSync(_ member: VoterID) -> Bool { peek { $0.replica(member) }.map(isInSync) ?? false }

    /// Whether writes may be made to wait for the member, by a transfer to it or by its promotion to a voter.
    func isUpToDate(_ member: ReplicaStatus) -> Bool { isInSync(member) && lagTime(of: member) == .zero }

    private var recentCommit: LogIndex { waits?.commit ?? peek { $0.commit } }

    /// For how long a member has lacked an entry of this leader, in whole seconds.
    func lagTime(of member: ReplicaStatus) -> Duration {
        guard let follower = waits?.followers.first(where: { $0.id == member.id }), member.match < last else { return .zero }
        return follower.wait.time
    }

    /// Whether a live member has yet to acknowledge this leader's first entry, and that is not overdue.
    func isStarting(_ member: VoterID) -> Bool {
        guard let first = peek({ $0.firstIndexOfTerm }), let status = peek({ $0.replica(member) }) else { return false }
        return status.match < first && status.state != .snapshot && core.presence.isHere(member.node) && lagTime(of: status) == .zero
    }
}
