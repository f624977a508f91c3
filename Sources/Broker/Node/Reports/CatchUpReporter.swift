import Environment
import Replication

/// Reports the replicas that a core's ``CatchUpLedger`` finds falling behind as a health problem.
final class CatchUpReporter: CoreService {
    private let context: CoreContext
    private let ledger: CatchUpLedger
    private var reported: [RaftGroupID] = []
    private var nextCheck = Instant.origin

    init(_ context: CoreContext) {
        self.context = context
        ledger = context.replication.throttle.ledger
    }

    func turn(at now: Instant) -> Instant? {
        let nextReview = ledger.review(at: now)
        guard !ledger.fallingBehind.isEmpty || !reported.isEmpty else { return nextReview }
        if now >= nextCheck {
            nextCheck = now + .seconds(1)
            report(ledger.fallingBehind.filter { context.replication.snapshotProgress(of: $0) != nil })
        }
        return Instant.earliest(nextReview, nextCheck)
    }

    private func report(_ groups: [RaftGroupID]) {
        guard groups != reported else { return }
        let problem = groups.isEmpty ? nil : describe(context.names(of: groups))
        if let problem, reported.isEmpty { context.environment.log(.warning, problem.text) }
        context.problems.set("falling-behind-\(context.index)", problem)
        reported = groups
    }

    private func describe(_ partitions: String) -> NodeProblem {
        let seconds = (CatchUpLedger.window * CatchUpLedger.growingWindowsMin).components.seconds
        return NodeProblem(
            .replicaFallingBehind,
            "the replicas of \(partitions) have fallen further behind for \(seconds) s: records are written faster than this node copies them",
            remedy: "raise or delete `leader.replication.throttled.rate` and `follower.replication.throttled.rate` if they are set; "
                + "otherwise check this node's disk and network, or slow down the producers")
    }
}
