import DequeModule
import Environment

/// The order in which partitions get room in a ``SendWindow``, for one append at a time. Pure.
///
/// A round serves every partition that has begun to wait, and one of those that one append did not satisfy. A small write therefore does
/// not wait for all partitions that are catching up, and those are never starved.
struct SendQueue {
    private var round: Deque<RaftGroupID> = []
    private var backlogged: Deque<RaftGroupID> = []
    /// The partition in `round` that came from `backlogged`.
    private var promoted: RaftGroupID?
    private var members: Set<RaftGroupID> = []

    var isEmpty: Bool { members.isEmpty }

    /// A partition that already waits keeps its place.
    mutating func add(_ group: RaftGroupID, wasJustServed: Bool) {
        guard members.insert(group).inserted else { return }
        if wasJustServed { backlogged.append(group) } else { round.append(group) }
    }

    mutating func takeNext() -> RaftGroupID? {
        if promoted == nil, let group = backlogged.popFirst() {
            promoted = group
            round.append(group)
        }
        guard let group = round.popFirst() else { return nil }
        if group == promoted { promoted = nil }
        members.remove(group)
        return group
    }
}
