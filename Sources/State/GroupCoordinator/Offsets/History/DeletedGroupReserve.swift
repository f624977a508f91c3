import Environment
import KafkaProtocol

/// Chooses the deleted groups that keep their last history entry while the coordinator has no spare memory
/// (`GroupLimits.historyReserveBytes`).
///
/// Half of the reserve is for the deletions since the last sweep began, and half for the newest of the earlier ones. Whatever the first
/// half has admitted therefore survives the next sweep. Only the leader knows the choice, and each sweep makes it again.
struct DeletedGroupReserve {
    private let halfBytes: Int
    private var groups: Set<Name> = []
    private var admittedBytes = 0

    /// Chooses among the groups that have a history but no offsets.
    init(bytesMax: Int, for image: GroupsImage) {
        halfBytes = bytesMax / 2
        var candidates: [(time: WallTime, group: Name, bytes: Int)] = []
        for (group, history) in image.history where image.groups[group]?.offsets.isEmpty ?? true {
            guard let last = history.entries.last else { continue }
            candidates.append((last.time, Name(group), OffsetHistory.baseBytes(of: group) + last.footprint))
        }
        var bytes = 0
        for candidate in candidates.sorted(by: { ($0.time, $0.group) > ($1.time, $1.group) }) where bytes + candidate.bytes <= halfBytes {
            bytes += candidate.bytes
            groups.insert(candidate.group)
        }
    }

    func keeps(_ group: String) -> Bool { groups.contains(Name(group)) }

    /// - Returns: whether there is room for the entry of a group that is being deleted.
    mutating func admit(_ entry: OffsetHistoryEntry, of group: String) -> Bool {
        let bytes = OffsetHistory.baseBytes(of: group) + entry.footprint
        guard admittedBytes + bytes <= halfBytes else { return false }
        admittedBytes += bytes
        groups.insert(Name(group))
        return true
    }
}
