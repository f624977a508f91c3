public import Environment
public import Raft

/// Why a replica applies no more entries.
public struct ReplicaHalt: Equatable, Sendable {
    /// The committed entry that cannot be applied.
    public var index: LogIndex
    public var reason: String
}

/// The replicas of one core that have met an entry which they cannot apply. Confined to its core. See the README, "Halted replicas".
public final class HaltedReplicas {
    private static let interval: Duration = .milliseconds(200)

    private unowned let core: ReplicationCore
    private var due: Instant?
    /// The last skipped entry of each replica, until a checkpoint covers it. A restart before that would halt there again.
    private var skipped: [RaftGroupID: LogIndex] = [:]
    /// Sorted.
    public private(set) var groups: [RaftGroupID] = []
    /// Whether the operator has agreed to skip such entries. That covers only those which a replica had when it was opened.
    public var acceptsLoss = false

    init(_ core: ReplicationCore) { self.core = core }

    fileprivate func add(_ group: RaftGroupID) {
        if !groups.contains(group) { groups = (groups + [group]).sorted() }
        due = .origin
    }

    /// - Returns: when the next turn is due; nil if no replica is halted.
    public func turn(at now: Instant) -> Instant? {
        guard let next = due, next <= now else { return due }
        due = now + Self.interval
        for group in groups {
            if let replica = core.replica(group), let halt = replica.halt { attend(replica, halt, at: now) }
        }
        groups.removeAll { core.replica($0)?.halt == nil }
        skipped = skipped.filter { group, index in core.replica(group).map { $0.checkpointed.index < index } ?? false }
        // The journal then needs only the entries from a halt on.
        core.checkpoint(groups + skipped.keys.sorted())
        if groups.isEmpty, skipped.isEmpty { due = nil }
        return due.map { max($0, now) }
    }

    private func attend(_ replica: Replica, _ halt: ReplicaHalt, at now: Instant) {
        guard replica.applied < halt.index else { return resume(replica) }
        if acceptsLoss, halt.index <= replica.lastAtOpening {
            if replica.raft.role == .leader { return skip(halt, in: replica, at: now) }
        } else if !replica.raft.abstains {
            replica.raft.abstain(in: .zero)
            core.markDirty(replica)
        }
        requestSnapshot(for: replica, including: halt.index)
    }

    private func requestSnapshot(for replica: Replica, including index: LogIndex) {
        guard let leader = replica.leader, replica.fetch?.source == nil else { return }
        if replica.fetch == nil { core.beginFetch(SnapshotFetch(), for: replica) }
        replica.fetch?.source = leader
        replica.fetch?.wanted = index
        core.wantsFetchRound = true
        core.scheduleNextTurn()
    }

    private func resume(_ replica: Replica) {
        replica.halt = nil
        if !core.quarantine.contains(replica.group) { replica.raft.abstains = false }
        core.markDirty(replica)
    }

    /// Only a leader skips an entry. The others get the result as a snapshot.
    private func skip(_ halt: ReplicaHalt, in replica: Replica, at now: Instant) {
        guard let entry = replica.stalled.first, entry.index == halt.index else { violated("a replica must halt at its next entry") }
        core.environment.log(.error, "Raft group \(replica.group): skipped entry \(entry.index), whose data is lost (--accept-data-loss)")
        let rest = Array(replica.stalled.dropFirst())
        replica.stalled = []
        resume(replica)
        replica.machine.noteSkippedEntry()
        core.didApply(through: entry.position, replica)
        replica.raft.compact(to: entry.index)
        if !rest.isEmpty { core.apply(rest, to: replica, at: now) }
        skipped[replica.group] = entry.index
    }
}

extension Replica {
    /// Takes the replica out of service. For ``StateMachine/replay(_:at:)``, which has applied the entries before this one and nothing of
    /// it, and now returns.
    public func halt(at entry: LogEntry, because reason: String) {
        halt = ReplicaHalt(index: entry.index, reason: reason)
        core.halted.add(group)
    }
}
