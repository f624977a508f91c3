import ArchiveFormat
import ClusterMetadata
import Environment
import Gateway
import Node
import Raft
import Replication
import Storage
import TieredStorage

/// Decides when the controller takes a recovery point: when it has become the controller, once per `delay-max`, and for each flush. Runs on
/// the home core.
///
/// An idle cluster does not rewrite its point, so the taker checks at the audit interval that the store still has it.
final class RecoveryPointTaker: CoreService {
    /// What is valid while this node is the controller and topics upload records.
    private final class Duty {
        var attempt: RecoveryAttempt?
        var due: Instant
        /// When a point was last found to be current, or else when the duty began.
        var currentAt: Instant
        var published: RecoveryPoint?
        /// Why the last attempt failed; nil if it succeeded.
        var failure: String?
        var pause = RetryPause(RecoveryPointTaker.retryPause...RecoveryPointTaker.retryPauseMax)
        /// The newest flush for which an attempt has begun, and the newest for which one has succeeded.
        var flushes = (begun: 0, served: 0)
        /// When the published point is looked for in the store; nil while that is under way.
        var auditDue: Instant?

        init(at now: Instant, auditDue: Instant) {
            due = now
            currentAt = now
            self.auditDue = auditDue
        }
    }

    private static let intervalMin: Duration = .seconds(1)
    private static let retryPause: Duration = .milliseconds(500)
    private static let retryPauseMax: Duration = .seconds(60)
    /// How long a point may take before it counts as stalled.
    private static let patience: Duration = .seconds(300)
    private static let subject = JobSubject.named("the archive's recovery point")

    private let context: CoreContext
    private let status: ArchiveStanding
    private let watch: JobWatch
    private let participant: Int
    private var random: SeededRandom
    private var duty: Duty?
    /// Whether any topic uploads records; nil if the metadata has changed since the last look.
    private var hasTopics: Bool?
    private var nextLook = Instant.origin
    private var loss: String?

    init(_ context: CoreContext, status: ArchiveStanding) {
        self.context = context
        self.status = status
        watch = context.environment.watch(.recoveryPoint, patience: Self.patience) { subject, cause in
            NodeProblem(
                .recoveryPointStalled,
                "\(subject) is overdue, so a restore would go back further than it should" + (cause.map { ": \($0)" } ?? ""),
                remedy: "check with `martlet archive status` that all partitions have a leader and upload their records")
        }
        participant = status.flushes.addParticipant()
        random = context.environment.random(for: "recovery points")
    }

    private var interval: Duration { max(Self.intervalMin, context.limits.archive.delayMax) }

    private var auditInterval: Duration { context.limits.archive.auditInterval }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { hasTopics = nil }

    func turn(at now: Instant) -> Instant? {
        let flush = status.flushes.serial(at: now)
        var progress = ArchiveFlushes.Progress()
        var deadline = Instant?.none
        if let store = status.store {
            (progress, deadline) = advance(store, flush: flush, at: now)
        }
        if let flush { status.flushes.note(progress, serial: flush, from: participant) }
        return deadline
    }

    private func advance(_ store: OwnedArchive, flush: Int?, at now: Instant) -> (ArchiveFlushes.Progress, Instant?) {
        let isController = context.gateway.controller?.isLeading ?? false
        guard isController || flush != nil else { return (endDuty(), nil) }
        if hasTopics == nil {
            // A look visits every topic, so a series of changes shares one.
            guard now >= nextLook || flush != nil else { return (ArchiveFlushes.Progress(), nextLook) }
            hasTopics = context.gateway.metadata.topics.values.contains(where: \.uploadsRecords)
            nextLook = now + Self.intervalMin
        }
        guard hasTopics == true else { return (endDuty(), nil) }
        guard isController else {
            let leader = context.liveCluster.leader(of: .metadata)?.node
            return (endDuty(failing: leader == nil || leader == context.nodeID ? 1 : 0), nil)
        }
        // The health verdict already says why a cluster does not own its archive.
        guard case .owned(let epoch) = store.standing else {
            var progress = endDuty()
            if status.obstacle == nil { progress.waiting = 1 } else { progress.failing = 1 }
            return (progress, now + Self.retryPause)
        }
        let duty = duty ?? Duty(at: now, auditDue: now + auditInterval)
        self.duty = duty
        if duty.attempt == nil, let auditDue = duty.auditDue {
            if now >= duty.due || flush ?? 0 > duty.flushes.begun {
                begin(duty, store, flush: flush ?? 0, at: now)
            } else if now >= auditDue, duty.published != nil {
                audit(duty, ownerEpoch: epoch, store)
            }
        }
        if let cause = duty.failure ?? duty.attempt?.status {
            watch.noteFailure(of: Self.subject, cause, since: duty.currentAt + interval)
        } else {
            watch.noteSuccess(of: Self.subject)
        }
        let isIdle = duty.attempt == nil && duty.auditDue != nil
        let deadline = isIdle ? Instant.earliest(duty.due, duty.published == nil ? nil : duty.auditDue) : nil
        guard flush ?? 0 > duty.flushes.served else { return (ArchiveFlushes.Progress(), deadline) }
        let isFailing = duty.attempt?.isBlocked ?? false || duty.pause.failures > 2
        return (isFailing ? ArchiveFlushes.Progress(failing: 1) : ArchiveFlushes.Progress(waiting: 1), deadline)
    }

    private func begin(_ duty: Duty, _ store: OwnedArchive, flush: Int, at began: Instant) {
        // A flush writes the point even if nothing has changed, because the object may have been lost.
        if flush > duty.flushes.begun {
            duty.flushes.begun = flush
            duty.published = nil
            duty.pause.reset()
        }
        duty.attempt = RecoveryAttempt(random.next(), after: duty.published, context, store: store) { [weak self, weak duty] point in
            guard let self, let duty, let attempt = duty.attempt.take() else { return }
            if let point {
                if point != duty.published { status.noteClusterWrite() }
                duty.published = point
                duty.currentAt = began
                duty.due = began + interval
                duty.failure = nil
                duty.flushes.served = duty.flushes.begun
                duty.pause.reset()
                report(loss: nil)
            } else {
                context.environment.log(.debug, "no recovery point was taken: \(attempt.status)")
                let pause = min(duty.pause.failed(), interval)
                duty.failure = attempt.status
                duty.due = context.environment.clock.now + pause
            }
            context.wake()
        }
        let attempt = duty.attempt
        attempt?.begin()
    }

    /// Has the point written again unless the store has all its objects.
    private func audit(_ duty: Duty, ownerEpoch: UInt32, _ store: OwnedArchive) {
        let file = RecoveryPoint.file(ownerEpoch: ownerEpoch)
        duty.auditDue = nil
        context.gateway.runtime.runOnLane(context.environment.archivingLane) { _ -> Result<RecordedFile.Found, any Error> in
            Result { try file.read(in: store) }
        } done: { [weak self, weak duty] (result: Result<RecordedFile.Found, any Error>) in
            guard let self, let duty else { return }
            let now = context.environment.clock.now
            duty.auditDue = now + auditInterval
            switch result {
            case .success(.intact(_, let isWhole)):
                if !isWhole {
                    duty.published = nil
                    duty.due = now
                }
            case .success:
                duty.published = nil
                duty.due = now
                report(loss: file.loss(of: "the archive's recovery point"))
            case .failure(let error):
                context.environment.log(.warning, "cannot check that the archive has its recovery point: \(error)")
                duty.auditDue = now + min(Self.retryPauseMax, auditInterval)
            }
            context.wake()
        }
    }

    private func report(loss text: String?) {
        guard text != loss else { return }
        loss = text
        if let text { context.environment.log(.error, text) }
        let remedy = "the controller writes it again: run `martlet archive flush` to see why that fails, and find out what deleted it"
        context.problems.set("lost recovery point", text.map { NodeProblem(.archiveIncomplete, $0, remedy: remedy) })
    }

    private func endDuty(failing: Int = 0) -> ArchiveFlushes.Progress {
        duty = nil
        watch.noteSuccess(of: Self.subject)
        report(loss: nil)
        return ArchiveFlushes.Progress(failing: failing)
    }
}
