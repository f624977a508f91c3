import Environment
import Replication
import Storage

/// How one core finds damage on its disk, repairs it, and reports it.
final class SelfRepair {
    let link: RepairLink
    let segments: SegmentRepairs
    let lostManifests: LostManifests
    private let scrubber: Scrubber
    private var reported: [NodeProblem?] = [nil, nil]

    init(_ node: Node, core: Int, replication: ReplicationCore) {
        link = RepairLink(node, core: core)
        segments = SegmentRepairs(environment: node.environment, core: core, peers: link)
        lostManifests = LostManifests(link: link)
        scrubber = Scrubber(node.configuration.limits.scrub, at: node.environment.clock.now)
        segments.repaired = { [unowned replication] in replication.checkpoint([$0], always: true) }
    }

    /// - Returns: when more is due.
    func turn(of core: NodeCore, at now: Instant) -> Instant? {
        let repairs = Instant.earliest(segments.turn(at: now), lostManifests.turn(of: core, at: now))
        let others = Instant.earliest(link.turn(at: now), scrubber.turn(of: core, at: now))
        report(segments.problem, in: 0, core)
        report(lostManifests.problem, in: 1, core)
        return Instant.earliest(repairs, others)
    }

    private func report(_ problem: NodeProblem?, in slot: Int, _ core: NodeCore) {
        guard problem != reported[slot] else { return }
        reported[slot] = problem
        core.node.problems.set("damage-\(core.index)-\(slot)", problem)
    }

    var counts: SelfRepairCounts {
        SelfRepairCounts(
            scrubbedBytes: scrubber.bytesRead, scrubPasses: scrubber.passCount,
            damageFound: segments.foundCount + scrubber.rewrittenCount + lostManifests.foundCount, repairedSegments: segments.repairedCount)
    }
}

/// What one core has verified and repaired since the node started, for metrics.
public struct SelfRepairCounts: Sendable {
    public var scrubbedBytes: UInt64
    public var scrubPasses: UInt64
    public var damageFound: UInt64
    public var repairedSegments: UInt64
}
