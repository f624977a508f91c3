public import Environment
import Raft

// Checkpoints make the applied state durable, so that the journal can release the entries.

extension ReplicationCore {
    /// Starts checkpoints of those given groups that are on this core, so that the journal can release their entries. Skips groups that
    /// have applied nothing new: a journal over its limits repeats its request, and would gain nothing from them.
    /// - Parameters:
    ///   - always: include groups with nothing new, because their state machines have files to remove.
    ///   - done: called on the background thread when all the checkpoints have run.
    public func checkpoint(_ groups: [RaftGroupID], always: Bool = false, then done: (@Sendable () -> Void)? = nil) {
        for group in groups {
            guard let replica = replicas[group], !replica.checkpointing, !replica.isBusyWithSnapshot, replica.raft.isAppliedDurable,
                always || replica.raft.applied > replica.checkpointed.index,
                let mark = replica.raft.mark(at: replica.raft.applied),
                let checkpoint = replica.machine.beginCheckpoint(mark)
            else { continue }
            replica.checkpointing = true
            run(checkpoint, of: group, mark)
        }
        if let done { environment.backgroundLane.run(done) }
    }

    /// Groups with entries applied since their last checkpoint.
    public var groupsToCheckpoint: [RaftGroupID] {
        groups.filter { group in replicas[group].map { $0.raft.applied > $0.checkpointed.index } ?? false }
    }

    private func run(_ checkpoint: Checkpoint, of group: RaftGroupID, _ mark: SnapshotMark) {
        let inbox = inbox
        let environment = environment
        environment.backgroundLane.run {
            let outcome = checkpoint.work()
            if let failure = outcome.failure, failure.kind == .syncFailed {
                return environment.crash("checkpoint of Raft group \(group) failed: \(failure)")
            }
            inbox.post { $0.finishCheckpoint(group, mark, outcome) }
        }
    }

    private func finishCheckpoint(_ group: RaftGroupID, _ mark: SnapshotMark, _ outcome: CheckpointOutcome) {
        guard let replica = replicas[group] else { return }
        replica.checkpointing = false
        replica.machine.finishCheckpoint(mark, outcome)
        if let failure = outcome.failure, !replica.hasToldOfCheckpoint {
            environment.log(.error, "checkpoint of Raft group \(group) failed and will be retried: \(failure)")
        }
        replica.hasToldOfCheckpoint = outcome.failure != nil
        guard outcome.isDurable else { return }
        replica.checkpointed = mark
        submissions.release(group, through: mark.position)
        askForTurn()
    }
}
