import Synchronization

/// Where a recurring job reports its work and its outcomes. Any thread.
///
/// A subject that has had work for `patience` without a success is *overdue*, and appears in the health verdict and in the metrics. The
/// reader of the verdict checks that, so a job that hangs is reported like one that fails. A watch that is released reports nothing.
package final class JobWatch: Sendable {
    /// Words the problem of a subject. `cause` is the last error; nil if no attempt has ended.
    package typealias Describe = @Sendable (_ subject: String, _ cause: String?) -> NodeProblem

    private struct Pending {
        var since: Instant
        var cause: String?
        var problem: NodeProblem?
    }

    let job: Job
    private let patience: Duration
    private let clock: any Clock
    private let describe: Describe
    private let pending = Mutex<[JobSubject: Pending]>([:])

    /// - Parameters:
    ///   - patience: several periods of the job, and longer than a failover if the job needs a leader.
    ///   - describe: nil for the problem `job_failing`.
    package init(_ job: Job, patience: Duration, clock: any Clock, describe: Describe? = nil) {
        self.job = job
        self.patience = patience
        self.clock = clock
        self.describe =
            describe ?? { subject, cause in
                NodeProblem(
                    .jobFailing,
                    "the job \(job.rawValue) has not succeeded for \(subject) in \(patience.milliseconds / 1000) s: "
                        + (cause ?? "its attempt has not ended"),
                    remedy: "remove that cause, or look in the node's log for a slow or failing disk; the job retries by itself")
            }
    }

    /// The subject has work, which ``noteSuccess(of:)`` ends.
    /// - Parameter since: when the work arose, if that was before now.
    package func noteWork(on subject: JobSubject, since: Instant? = nil) {
        let now = clock.now
        pending.withLock { $0[subject] = $0[subject] ?? Pending(since: since ?? now) }
    }

    /// A long attempt has taken a step, so the subject's time starts again.
    package func noteProgress(on subject: JobSubject) {
        let now = clock.now
        pending.withLock { $0[subject] = Pending(since: now) }
    }

    /// An attempt has failed, so the subject still has work.
    /// - Parameter problem: for a failure that has its own code or remedy.
    package func noteFailure(of subject: JobSubject, _ cause: String, since: Instant? = nil, as problem: NodeProblem? = nil) {
        let now = clock.now
        pending.withLock { $0[subject] = Pending(since: since ?? $0[subject]?.since ?? now, cause: cause, problem: problem) }
    }

    /// An attempt has succeeded, or the subject has no work.
    package func noteSuccess(of subject: JobSubject) { pending.withLock { $0[subject] = nil } }

    /// - Parameter failure: nil for a success.
    package func noteOutcome(of subject: JobSubject, failure: String?) {
        if let failure { noteFailure(of: subject, failure) } else { noteSuccess(of: subject) }
    }

    /// The outcome of work on the node's disk. A shortage is no failure of the job: the verdict reports it for the whole node.
    package func noteOutcome(of subject: JobSubject, diskError: DiskError?) {
        noteOutcome(of: subject, failure: diskError.flatMap { $0.isShortage ? nil : "\($0)" })
    }

    /// Forgets the Raft groups that the job no longer works on, such as deleted partitions.
    package func forgetGroups(unless isKept: (RaftGroupID) -> Bool) {
        for case .group(let group) in pending.withLock({ Array($0.keys) }) where !isKept(group) { noteSuccess(of: .group(group)) }
    }

    /// The Raft groups whose last attempt has failed, sorted.
    package var failedGroups: [RaftGroupID] {
        let failed = pending.withLock { $0.filter { $0.value.cause != nil }.keys }
        return failed.compactMap { if case .group(let group) = $0 { group } else { nil } }.sorted()
    }

    package func isOverdue(_ subject: JobSubject) -> Bool {
        let now = clock.now
        return pending.withLock { $0[subject].map { now - $0.since >= patience } ?? false }
    }

    /// Those with an error come first, because they explain the others.
    package var overdue: [OverdueJob] {
        let now = clock.now
        return pending.withLock { $0.filter { now - $0.value.since >= patience } }
            .sorted { ($0.value.cause == nil ? 1 : 0, $0.key) < ($1.value.cause == nil ? 1 : 0, $1.key) }
            .map { subject, pending in
                OverdueJob(
                    job: job, subject: subject, age: now - pending.since, cause: pending.cause, ownProblem: pending.problem,
                    describe: describe)
            }
    }
}

/// A subject on which a job has not succeeded in time.
package struct OverdueJob: Sendable {
    package let job: Job
    package let subject: JobSubject
    /// How long it has had work without a success.
    package let age: Duration
    /// The last error; nil if no attempt has ended.
    package let cause: String?
    /// For a failure that has its own code or remedy.
    package let ownProblem: NodeProblem?
    let describe: JobWatch.Describe

    /// - Parameter name: that of the subject.
    package func problem(_ name: String) -> NodeProblem { ownProblem ?? describe(name, cause) }
}

extension NodeEnvironment {
    /// Creates a watch that the node's health verdict reads for as long as the caller keeps it.
    package func watch(_ job: Job, patience: Duration, describe: JobWatch.Describe? = nil) -> JobWatch {
        let watch = JobWatch(job, patience: patience, clock: clock, describe: describe)
        jobs.add(watch)
        return watch
    }

    /// For a small file that is saved again within seconds after a failure.
    package func watchStateFile() -> JobWatch { watch(.stateFiles, patience: .seconds(60)) }
}
