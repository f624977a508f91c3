import Environment
import Journal
import Replication

/// The timing of erasure, derived from ``DiskLimits/erasureMax``.
struct ErasureTimes {
    /// Work is overdue this long after it arose.
    let limit: Duration

    /// The time between two checks for work.
    var interval: Duration { max(.milliseconds(10), limit / 20) }
    /// Work waits this long, so that one pass covers many deletions. The other half of the limit is for the pass.
    var delay: Duration { limit / 2 }

    /// A round spreads its checkpoints over this time. In a burst, their syncs would delay the journal's.
    var spread: Duration { min(.seconds(60), limit / 5) }

    /// How many more Raft groups a round may checkpoint in one step. Few groups are no burst, and a round that is late hurries.
    func checkpoints(per step: Duration, of groups: Int, after elapsed: Duration) -> Int {
        groups <= 128 || elapsed >= spread ? .max : Int((Double(groups) * (step / spread)).rounded(.up))
    }

    func makeWatch(in environment: any NodeEnvironment) -> JobWatch {
        environment.watch(.erasure, patience: limit) { [limit] subject, cause in
            NodeProblem(
                .erasureOverdue,
                "\(subject) may hold records that were deleted more than \(limit.milliseconds / 1000) s ago"
                    + (cause.map { ": \($0)" } ?? ""),
                remedy: "look in the node's log for a full, slow or failing disk, or with thousands of active partitions raise "
                    + "limits.disk.erasure-max-ms; the node erases the records as soon as it can")
        }
    }
}

/// Has the journal replace its files, so that no record stays in them for longer than the limit. Confined to the home core.
///
/// It does not track deletions. A record is written before it is deleted, so a limit on its age in the journal covers every kind of
/// deletion. A journal that got no entries since the last round is left alone.
final class JournalEraser: CoreService {
    private static let stepInterval: Duration = .milliseconds(250)
    private static let subject = JobSubject.named("the journal")

    private let node: Node
    private let times: ErasureTimes
    private let watch: JobWatch
    private var next: Instant
    private var lookedAt: Instant
    /// No record that waits for a round was written before this time.
    private var recordsSince: Instant?
    /// The round in progress: ``ErasureStatus/rounds`` before it, when it began, and when it becomes overdue.
    private var round: (after: Int, began: Instant, deadline: Instant)?
    /// The Raft groups of the previous step.
    private var requested: Set<RaftGroupID> = []

    init(_ node: Node, at now: Instant) {
        self.node = node
        times = ErasureTimes(limit: node.configuration.limits.disk.erasureMax)
        watch = times.makeWatch(in: node.environment)
        next = now + times.interval
        lookedAt = now
        // The age of what a previous process wrote is unknown, so the first check begins a round.
        if node.journal.erasure.hasRecords { recordsSince = now + (.zero - times.delay) }
    }

    func turn(at now: Instant) -> Instant? {
        guard now >= next else { return next }
        let status = node.journal.erasure
        if let round, status.rounds > round.after {
            self.round = nil
            watch.noteSuccess(of: Self.subject)
        }
        recordsSince = status.hasRecords ? recordsSince ?? lookedAt : nil
        if let round {
            let count = times.checkpoints(per: now - lookedAt, of: status.groups, after: now - round.began)
            // The status is from before the previous step's checkpoints.
            let groups = count == .max ? status.pinning : Array(status.pinning.filter { !requested.contains($0) }.prefix(count))
            requested = Set(groups)
            release(groups)
        } else if let since = recordsSince, now - since >= times.delay {
            round = (status.rounds, now, since + times.limit)
            watch.noteWork(on: Self.subject, since: since)
            recordsSince = nil
            node.journal.beginErasure()
        } else if !status.moved.isEmpty {
            for inbox in node.replicationInboxes { inbox.post { $0.checkpoint(status.moved) } }
        }
        let isOverdue = round.map { now > $0.deadline } ?? false
        lookedAt = now
        let step = isOverdue ? Self.stepInterval * 8 : Self.stepInterval
        next = now + (round == nil ? times.interval : min(step, times.interval))
        return next
    }

    /// Checkpoints the groups. The entries that no checkpoint can release are not known to be committed, and move to the new files.
    private func release(_ groups: [RaftGroupID]) {
        let journal = node.journal
        journal.continueErasure()
        for (core, inbox) in node.replicationInboxes.enumerated() {
            let own = groups.filter { node.gateway.owner(of: $0) == core }
            guard !own.isEmpty else { continue }
            inbox.post { replication in
                let idle = own.filter { !(replication.replica($0)?.awaitsCheckpoint ?? false) }
                // These only lack the record of their release. A copy would keep their records for another round.
                let covered = idle.filter { replication.replica($0)?.isCoveredByCheckpoint ?? false }
                replication.checkpoint(own)
                replication.checkpoint(covered, always: true)
                let moving = Set(idle).subtracting(covered).sorted()
                if !moving.isEmpty { journal.continueErasure(moving: moving) }
            }
        }
    }
}
