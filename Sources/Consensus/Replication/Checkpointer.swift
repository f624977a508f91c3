import DequeModule
public import Environment
import Raft

// How the journal is kept short.
//
// An entry is durable once it is in the journal. Applying it writes the state machine's own files, but does not sync them. The journal must
// therefore keep the entry until a *checkpoint* has synced those files. When the journal is over its limits, it requests checkpoints of the
// groups that hold it back:
//
// 1. `request` queues the partitions. Only a limited number are in progress at a time, because each holds files open and delays other
//    background work. The metadata and the coordinator shards skip the queue.
// 2. `begin` lets the state machine capture its state, on the core.
// 3. A worker thread syncs the files, for several groups together (`CheckpointSet`).
// 4. `finish`, back on the core, tells the journal to release the entries that the checkpoint covers.
//
// Invariants:
// - A group has at most one checkpoint in progress, and begins none while it installs a snapshot.
// - A checkpoint covers only entries that are both applied and durable in the journal.
// - The journal releases entries only after their checkpoint is durable. A failed sync is never retried: it stops the node.

/// Runs the checkpoints of one core's Raft groups. Confined to its core.
final class Checkpointer {
    /// How long checkpoints may go without a success before the health verdict reports them. One takes seconds at most, even in a queue.
    private static let patience: Duration = .seconds(120)

    let watch: JobWatch
    private let runningMax: Int
    private var running = 0
    private var waiting: Deque<RaftGroupID> = []
    /// For each waiting group, whether it is checkpointed even if it has applied nothing new.
    private var isForced: [RaftGroupID: Bool] = [:]
    /// Run on the background thread, after the checkpoints of the waiting groups.
    private var followUps: [@Sendable () -> Void] = []
    /// From this time on, waiting groups are dropped. The journal keeps their entries.
    private var deadline = Instant.distantFuture

    init(_ limits: DiskLimits, _ environment: any NodeEnvironment) {
        runningMax = max(1, limits.checkpointsMax)
        watch = environment.watch(.checkpoint, patience: Self.patience)
    }

    /// - Parameter always: include groups that have applied nothing since their last checkpoint.
    func request(_ groups: [RaftGroupID], always: Bool, on core: ReplicationCore) {
        var begun: [CheckpointSet.Member] = []
        for group in groups {
            // The journal repeats its request until the checkpoint has finished.
            guard let replica = core.replicas[group], always || !replica.checkpointing else { continue }
            if !group.isPartition {
                if let member = begin(group, always: always, on: core) { begun.append(member) }
            } else if let known = isForced[group] {
                isForced[group] = known || always
            } else {
                isForced[group] = always
                waiting.append(group)
            }
        }
        beginWaiting(after: begun, on: core)
    }

    /// Bypasses the queue, so that the checkpoint precedes the caller's next background job.
    func beginAtOnce(_ group: RaftGroupID, on core: ReplicationCore) {
        guard let member = begin(group, always: false, on: core) else { return }
        core.environment.backgroundLane.run { member.finish(member.checkpoint.work()) }
    }

    /// Calls `done` on the background thread when the requested checkpoints have run, or those that could begin before the deadline.
    func finishAll(until deadline: Instant, on core: ReplicationCore, then done: @escaping @Sendable () -> Void) {
        self.deadline = deadline
        followUps.append(done)
        beginWaiting(on: core)
    }

    /// Begins as many queued checkpoints as the limit allows, and passes them to the worker threads together with `begun`.
    private func beginWaiting(after begun: [CheckpointSet.Member] = [], on core: ReplicationCore) {
        var members = begun
        if !waiting.isEmpty, core.environment.clock.now >= deadline {
            waiting = []
            isForced = [:]
        }
        // Small sets cost the disk more operations, so a few requests wait for the checkpoints in progress, and gather meanwhile.
        let isDue = running == 0 || waiting.count >= CheckpointSet.membersMax
        while isDue, running < runningMax, let group = waiting.popFirst() {
            if let member = begin(group, always: isForced.removeValue(forKey: group) ?? false, on: core) { members.append(member) }
        }
        core.environment.backgroundLane.run(together: CheckpointSet.jobs(for: members))
        guard waiting.isEmpty else { return }
        for done in followUps { core.environment.backgroundLane.run(done) }
        followUps = []
    }

    /// - Returns: the blocking part of the checkpoint; nil if the group needs none, or cannot have one now.
    private func begin(_ group: RaftGroupID, always: Bool, on core: ReplicationCore) -> CheckpointSet.Member? {
        guard let replica = core.replicas[group], !replica.checkpointing, !replica.isBusyWithSnapshot, replica.raft.isAppliedDurable,
            always || replica.raft.applied > replica.checkpointed.index,
            let mark = replica.raft.mark(at: replica.raft.applied),
            let checkpoint = replica.machine.beginCheckpoint(mark)
        else { return nil }
        replica.checkpointing = true
        watch.noteWork(on: .group(group))
        if group.isPartition { running += 1 }
        return CheckpointSet.Member(checkpoint: checkpoint) { [inbox = core.inbox, environment = core.environment] outcome in
            if let failure = outcome.failure, failure.kind == .syncFailed {
                return environment.crash("checkpoint of Raft group \(group) failed: \(failure)")
            }
            inbox.post { $0.checkpointer.finish(group, mark, outcome, on: $0) }
        }
    }

    private func finish(_ group: RaftGroupID, _ mark: SnapshotMark, _ outcome: CheckpointOutcome, on core: ReplicationCore) {
        if group.isPartition { running -= 1 }
        invariant(running >= 0, "a checkpoint must finish only once")
        // Refill in large steps, so that the worker threads get many jobs at once.
        defer { if !waiting.isEmpty, running <= runningMax / 2 { beginWaiting(on: core) } }
        guard let replica = core.replicas[group] else { return watch.noteSuccess(of: .group(group)) }
        watch.noteOutcome(of: .group(group), diskError: outcome.failure)
        replica.checkpointing = false
        replica.machine.finishCheckpoint(mark, outcome)
        if let failure = outcome.failure, !replica.hasLoggedCheckpointFailure {
            core.environment.log(.error, "checkpoint of Raft group \(group) failed and will be retried: \(failure)")
        }
        replica.hasLoggedCheckpointFailure = outcome.failure != nil
        guard outcome.isDurable else {
            // A shortage affects the whole node, and has its own handling. A checkpoint without new entries would release nothing.
            if let failure = outcome.failure, !failure.isShortage, mark.index > replica.checkpointed.index {
                core.halted.noteFailedCheckpoint(of: replica, failure)
            }
            return
        }
        replica.checkpointed = mark
        core.submissions.release(group, through: mark.position)
        core.halted.noteDurableCheckpoint(of: replica)
        core.scheduleNextTurn()
    }
}

extension ReplicationCore {
    /// Requests checkpoints of those given groups that are on this core. Skips groups that have applied nothing new: a journal over its
    /// limits repeats its request, and would gain nothing from them.
    /// - Parameter always: include groups with nothing new, because their state machines have files to remove.
    public func checkpoint(_ groups: [RaftGroupID], always: Bool = false) { checkpointer.request(groups, always: always, on: self) }

    /// Repeats the checkpoints that have failed. Nothing else would, for a group that has applied nothing new.
    public func retryFailedCheckpoints() {
        checkpointer.watch.forgetGroups { replicas[$0] != nil }
        let failed = checkpointer.watch.failedGroups
        if !failed.isEmpty { checkpoint(failed, always: true) }
    }

    /// Checkpoints all groups before the node stops. No partition begins after the deadline. `done` is called on the background thread.
    public func checkpointAll(until deadline: Instant, then done: @escaping @Sendable () -> Void) {
        checkpoint(groupsToCheckpoint)
        checkpointer.finishAll(until: deadline, on: self, then: done)
    }

    /// Groups with entries applied since their last checkpoint.
    public var groupsToCheckpoint: [RaftGroupID] { replicas.filter { $1.raft.applied > $1.checkpointed.index }.keys.sorted() }
}

/// Checkpoints that take each of their steps together, on one worker thread.
///
/// They share the commits of the file system's journal. On ext4, that saves about half of a checkpoint's disk operations.
enum CheckpointSet {
    struct Member: Sendable {
        let checkpoint: Checkpoint
        /// Called on the worker thread.
        let finish: @Sendable (CheckpointOutcome) -> Void
    }

    /// Larger sets save little more, and their bursts of operations would delay the journal's syncs.
    static let membersMax = 8

    /// Returns one blocking job for each set.
    static func jobs(for members: [Member]) -> [@Sendable () -> Void] {
        var jobs: [@Sendable () -> Void] = []
        for start in stride(from: 0, to: members.count, by: membersMax) {
            let set = Array(members[start...].prefix(membersMax))
            jobs.append { run(set) }
        }
        return jobs
    }

    private static func run(_ members: [Member]) {
        var unfinished: [Member] = []
        for member in members {
            switch member.checkpoint.step() {
            case .continues(let rest): unfinished.append(Member(checkpoint: rest, finish: member.finish))
            case .finished(let outcome): member.finish(outcome)
            }
        }
        if !unfinished.isEmpty { run(unfinished) }
    }
}
