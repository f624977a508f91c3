import Environment
import Replication
import Storage

/// How one core finds damage on its disk, repairs it, and reports it.
final class SelfRepair: CoreService {
    let link: RepairLink
    let segments: SegmentRepairs
    let disputes: ReplicaDisputes
    let lostManifests: LostManifests
    private let context: CoreContext
    private let scrubber: Scrubber
    private var reported: [NodeProblem?] = [nil, nil, nil]

    init(_ context: CoreContext, link: RepairLink, unopened: RecoveredGroups, at now: Instant) {
        self.context = context
        self.link = link
        segments = SegmentRepairs(environment: context.environment, core: context.index, peers: link)
        lostManifests = LostManifests(context, unopened: unopened, link: link)
        disputes = ReplicaDisputes(environment: context.environment, core: context.index, peers: link)
        scrubber = Scrubber(context, disputes: disputes, at: now)
        segments.repaired = { [unowned replication = context.replication] in replication.checkpoint([$0], always: true) }
    }

    func turn(at now: Instant) -> Instant? {
        let repairs = Instant.earliest(segments.turn(at: now), lostManifests.turn(at: now))
        let others = Instant.earliest(link.turn(at: now), scrubber.turn(at: now))
        report(segments.problem, in: 0)
        report(lostManifests.problem, in: 1)
        report(disputes.problem, in: 2)
        return Instant.earliest(Instant.earliest(repairs, others), disputes.turn(at: now))
    }

    private func report(_ problem: NodeProblem?, in slot: Int) {
        guard problem != reported[slot] else { return }
        reported[slot] = problem
        context.problems.set("damage-\(context.index)-\(slot)", problem)
    }

    var counts: SelfRepairCounts {
        SelfRepairCounts(
            scrubbedBytes: scrubber.bytesRead, scrubPasses: scrubber.passCount,
            damageFound: segments.foundCount + scrubber.rewrittenCount + lostManifests.foundCount, repairedSegments: segments.repairedCount)
    }
}

/// What one core has verified and repaired since the node started, for metrics.
package struct SelfRepairCounts: Sendable {
    package var scrubbedBytes: UInt64
    package var scrubPasses: UInt64
    package var damageFound: UInt64
    package var repairedSegments: UInt64
}
