import Synchronization

/// The memory of a node's share sessions, and of the delivery state in its replicas. Any thread.
final class ShareBudget: Sendable {
    /// The setting from which the limit follows.
    static let setting = "limits.memory.bytes-max"

    let bytesMax: Int
    private let used = Atomic<Int>(0)
    private let usedByFollowers = Atomic<Int>(0)

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    var bytes: Int { used.load(ordering: .relaxed) + usedByFollowers.load(ordering: .relaxed) }
    /// From here on, only groups with little state may grow. The rest is for them, and for the sessions that work off the others' state.
    var isTight: Bool { bytes >= bytesMax / 8 * 7 }
    /// Followers do not count here: other nodes control their size, and must not lock this node's workers out.
    var isFull: Bool { used.load(ordering: .relaxed) >= bytesMax }

    /// Whether a group with order per key may read further keys in a partition. A backlog of few keys reads as far as it may, and its
    /// tables grow by doubling, so it stops long before it would make the budget tight for others.
    /// - Parameter isIdle: the group can deliver nothing without further keys.
    func allowsKeys(after count: Int, isIdle: Bool) -> Bool {
        isTight ? count <= 1024 : isIdle || count <= 16384 || bytes < bytesMax / 8 * 3
    }

    func add(_ change: Int) { if change != 0 { used.wrappingAdd(change, ordering: .relaxed) } }
    func addFollowerBytes(_ change: Int) { usedByFollowers.wrappingAdd(change, ordering: .relaxed) }
}
