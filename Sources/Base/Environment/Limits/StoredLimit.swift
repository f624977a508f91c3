import Synchronization

/// A limit on stored state, described for operators. The code that owns the state reports its ``LimitUsage``, which gives the limit its
/// gauge and its health problems.
package struct StoredLimit: Sendable, Equatable {
    /// The `limit` label of the gauge. A released name never changes.
    package let name: String
    /// What is counted, in the plural.
    package let unit: String
    /// What the node does at the limit, such as "rejects new partitions".
    package let effect: String
    /// How to make room or to raise the limit, in one sentence without a full stop.
    package let remedy: String

    package init(_ name: String, counts unit: String, effect: String, remedy: String) {
        self.name = name
        self.unit = unit
        self.effect = effect
        self.remedy = remedy
    }

    /// - Parameter holder: what has the state, such as "the cluster".
    package func usage(_ used: Int, of max: Int, in holder: String) -> LimitUsage {
        LimitUsage(limit: self, holder: holder, used: used, max: max, isReached: used >= max)
    }

    /// The usage of a limit that users divide by ``FairShare``: that of the largest user, or that of all users if it is nearer its bound.
    package func usage(largestUser own: Int, total: Int, of limit: Int, in holder: String) -> LimitUsage {
        let one = usage(own, of: FairShare.userMax(of: limit), in: "one user of \(holder)")
        let all = usage(total, of: FairShare.unreserved(of: limit), in: holder)
        return one.ratio > all.ratio ? one : all
    }
}

/// How much of a ``StoredLimit`` is in use.
package struct LimitUsage: Sendable, Equatable {
    /// From this ratio on, the health verdict warns.
    private static let warningRatio = 0.8

    package let limit: StoredLimit
    package let holder: String
    package let used: Int
    package let max: Int
    /// Whether the limit has its effect. An owner may set it below ``max``.
    package var isReached: Bool

    package var ratio: Double { max > 0 ? Double(used) / Double(max) : 1 }

    /// The same usage, which counts as reached while it is high and a request like the last rejected one would still not fit. A limit on
    /// bytes rejects requests before its last byte is used.
    package func reached(ifNoRoomFor rejected: Int) -> LimitUsage {
        var usage = self
        if ratio >= Self.warningRatio, used + rejected > max { usage.isReached = true }
        return usage
    }

    package var problem: NodeProblem? {
        if isReached {
            let text = "it \(limit.effect): \(holder) has reached its limit of \(max) \(limit.unit)"
            return NodeProblem(.limitReached, text, remedy: limit.remedy)
        }
        guard ratio >= Self.warningRatio else { return nil }
        let text = "\(holder) has \(used) \(limit.unit), which is \(Int(ratio * 100))% of its limit; at \(max) the node \(limit.effect)"
        return NodeProblem(.limitNear, text, remedy: limit.remedy)
    }

    /// The highest usage of each limit, sorted by name. One that is reached counts as higher, and of equal ones the first.
    package static func highest(of usages: [LimitUsage]) -> [LimitUsage] {
        let byName = Dictionary(usages.map { ($0.limit.name, $0) }) {
            ($1.isReached == $0.isReached ? $1.ratio > $0.ratio : $1.isReached) ? $1 : $0
        }
        return byName.values.sorted { $0.limit.name < $1.limit.name }
    }
}

/// The usages that the services of a node have last reported. Any thread.
package final class LimitUsages: Sendable {
    private let byKey = Mutex<[String: [LimitUsage]]>([:])

    /// Replaces the usages that have this key.
    package func set(_ key: String, _ usages: [LimitUsage]) { byKey.withLock { $0[key] = usages } }

    /// Ordered by key.
    package var all: [LimitUsage] { byKey.withLock { $0 }.sorted { $0.key < $1.key }.flatMap(\.value) }
}
