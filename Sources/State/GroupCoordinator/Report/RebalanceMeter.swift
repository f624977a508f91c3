package import Environment

/// The rebalance durations of all groups that a core has coordinated since it started. Confined to the core. It outlives the core's shards,
/// so that the totals never decrease.
package final class RebalanceMeter {
    /// From the beginning of a rebalance to its generation, or to its target assignment.
    package private(set) var joins = DurationHistogram()
    /// From the generation to its assignment, or from the target assignment until all members have reached it.
    package private(set) var syncs = DurationHistogram()

    private static let nameBytesMax = 256
    /// How long a group that rebalances without pause is left out of the log.
    private static let silence: Duration = .seconds(600)

    private let allGroups = LogLimiter<AllLines>(lines: 10, per: .seconds(1))
    private let eachGroup = LogLimiter<String>(lines: 10, per: .seconds(10), thenSilentFor: RebalanceMeter.silence)
    /// The limiters' clock. It follows the wall time of the rebalances, but never goes back.
    private var now = Instant.origin
    private var lastWallMilliseconds: Int64 = 0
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
        case .streams(.target(_, let fact)):
            joins.note(nanoseconds: Self.nanoseconds(fact.joinMilliseconds))
            logRebalance(of: group, fact)
        case .consumer(.settled(let milliseconds, _)), .streams(.settled(let milliseconds, _)):
            syncs.note(nanoseconds: Self.nanoseconds(milliseconds))
        case .consumer, .share, .streams, .holdAbandoned: break
        case .offsets, .membersRemoved, .memberReplaced, .offsetsRemoved, .deleted, .transactionalOffsets, .transactionEnded,
            .latestPendingOffsets:
            break
        }
    }

    func logRebalance(of group: String, _ fact: RebalanceFact) {
        let wall = max(0, fact.begunAt.milliseconds.saturatingAdd(fact.joinMilliseconds))
        now = now + min(.milliseconds(max(0, wall - lastWallMilliseconds)), Self.silence)
        lastWallMilliseconds = wall
        let group = group.prefix(bytesMax: Self.nameBytesMax)
        guard !eachGroup.isExhausted(group, at: now), let omitted = allGroups.admit(at: now)?.omitted else { return }
        // The cause has the same name as in `martlet groups explain --output json`, which shows the full history.
        let cause = fact.causes.first.map {
            " after \($0.kind)\($0.member.isEmpty ? "" : " \($0.member.prefix(bytesMax: Self.nameBytesMax))")"
        }
        var line = "group \(group) rebalanced\(cause ?? ""): "
        line += "generation \(fact.generation), \(fact.members) members, \(fact.joinMilliseconds) ms"
        if omitted > 0 { line += "; \(omitted) earlier rebalances were not logged" }
        if eachGroup.admit(group, at: now)?.isLast == true {
            let minutes = Self.silence.milliseconds / 60_000
            line += "; it rebalances without pause, so its rebalances of the next \(minutes) minutes are not logged"
        }
        log(line)
    }

    private static func nanoseconds(_ milliseconds: Int64) -> Int64 { min(max(0, milliseconds), .max / 1_000_000) * 1_000_000 }
}
