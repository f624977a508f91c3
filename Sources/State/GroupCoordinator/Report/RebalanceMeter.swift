package import Environment

/// The rebalance durations of all groups that a core has coordinated since it started. Confined to the core. It outlives the core's shards,
/// so that the totals never decrease.
package final class RebalanceMeter {
    /// From the beginning of a rebalance to its generation, or to its target assignment.
    package private(set) var joins = DurationHistogram()
    /// From the generation to its assignment, or from the target assignment until all members have reached it.
    package private(set) var syncs = DurationHistogram()

    private var rebalanceLog = RebalanceLog()
    private var restless = RestlessGroups()
    private let log: (String) -> Void

    /// - Parameter log: receives the log lines about rebalances.
    package init(log: @escaping (String) -> Void = { _ in }) { self.log = log }

    func note(_ change: GroupRecord.Change, of group: String) {
        switch change {
        case .history, .offsetOrigin: break
        case .generation(let generation):
            joins.note(nanoseconds: Self.nanoseconds(generation.fact.joinMilliseconds))
            logRebalance(of: group, generation.fact)
        case .assignment(_, _, let milliseconds): syncs.note(nanoseconds: Self.nanoseconds(milliseconds))
        case .consumer(.target(let target)):
            guard let fact = target.fact else { return }
            joins.note(nanoseconds: Self.nanoseconds(fact.joinMilliseconds))
            logRebalance(of: group, fact)
        case .consumer(.settled(let milliseconds, _)): syncs.note(nanoseconds: Self.nanoseconds(milliseconds))
        case .consumer: break
        case .offsets, .membersRemoved, .memberReplaced, .offsetsRemoved, .deleted, .transactionalOffsets, .transactionEnded,
            .latestPendingOffsets:
            break
        }
    }

    func logRebalance(of group: String, _ fact: RebalanceFact) {
        let now = fact.begunAt.milliseconds.saturatingAdd(fact.joinMilliseconds)
        guard !restless.isSilenced(group, at: now), let line = rebalanceLog.line(group, fact) else { return }
        log(line + restless.noteLine(about: group, at: now))
    }

    private static func nanoseconds(_ milliseconds: Int64) -> Int64 { min(max(0, milliseconds), .max / 1_000_000) * 1_000_000 }
}
