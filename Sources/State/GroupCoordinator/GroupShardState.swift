import Coordination
import Environment
import KafkaProtocol

/// What the offset manager and the group protocols of one shard share: the pending image, and everything that is counted from its records.
final class GroupShardState {
    /// The pending image: the committed state, and all records that are proposed.
    private(set) var image = GroupsImage()
    /// Counters for the groups that have changed since this node became the leader.
    private(set) var tallies = SortedNameTable<GroupTally>()
    /// The groups whose offsets are yet to be copied to tiered storage. Nil if this node does not lead, or does not export offsets.
    var uncopied: UncopiedGroups?
    /// See ``ConsumerGroups/changedGroups``.
    var changedGroups: SortedNameTable<Void>?
    var settings: GroupSettings
    var random: SeededRandom
    let limits: GroupLimits
    let memory: GroupMemory
    private let meter: RebalanceMeter
    private let newestCatalog: () -> any GroupCatalog

    init(
        settings: GroupSettings, limits: GroupLimits, random: SeededRandom, meter: RebalanceMeter, memory: GroupMemory,
        catalog: @escaping () -> any GroupCatalog
    ) {
        newestCatalog = catalog
        self.settings = settings
        self.limits = limits
        self.random = random
        self.meter = meter
        self.memory = memory
    }

    /// The cluster's metadata as this node knows it. Replay never reads it.
    var catalog: any GroupCatalog { newestCatalog() }

    /// Nil if the image does not have the group.
    func membership(of group: String) -> GroupMembership? { image.groups[group]?.membership }

    /// Replays a record on the pending image and adds it to the decision. An operation has no other way to change the image.
    /// Nothing is written yet: the shard proposes the record when the operation returns.
    func log(_ change: GroupRecord.Change, of group: String, in decision: inout GroupDecision) {
        let record = GroupRecord(group: group, memory.fitted(change))
        if uncopied != nil { noteUncopied(change, of: group) }
        if changedGroups != nil { noteChanged(change, of: group) }
        image.replay(record)
        memory.replayed(change, of: group, in: image)
        switch change {
        case .deleted: tallies[group] = nil
        // This record names no group.
        case .transactionEnded: break
        // A deleted group still has a history, and must not get a tally again.
        case .history: break
        default: tallies[group, default: GroupTally()].note(change)
        }
        meter.note(change, of: group)
        decision.log(record)
    }

    /// This node becomes the leader, with this image.
    func load(_ image: GroupsImage) {
        self.image = image
        memory.count(image)
    }

    /// This node no longer leads.
    func unload() {
        image = GroupsImage()
        memory.count(image)
        uncopied = nil
        changedGroups = nil
        tallies = [:]
    }

    /// Must run before the change is replayed, like ``noteUncopied(_:of:)``.
    private func noteChanged(_ change: GroupRecord.Change, of group: String) {
        if case .transactionEnded(let transaction, _, _) = change {
            for group in image.transactional.groups(of: transaction.producerID) { changedGroups?[group] = () }
        } else {
            changedGroups?[group] = ()
        }
    }

    /// Must run before the change is replayed, because the end of a transaction removes its list of groups.
    private func noteUncopied(_ change: GroupRecord.Change, of group: String) {
        switch change {
        case .offsets, .offsetsRemoved, .offsetOrigin, .deleted: uncopied?.note(group)
        case .history: break
        case .transactionEnded(let transaction, let commits, _):
            if commits { for group in image.transactional.groups(of: transaction.producerID) { uncopied?.note(group) } }
        case .generation, .assignment, .membersRemoved, .memberReplaced, .transactionalOffsets, .latestPendingOffsets: break
        case .consumer, .share, .streams, .holdAbandoned: break
        }
    }
}
