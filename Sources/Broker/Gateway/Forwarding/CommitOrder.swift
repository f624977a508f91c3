import Environment
import KafkaProtocol

/// The unanswered OffsetCommits of one connection, by group. A commit that is forwarded must not overtake one of the same group that this
/// node's own handler serves, or be overtaken by it.
struct CommitOrder {
    private struct Commits {
        /// The latest one that was left to the handler.
        var local: (slot: ResponseSlot, previous: ResponseSlot?, at: Instant)?
        var forwarded: ResponseSlot?
    }

    private var groups: [String: Commits] = [:]
    /// At this number of groups, those without an unanswered commit are forgotten.
    private var groupsMax = 16
    private var latestForwarded: ResponseSlot?

    private static func isPending(_ commit: ResponseSlot?, beside request: Request) -> Bool {
        commit.map { $0 >= request.connection.oldestPendingSlot } ?? false
    }

    func hasLocalCommit(of group: String, beside request: Request) -> Bool { Self.isPending(groups[group]?.local?.slot, beside: request) }

    /// Whether the request has to follow a forwarded commit: of its own group if it is a commit, and otherwise of any group.
    func mustForward(_ request: Request, of group: String) -> Bool {
        Self.isPending(request.apiKey == .offsetCommit ? groups[group]?.forwarded : latestForwarded, beside: request)
    }

    func isLatest(_ request: Request, of group: String) -> Bool { groups[group]?.local?.slot == request.slot }

    /// When this commit was read; nil if its group has another one. A later one may succeed on this node, and an earlier one may yet fail.
    func arrival(ofOnlyCommit request: Request, of group: String) -> Instant? {
        guard let local = groups[group]?.local, local.slot == request.slot, !Self.isPending(local.previous, beside: request) else {
            return nil
        }
        return local.at
    }

    mutating func noteLocal(_ request: Request, of group: String, at now: Instant) {
        if groups.count >= groupsMax {
            groups = groups.filter { Self.isPending($1.local?.slot, beside: request) || Self.isPending($1.forwarded, beside: request) }
            groupsMax = max(16, 2 * groups.count)
        }
        let previous = groups[group]?.local?.slot
        groups[group, default: Commits()].local = (request.slot, previous, now)
    }

    mutating func noteForwarded(_ request: Request, of group: String) {
        if isLatest(request, of: group) { groups[group]?.local = nil }
        groups[group, default: Commits()].forwarded = request.slot
        latestForwarded = max(latestForwarded ?? request.slot, request.slot)
    }
}
