import Environment
import KafkaProtocol

/// Keeps the offset changes (OffsetCommit, OffsetDelete and DeleteGroups) of one librdkafka connection in order, for each group.
///
/// A change that has missed the coordinator waits until this node's coordinator has no other change of its group. Only then is it known
/// whether a later one has succeeded here, and in which order to forward the rest.
struct CommitOrder {
    struct Change {
        let request: Request
        let arrival: Instant
        /// Responds with an error, if the change is not forwarded.
        let fail: () -> Void
    }

    private struct Changes {
        /// How many this node's coordinator has.
        var running = 0
        /// In the order of their requests.
        var waiting: [Change] = []
        var lastServed: ResponseSlot?
        var lastForwarded: ResponseSlot?
    }

    private var groups: [String: Changes] = [:]
    /// At this number of groups, those without an unanswered change are forgotten.
    private var groupsMax = 16

    /// Whether a new change has to follow an earlier one that is waiting or forwarded.
    func mustWait(_ request: Request, of group: String) -> Bool {
        groups[group].map { !$0.waiting.isEmpty || request.isBeside($0.lastForwarded) } ?? false
    }

    mutating func noteBegun(_ request: Request, of group: String) {
        if groups.count >= groupsMax {
            groups = groups.filter { $1.running > 0 || !$1.waiting.isEmpty || request.isBeside($1.lastForwarded) }
            groupsMax = max(16, 2 * groups.count)
        }
        groups[group, default: Changes()].running += 1
    }

    mutating func noteEnded(_ request: Request, of group: String, isServed: Bool) {
        groups[group]?.running -= 1
        guard isServed else { return }
        let last = groups[group]?.lastServed ?? request.slot
        groups[group]?.lastServed = max(last, request.slot)
    }

    mutating func noteForwarded(_ request: Request, of group: String) { groups[group, default: Changes()].lastForwarded = request.slot }

    mutating func hold(_ change: Change, of group: String) {
        let previous = groups[group]?.waiting.lastIndex { $0.request.slot < change.request.slot }
        groups[group, default: Changes()].waiting.insert(change, at: previous.map { $0 + 1 } ?? 0)
    }

    /// Takes the group's oldest waiting change. It is overtaken if a later one has succeeded on this node.
    /// - Returns: nil while this node's coordinator has a change of the group.
    mutating func takeNext(of group: String) -> (change: Change, isOvertaken: Bool)? {
        guard groups[group]?.running == 0, let change = groups[group]?.waiting.first else { return nil }
        groups[group]?.waiting.removeFirst()
        let lastServed = groups[group]?.lastServed ?? change.request.slot
        return (change, lastServed > change.request.slot)
    }
}

extension Request {
    /// Whether the response to another request of the connection has yet to be sent.
    func isBeside(_ other: ResponseSlot?) -> Bool { other.map { $0 >= connection.oldestPendingSlot } ?? false }
}
