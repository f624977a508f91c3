import Environment
import KafkaProtocol
import Synchronization

/// The memory of a node's share sessions, and of the delivery state in its replicas. Any thread.
final class ShareBudget: Sendable {
    /// What the leader of one partition uses for one group. Only creating and ending it takes a lock. Confined to the partition's core.
    final class Charge {
        private(set) var bytes = 0

        private let budget: ShareBudget
        private let group: Name
        private let total: GroupTotal

        init(for group: Name, to budget: ShareBudget) {
            self.budget = budget
            self.group = group
            total = budget.groups.withLock { groups in
                let known = groups[group.text] ?? (total: GroupTotal(), charges: 0)
                groups[group.text] = (known.total, known.charges + 1)
                return known.total
            }
        }

        /// Whether the group is below its share, which is twice what is spare. Groups that use their shares therefore leave room for the
        /// next.
        var allowsGrowth: Bool { total.bytes.load(ordering: .relaxed) < 2 * budget.spareBytes }

        func set(_ new: Int) {
            guard new != bytes else { return }
            budget.add(new - bytes)
            total.bytes.wrappingAdd(new - bytes, ordering: .relaxed)
            bytes = new
        }

        /// Call it once.
        func end() {
            set(0)
            budget.groups.withLock { [group] groups in
                groups[group.text]?.charges -= 1
                if groups[group.text]?.charges == 0 { groups[group.text] = nil }
            }
        }
    }

    private final class GroupTotal: Sendable {
        let bytes = Atomic<Int>(0)
    }

    /// The setting from which the limit follows.
    static let setting = "limits.memory.bytes-max"
    private static let limit = StoredLimit(
        "share_memory", counts: "bytes of share groups", effect: "restricts the growth of share groups",
        remedy: "delete unused share groups, let the workers finish their records, or raise `\(setting)`")
    /// A partition with this many groups is crowded.
    private static let crowdedFrom = 1000

    let bytesMax: Int
    private let used = Atomic<Int>(0)
    private let usedByFollowers = Atomic<Int>(0)
    /// What the partitions that this node leads use for each group.
    private let groups = Mutex(SortedNameTable<(total: GroupTotal, charges: Int)>())

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    var bytes: Int { used.load(ordering: .relaxed) + usedByFollowers.load(ordering: .relaxed) }
    /// From here on, only groups with little state may grow. The rest is for them, and for the sessions that work off the others' state.
    var isTight: Bool { spareBytes <= 0 }
    /// Followers do not count here: other nodes control their size, and must not lock this node's workers out.
    var isFull: Bool { used.load(ordering: .relaxed) >= bytesMax }

    private var spareBytes: Int { bytesMax / 8 * 7 - bytes }

    /// Whether a partition with this many groups may get another. Most groups of a crowded partition are abandoned, so they must leave
    /// memory for the records and sessions of the others.
    func admitsGroup(beside count: Int) -> Bool { count < Self.crowdedFrom ? !isFull : bytes < bytesMax / 2 }

    /// - Parameter groups: the most groups of any partition.
    func usage(withCrowdOf groups: Int) -> LimitUsage {
        Self.limit.usage(bytes, of: groups < Self.crowdedFrom ? bytesMax / 8 * 7 : bytesMax / 2, in: "the node")
    }

    func add(_ change: Int) { if change != 0 { used.wrappingAdd(change, ordering: .relaxed) } }
    func addFollowerBytes(_ change: Int) { usedByFollowers.wrappingAdd(change, ordering: .relaxed) }
}
