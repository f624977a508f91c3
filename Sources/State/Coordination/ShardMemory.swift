package import Environment
import KafkaProtocol

/// The estimated memory of one consumer group or transactional id.
public protocol Footprint: Sendable {
    /// An empty footprint.
    init()
    var bytes: Int { get }
}

/// Counts what a shard keeps for each group or transactional id, and decides whether a request may add to it (`MemoryLimits.shardBytesMax`
/// and the node's ``CoordinatorBudget``).
///
/// Each name is charged to the first user that makes it grow, and users divide both limits by `FairShare`. Only the leader counts. Owners
/// are not replicated: after an election a name has none until it grows again. Confined to the shard's core.
public final class ShardMemory<Size: Footprint> {
    private struct Entry: Sendable {
        var size = Size()
        var owner: String?
    }

    public let bytesMax: Int
    /// The total over all names.
    public var bytes: Int { counted.total }
    /// The part of ``bytes`` that ``countSpare(_:)`` has counted.
    public private(set) var spareBytes = 0
    private var entries = SortedNameTable<Entry>()
    private var counted = OwnedBytes()
    /// The request that was admitted last. A new name gets its owner from it when it is first counted.
    private var admitted: (name: String, user: String?)?
    /// What the last request needed that each limit has rejected.
    private var rejectedBytes = (shard: 0, node: 0)
    package let budget: CoordinatorBudget
    private let rejected: (_ user: String, _ limit: String, _ reason: String) -> Void

    /// - Parameter rejected: called for each rejected request, for logging.
    public init(
        bytesMax: Int = .max, budget: CoordinatorBudget = CoordinatorBudget(),
        rejected: @escaping (_ user: String, _ limit: String, _ reason: String) -> Void = { _, _, _ in }
    ) {
        self.bytesMax = bytesMax
        self.budget = budget
        self.rejected = rejected
    }

    deinit { removeAll() }

    /// See ``CoordinatorLogic/largeTables``.
    package var table: any Sendable { entries }

    /// Nil: nothing is kept under the name.
    public subscript(_ name: String) -> Size? { entries[name]?.size }

    package func usage(as limit: StoredLimit) -> LimitUsage {
        limit.usage(largestUser: counted.largest, total: bytes, of: bytesMax, in: "a coordinator shard").reached(
            ifNoRoomFor: rejectedBytes.shard)
    }

    /// The usage of the budget that this shard shares with the node's others.
    package func nodeUsage(as limit: StoredLimit) -> LimitUsage { budget.usage(as: limit).reached(ifNoRoomFor: rejectedBytes.node) }

    /// Whether `growth` more bytes may be kept under the name. A request that adds nothing is always admitted.
    /// - Parameters:
    ///   - user: the user that sent the request; nil if unknown.
    ///   - leavesHeadroom: whether a 64th of each limit must stay free for other requests, unless the user has less than that.
    public func admits(_ growth: Int, for name: String, by user: String?, leavesHeadroom: Bool = false) -> Bool {
        guard growth > 0 else { return true }
        let entry = entries[name]
        let owner = entry?.owner ?? user
        let unowned = entry?.owner == nil ? entry?.size.bytes ?? 0 : 0
        func fits(_ used: (own: Int, total: Int), in place: String, _ limit: Int, setting: String, _ lastRejected: inout Int) -> Bool {
            let own = used.own + unowned
            let who = owner ?? "its user"
            let needed = growth + (leavesHeadroom && own + growth > limit / 64 ? limit / 64 : 0)
            if FairShare.allows(own: own + needed, total: used.total + needed, limit: limit) { return true }
            let reason =
                "'\(name.prefix(bytesMax: 200))' needs \(needed) more bytes, but \(who) already has \(own) and \(place) "
                + "\(used.total) of \(limit) (\(setting); one user may have half)"
            lastRejected = needed
            rejected(who, setting, reason)
            return false
        }
        guard
            fits(
                counted.usage(of: owner), in: "the coordinator shard", bytesMax, setting: "limits.memory.shard-bytes-max",
                &rejectedBytes.shard),
            fits(
                budget.usage(of: owner), in: "the node's coordinators", budget.bytesMax, setting: "limits.memory.bytes-max",
                &rejectedBytes.node)
        else { return false }
        admitted = (name, user)
        return true
    }

    /// Whether there is room for data that no client depends on. Such data may use only the first half of each limit, so that it takes no
    /// other user's share.
    /// - Parameter eighths: how much of each limit may be in use afterwards. Less important data stops before the half.
    public func hasSpareRoom(for growth: Int, eighths: Int = 4) -> Bool {
        bytes + growth <= bytesMax / 8 * eighths && budget.usage(of: nil).total + growth <= budget.bytesMax / 8 * eighths
    }

    /// Counts a change of data that is kept only while there is spare room. It is charged to no user.
    public func countSpare(_ change: Int) {
        spareBytes += change
        count(change, for: nil)
    }

    /// Records what is kept under the name now.
    public func update(_ name: String, _ change: (inout Size) -> Void) {
        var entry = entries[name] ?? Entry()
        let former = entry.size.bytes
        change(&entry.size)
        if entry.owner == nil, let admitted, let user = admitted.user, admitted.name.hasSameBytes(as: name) {
            entry.owner = user
            count(former, for: user)
            count(-former, for: nil)
        }
        count(entry.size.bytes - former, for: entry.owner)
        entries[name] = entry.size.bytes == 0 ? nil : entry
    }

    public func removeAll() {
        budget.subtract(counted)
        entries = SortedNameTable()
        counted = OwnedBytes()
        spareBytes = 0
        admitted = nil
    }

    private func count(_ change: Int, for owner: String?) {
        counted.add(change, to: owner)
        budget.add(change, to: owner)
    }
}
