import Coordination
import KafkaProtocol

/// Keeps the footprints of a shard's groups in step with its pending image and its live groups. Confined to the shard's core.
///
/// A part of a footprint is counted again when it changes, so errors cannot accumulate.
struct GroupMemory {
    let shard: ShardMemory<GroupFootprint>

    /// Whether the group may grow. A new group also needs room for itself.
    func admits(_ growth: Int, for group: String, by client: GroupClient) -> Bool {
        guard growth > 0 else { return true }
        return shard.admits(growth + (shard[group] == nil ? GroupFootprint.baseBytes(of: group) : 0), for: group, by: client.user)
    }

    /// Counts an image that this node begins to lead, before its members are adopted.
    func count(_ image: GroupsImage) {
        shard.removeAll()
        for (name, _) in image.groups {
            countMembers(of: name, in: image)
            countAssignments(of: name, in: image)
            countOffsets(of: name, in: image)
        }
        for (name, _) in image.transactional.offsets { countPendingOffsets(of: name, in: image) }
    }

    /// Counts the group's members from now on.
    func watch(_ group: LiveGroup) {
        group.resized = { [name = group.name] bytes in update(name) { $0.liveMembers = bytes } }
        update(group.name) { $0.liveMembers = group.footprint }
    }

    /// Counts what a record has changed. The operations count commits, because they know whether the size has changed.
    func replayed(_ change: GroupRecord.Change, of group: String, in image: GroupsImage) {
        switch change {
        case .generation, .memberReplaced: countMembers(of: group, in: image)
        case .membersRemoved: if image.groups[group]?.members.isEmpty ?? true { countMembers(of: group, in: image) }
        case .assignment: countAssignments(of: group, in: image)
        case .offsetsRemoved: countOffsets(of: group, in: image)
        case .deleted:
            countMembers(of: group, in: image)
            countOffsets(of: group, in: image)
        case .offsets, .transactionalOffsets, .latestPendingOffsets, .transactionEnded: break
        }
    }

    func countOffsets(of name: String, in image: GroupsImage) {
        let group = image.groups[name]
        update(name) {
            $0.offsets = group?.offsets.footprint ?? 0
            $0.history = group?.historyFootprint ?? 0
        }
        countPendingOffsets(of: name, in: image)
    }

    func countPendingOffsets(of name: String, in image: GroupsImage) {
        let tableBytes = GroupFootprint.pendingTableBytes(of: name)
        let bytes = image.transactional.offsets[name]?.values.reduce(0) { $0 + tableBytes + $1.footprint } ?? 0
        update(name) { $0.pendingOffsets = bytes }
    }

    private func countMembers(of name: String, in image: GroupsImage) {
        let group = image.groups[name]
        update(name) {
            $0.history = group?.historyFootprint ?? 0
            $0.loggedMembers = group?.members.values.reduce(0) { $0 + $1.footprint } ?? 0
            if $0.loggedMembers == 0 { $0.assignments = 0 }
        }
    }

    private func countAssignments(of name: String, in image: GroupsImage) {
        let bytes = image.groups[name]?.members.values.reduce(0) { $0 + $1.assignment.count } ?? 0
        update(name) { $0.assignments = bytes }
    }

    private func update(_ name: String, _ change: (inout GroupFootprint) -> Void) {
        shard.update(name) {
            $0.base = GroupFootprint.baseBytes(of: name)
            change(&$0)
        }
    }
}
