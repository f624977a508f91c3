import Environment
import Replication
import Storage

/// The partitions of a fetch session that its requests do not read, and the requests that wait for one of them to change.
///
/// Each idle partition has a `PartitionWatch` on its replica.
struct IdlePartitions: Sendable {
    struct Registration: Equatable, Sendable {
        var group: RaftGroupID
        var id: PartitionWatch.ID

        /// Cancels watches on the cores that own their partitions. It may be called on any core.
        static func cancel(_ registrations: [Registration], on node: LocalNode, through inboxes: [Inbox<GatewayCore>]) {
            let byCore = Dictionary(grouping: registrations) { node.owner(of: $0.group) }
            for (owner, owned) in byCore.sorted(by: { $0.key < $1.key }) {
                inboxes[owner].post { core in
                    for registration in owned { core.partitions.engine.cancelWatch(registration.id, in: registration.group) }
                }
            }
        }
    }

    /// What ``FetchSessions`` must do after it has released its lock.
    struct Effects: Sendable {
        var cancellations: [Registration] = []
        var wakeUps: [@Sendable () -> Void] = []
    }

    private var entries: [FetchTarget.Key: (partition: FetchSession.Partition, registration: Registration)] = [:]
    /// There are several only if the client pipelines its fetches.
    private var waiters: [(epoch: Int32, wakeUp: @Sendable () -> Void)] = []
    /// Grows whenever partitions cease to be idle.
    private(set) var version: UInt64 = 0
    private var effects = Effects()

    var count: Int { entries.count }
    var isEmpty: Bool { entries.isEmpty }

    subscript(key: FetchTarget.Key) -> FetchSession.Partition? { entries[key]?.partition }

    mutating func takeEffects() -> Effects { exchange(&effects, with: Effects()) }

    // MARK: - Partitions

    mutating func insert(_ partition: FetchSession.Partition, _ registration: Registration) {
        entries[partition.target.key] = (partition, registration)
    }

    /// Removes a partition, and cancels its watch.
    mutating func remove(_ key: FetchTarget.Key) -> FetchSession.Partition? {
        guard let registration = entries[key]?.registration else { return nil }
        effects.cancellations.append(registration)
        return remove(key, notifiedBy: registration)
    }

    /// Removes a partition whose watch has ended.
    /// - Returns: nil if that watch was cancelled before.
    mutating func remove(_ key: FetchTarget.Key, notifiedBy registration: Registration) -> FetchSession.Partition? {
        guard let index = entries.index(forKey: key), entries.values[index].registration == registration else { return nil }
        let partition = entries.remove(at: index).value.partition
        // The node limits the number of partitions, so a session must not keep the memory of former ones.
        if entries.count < entries.capacity / 8 { entries = entries.reduce(into: [:]) { $0[$1.key] = $1.value } }
        wakeWaiters()
        return partition
    }

    /// Removes all partitions, and cancels their watches.
    mutating func removeAll() -> [FetchSession.Partition] {
        let removed = entries.values.sorted { $0.partition.rank < $1.partition.rank }
        entries = [:]
        effects.cancellations += removed.map(\.registration)
        wakeWaiters()
        return removed.map(\.partition)
    }

    // MARK: - Waiting requests

    /// Has `wakeUp` called once, as soon as ``version`` differs from the one that the request has seen.
    mutating func addWaiter(epoch: Int32, seenVersion: UInt64, wakeUp: @escaping @Sendable () -> Void) {
        removeWaiter(epoch: epoch)
        if seenVersion == version { waiters.append((epoch, wakeUp)) } else { effects.wakeUps.append(wakeUp) }
    }

    mutating func removeWaiter(epoch: Int32) { waiters.removeAll { $0.epoch == epoch } }

    private mutating func wakeWaiters() {
        version += 1
        for waiter in waiters { effects.wakeUps.append(waiter.wakeUp) }
        waiters = []
    }
}
