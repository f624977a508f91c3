import Environment
import Raft

// Installs a snapshot. While the disk work runs, the group applies nothing and does not campaign, because the state on disk then continues
// from the snapshot whatever happens.

extension ReplicationCore {
    /// How long to wait before retrying an installation that could not start.
    private static let installRetry: Duration = .milliseconds(20)

    func install(_ intake: any SnapshotIntake, of replica: Replica, at now: Instant) {
        guard let fetch = replica.fetch, !fetch.isSaving, !replica.checkpointing, !replica.awaitsInstalled,
            replica.raft.beginInstall(intake.mark)
        else {
            replica.fetch?.due = now + Self.installRetry
            return
        }
        let checkpoint: Checkpoint
        do throws(SnapshotHeldUp) {
            checkpoint = try intake.beginInstall()
        } catch {
            replica.raft.abandonInstall()
            replica.fetch?.due = now + Self.stallRetry
            return heldUp(replica, "installed", error.reason)
        }
        replica.fetch?.phase = .installing(intake)
        replica.fetch?.due = nil
        let group = replica.group
        let serial = fetch.serial
        runOnLane(checkpoint, "installing a snapshot of Raft group \(group)") { core, outcome in
            guard let replica = core.replica(group), replica.fetch?.serial == serial else { return }
            core.finishInstall(of: replica, outcome)
        }
    }

    private func finishInstall(of replica: Replica, _ outcome: CheckpointOutcome) {
        guard let intake = replica.fetch?.intake else { violated("the snapshot being installed must exist") }
        let now = environment.clock.now
        if outcome.isDurable {
            adopt(intake, of: replica, outcome)
        } else {
            replica.raft.abandonInstall()
            replica.fetch?.phase = .records(intake)
            replica.fetch?.due = now + Self.stallRetry
            heldUp(replica, "installed", outcome.failure?.description ?? "it is not durable")
        }
        let entries = replica.stalled
        replica.stalled = []
        if !entries.isEmpty { apply(entries, to: replica, at: now) }
        markDirty(replica)
    }

    private func adopt(_ intake: any SnapshotIntake, of replica: Replica, _ outcome: CheckpointOutcome) {
        let mark = intake.mark
        let wasHeldUp = replica.fetch?.isHeldUp == true
        intake.finishInstall(outcome)
        replica.stalled.removeAll { $0.index <= mark.index }
        guard replica.raft.installSnapshot(mark) else {
            return environment.crash(
                "Raft group \(replica.group): this node detected a violation of a Raft invariant: cannot install the snapshot at \(mark.position)"
            )
        }
        replica.appliedTerm = mark.term
        replica.checkpointed = mark
        replica.awaitsInstalled = true
        releaseFetch(of: replica)
        tally.snapshotsInstalled += 1
        environment.log(
            .info, "Raft group \(replica.group): caught up to \(mark.position) from a snapshot\(wasHeldUp ? ", after a delay" : "")")
        if let failure = outcome.failure {
            environment.log(.warning, "Raft group \(replica.group): cannot remove the files that a snapshot made obsolete: \(failure)")
        }
        observer?.installed(mark, of: replica.group)
    }
}
