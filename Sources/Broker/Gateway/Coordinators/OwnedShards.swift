public import Coordination
public import Environment
package import GroupCoordinator
package import TransactionCoordinator

/// A coordinator shard of consumer groups.
package typealias GroupShard = CoordinatorShard<ConsumerGroups>
/// A coordinator shard of transactions.
package typealias TransactionShard = CoordinatorShard<Transactions>

/// The shards of one kind of coordinator that a core owns. Confined to the core.
public final class OwnedShards<Logic: CoordinatorLogic> {
    public typealias Shard = CoordinatorShard<Logic>

    /// Sorted by Raft group id.
    public private(set) var all: [Shard] = []
    /// Indexed by Raft group id minus `first`, because every request looks up a shard.
    @usableFromInline var byNumber: [Shard?] = []
    @usableFromInline let first: RaftGroupID
    @usableFromInline let deadlines = DeadlineChanges()
    /// The index in ``all`` at which the next turn begins.
    @usableFromInline var resumeAt = 0

    /// Each shard bounds its own work. This keeps the bounds from adding up when all shards scan their tables at once.
    @inlinable static var decisionsPerTurn: Int { 4 }

    /// - Parameter first: the lowest Raft group id of this kind of shard.
    public init(first: RaftGroupID = RaftGroupID(1)) { self.first = first }

    @inlinable
    public subscript(_ group: RaftGroupID) -> Shard? {
        guard group >= first, group.rawValue - first.rawValue < UInt64(byNumber.count) else { return nil }
        return byNumber[Int(group.rawValue - first.rawValue)]
    }

    public func insert(_ shard: Shard) {
        let number = Int(shard.group.rawValue - first.rawValue)
        if byNumber.count <= number { byNumber += Array(repeating: nil, count: number + 1 - byNumber.count) }
        byNumber[number] = shard
        shard.deadlines = deadlines
        deadlines.haveChanged = true
        all.append(shard)
        all.sort { $0.group < $1.group }
    }

    public func remove(_ group: RaftGroupID) {
        guard self[group] != nil else { return }
        byNumber[Int(group.rawValue - first.rawValue)] = nil
        all.removeAll { $0.group == group }
    }

    /// Runs the due timeouts of a few shards. The others go first in the next turn.
    /// - Returns: the next deadline, or nil if there is none.
    @inlinable
    public func timePassed(at now: Instant) -> Instant? {
        if !deadlines.haveChanged, deadlines.earliest.map({ now < $0 }) ?? true { return deadlines.earliest }
        deadlines.haveChanged = false
        var next: Instant?
        var decisions = 0
        let shards = all
        let start = resumeAt
        resumeAt = 0
        for step in shards.indices {
            let index = (start + step) % shards.count
            if shards[index].hasDueWork(at: now) { decisions += 1 }
            guard decisions <= Self.decisionsPerTurn else {
                resumeAt = index
                next = now
                break
            }
            guard let due = shards[index].timePassed(at: now) else { continue }
            next = next.map { min($0, due) } ?? due
        }
        deadlines.earliest = next
        return next
    }
}
