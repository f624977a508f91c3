import KafkaProtocol
import Synchronization

/// The memory of a node's share sessions, and of the delivery state in its replicas. Any thread.
final class ShareBudget: Sendable {
    /// The setting from which the limit follows.
    static let setting = "limits.memory.bytes-max"

    let bytesMax: Int
    private let used = Atomic<Int>(0)
    private let usedByFollowers = Atomic<Int>(0)
    /// What the partitions that this node leads use for each group.
    private let usedByGroup = Mutex<[Name: Int]>([:])

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    var bytes: Int { used.load(ordering: .relaxed) + usedByFollowers.load(ordering: .relaxed) }
    /// From here on, only groups with little state may grow. The rest is for them, and for the sessions that work off the others' state.
    var isTight: Bool { spareBytes <= 0 }
    /// Followers do not count here: other nodes control their size, and must not lock this node's workers out.
    var isFull: Bool { used.load(ordering: .relaxed) >= bytesMax }

    private var spareBytes: Int { bytesMax / 8 * 7 - bytes }

    /// Whether a group is below its share, which is twice what is spare. Groups that use their shares therefore leave room for the next.
    func allowsGrowth(of group: Name) -> Bool { usedByGroup.withLock { $0[group] ?? 0 } < 2 * spareBytes }

    func add(_ change: Int, for group: Name) {
        guard change != 0 else { return }
        add(change)
        usedByGroup.withLock {
            let bytes = $0[group, default: 0] + change
            $0[group] = bytes == 0 ? nil : bytes
        }
    }

    func add(_ change: Int) { if change != 0 { used.wrappingAdd(change, ordering: .relaxed) } }
    func addFollowerBytes(_ change: Int) { usedByFollowers.wrappingAdd(change, ordering: .relaxed) }
}
