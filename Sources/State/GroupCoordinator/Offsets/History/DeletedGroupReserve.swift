import Coordination
import Environment
import KafkaProtocol

/// Chooses the deleted groups that keep their last history entry while the coordinator has no spare memory
/// (`GroupLimits.historyReserveBytes`).
///
/// Half of the reserve is for the deletions since the last sweep began, and half for the newest of the earlier ones. Whatever the first
/// half has admitted therefore survives the next sweep. Only the leader knows the choice, and each sweep makes it again.
struct DeletedGroupReserve {
    private let halfBytes: Int
    /// The deletions since the sweep began.
    private var admitted: Set<Name> = []
    private var admittedBytes = 0
    /// The newest of the earlier deletions.
    private var chosen: [Name: (time: WallTime, bytes: Int)] = [:]
    /// The histories that the choice has yet to consider; nil if there are none.
    private var unconsidered: NameCursor? = NameCursor()

    init(bytesMax: Int) { halfBytes = bytesMax / 2 }

    /// Considers a slice of the groups that have a history but no offsets.
    /// - Returns: whether the choice is complete.
    mutating func choose(in image: GroupsImage) -> Bool {
        guard var cursor = unconsidered else { return true }
        var candidates = chosen
        for _ in 0..<NameCursor.stepsPerTurn {
            guard let group = cursor.next(in: image.history) else { break }
            guard image.groups[group]?.offsets.isEmpty ?? true, !admitted.contains(Name(group)),
                let last = image.history[group]?.entries.last
            else { continue }
            candidates[Name(group)] = (last.time, OffsetHistory.baseBytes(of: group) + last.footprint)
        }
        chosen = [:]
        var bytes = 0
        for (group, candidate) in candidates.sorted(by: { ($0.value.time, $0.key) > ($1.value.time, $1.key) })
        where bytes + candidate.bytes <= halfBytes {
            bytes += candidate.bytes
            chosen[group] = candidate
        }
        unconsidered = cursor.peek(in: image.history) == nil ? nil : cursor
        return unconsidered == nil
    }

    func keeps(_ group: String) -> Bool { admitted.contains(Name(group)) || chosen[Name(group)] != nil }

    /// - Returns: whether there is room for the entry of a group that is being deleted.
    mutating func admit(_ entry: OffsetHistoryEntry, of group: String) -> Bool {
        let bytes = OffsetHistory.baseBytes(of: group) + entry.footprint
        guard admittedBytes + bytes <= halfBytes else { return false }
        admittedBytes += bytes
        admitted.insert(Name(group))
        return true
    }
}
