import Coordination
import KafkaProtocol

/// Keeps the footprints of a shard's groups in step with its pending image and its live groups. Confined to the shard's core.
///
/// Commits add their difference, so their cost does not depend on the group's size. Other parts are counted again when they change.
final class GroupMemory {
    let shard: ShardMemory<GroupFootprint>
    /// What each open transaction is charged, by group and producer id. Offsets that a later commit supersedes stay charged until it ends.
    private var pendingBytes = NameTable<[Int64: Int]>()

    /// The inherited groups that are not counted yet; nil if there are none.
    private var uncounted: NameCursor?

    init(shard: ShardMemory<GroupFootprint>) { self.shard = shard }

    /// A rebalance is never rejected for its history. When memory is short, it is recorded without details instead.
    func fitted(_ change: GroupRecord.Change) -> GroupRecord.Change {
        switch change {
        case .generation(var generation):
            generation.fact = fitted(generation.fact)
            return .generation(generation)
        case .consumer(.target(var target)):
            target.fact = target.fact.map { fitted($0) }
            return .consumer(.target(target))
        case .streams(.target(let targets, let fact)): return .streams(.target(targets, fitted(fact)))
        default: return change
        }
    }

    private func fitted(_ fact: RebalanceFact) -> RebalanceFact {
        guard !shard.hasSpareRoom(for: fact.detailBytes) else { return fact }
        var fact = fact
        fact.causes = []
        fact.lastToJoin = nil
        return fact
    }

    /// Whether the group may grow. A new group also needs room for itself, and leaves some for the restarted consumers of the existing
    /// groups, so that abandoned groups do not lock those out.
    func admits(_ growth: Int, for group: String, by client: GroupClient) -> Bool {
        guard growth > 0 else { return true }
        let isNew = shard[group] == nil
        return shard.admits(growth + (isNew ? GroupFootprint.baseBytes(of: group) : 0), for: group, by: client.user, leavesHeadroom: isNew)
    }

    /// Counts an image that this node begins to lead, before its members are adopted. ``countInherited(in:)`` finishes a large one.
    func count(_ image: GroupsImage) {
        shard.removeAll()
        pendingBytes = NameTable()
        for name in image.index.active { countGroup(name.text, in: image) }
        for (name, _) in image.transactional.offsets { countPendingOffsets(of: name, in: image) }
        uncounted = NameCursor()
        countInherited(in: image)
    }

    var isCounting: Bool { uncounted != nil }

    /// Counts the next inherited groups. Requests are served meanwhile, against a total that is still too low. A count replaces whatever
    /// commits have added to the group until then.
    func countInherited(in image: GroupsImage) {
        guard var cursor = uncounted else { return }
        var steps = NameCursor.stepsPerTurn
        while steps > 0, let name = cursor.next(in: image.groups) {
            steps -= image.scanSteps(of: name)
            countGroup(name, in: image)
        }
        uncounted = cursor.peek(in: image.groups) == nil ? nil : cursor
    }

    private func countGroup(_ name: String, in image: GroupsImage) {
        countMembers(of: name, in: image)
        countAssignments(of: name, in: image)
        countOffsets(of: name, in: image)
    }

    /// Counts the group's members from now on.
    func watch(_ group: LiveGroup) {
        group.resized = { [self, name = group.name] bytes in update(name) { $0.liveMembers = bytes } }
        update(group.name) { $0.liveMembers = group.footprint }
    }

    /// Counts what a record has changed. The operations count commits, because they know whether the size has changed.
    func replayed(_ change: GroupRecord.Change, of group: String, in image: GroupsImage) {
        switch change {
        case .generation, .memberReplaced, .share, .streams: countMembers(of: group, in: image)
        case .consumer(.begun), .consumer(.ended), .consumer(.target), .consumer(.settled): countMembers(of: group, in: image)
        case .consumer:
            let bytes = image.groups[group]?.membership.membersFootprint ?? 0
            update(group) { $0.loggedMembers = bytes }
        case .membersRemoved: if !(image.groups[group]?.membership.hasMembers ?? false) { countMembers(of: group, in: image) }
        case .assignment: countAssignments(of: group, in: image)
        case .offsetsRemoved: countOffsets(of: group, in: image)
        // `OffsetHistoryRecorder` counts it as spare memory, which is charged to no user.
        case .history: break
        case .deleted:
            countMembers(of: group, in: image)
            countOffsets(of: group, in: image)
        case .offsets, .offsetOrigin, .transactionalOffsets, .latestPendingOffsets, .transactionEnded, .holdAbandoned: break
        }
    }

    /// Counts a commit after it is logged. It may have created the group.
    func addOffsets(_ growth: Int, to name: String, in image: GroupsImage) {
        update(name) {
            $0.offsets += growth
            if $0.history == 0 { $0.history = image.groups[name]?.membership.historyFootprint ?? 0 }
        }
    }

    func addPendingOffsets(_ growth: Int, to name: String, by producer: Int64) {
        let growth = growth + (pendingBytes[name]?[producer] == nil ? GroupFootprint.pendingTableBytes(of: name) : 0)
        pendingBytes[name, default: [:]][producer, default: 0] += growth
        update(name) { $0.pendingOffsets += growth }
    }

    func removePendingOffsets(of name: String, by producer: Int64) {
        let bytes = pendingBytes[name, default: [:]].removeValue(forKey: producer) ?? 0
        if pendingBytes[name]?.isEmpty == true { pendingBytes[name] = nil }
        update(name) { $0.pendingOffsets -= bytes }
    }

    private func countOffsets(of name: String, in image: GroupsImage) {
        let group = image.groups[name]
        update(name) {
            $0.offsets = group?.offsets.footprint ?? 0
            $0.history = group?.membership.historyFootprint ?? 0
        }
        countPendingOffsets(of: name, in: image)
    }

    private func countPendingOffsets(of name: String, in image: GroupsImage) {
        let tableBytes = GroupFootprint.pendingTableBytes(of: name)
        pendingBytes[name] = image.transactional.offsets[name]?.mapValues { tableBytes + $0.footprint }
        let bytes = pendingBytes[name]?.values.reduce(0, +) ?? 0
        update(name) { $0.pendingOffsets = bytes }
    }

    private func countMembers(of name: String, in image: GroupsImage) {
        let group = image.groups[name]
        update(name) {
            $0.history = group?.membership.historyFootprint ?? 0
            $0.loggedMembers = group?.membership.membersFootprint ?? 0
            if $0.loggedMembers == 0 { $0.assignments = 0 }
        }
    }

    private func countAssignments(of name: String, in image: GroupsImage) {
        let bytes = image.groups[name]?.membership.assignmentsFootprint ?? 0
        update(name) { $0.assignments = bytes }
    }

    private func update(_ name: String, _ change: (inout GroupFootprint) -> Void) {
        shard.update(name) {
            $0.base = GroupFootprint.baseBytes(of: name)
            change(&$0)
        }
    }
}
