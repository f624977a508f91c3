// What of committed offsets goes to the archive.

extension ConsumerGroups {
    /// Before the change is replayed.
    func noteUncopied(_ change: GroupRecord.Change, of group: String) {
        switch change {
        case .offsets, .offsetsRemoved, .deleted: uncopied?.note(group)
        case .transactionEnded(let transaction, let commits, _):
            if commits { for group in image.transactional.groups(of: transaction.producerID) { uncopied?.note(group) } }
        case .generation, .assignment, .membersRemoved, .memberReplaced, .transactionalOffsets, .latestPendingOffsets: break
        }
    }

    /// From now on it is noted what changes, and what was there.
    func beginCopies() {
        guard copiesOffsets else { return }
        uncopied = UncopiedGroups()
        uncopied?.inherit(image.groups.inOrder.filter { !$0.value.offsets.isEmpty }.map(\.name))
    }

    /// Groups to be copied next; they are noted no more.
    /// - Parameter committed: the shard's image. What of a group is not in it yet is copied again.
    public func takeUncopied(atMost count: Int, _ committed: GroupsImage) -> [OffsetFile] {
        let groups = uncopied?.take(atMost: count) ?? []
        return groups.map { group in
            let offsets = committed.groups[group]?.offsets ?? OffsetTable()
            if offsets != image.groups[group]?.offsets ?? OffsetTable() { uncopied?.note(group) }
            return OffsetFile(group: group, offsets: offsets)
        }
    }

    /// It could not be copied.
    public func copyAgain(_ group: String) { uncopied?.note(group) }
}
