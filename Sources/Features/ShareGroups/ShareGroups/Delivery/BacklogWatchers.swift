import Environment
import Gateway
import ShareDelivery
import Storage

/// Tells the fetches that wait for `MinBytes` when a share group's backlog in one partition may have grown. Confined to the partition's
/// core.
final class BacklogWatchers {
    /// The next record to deliver, and the end of the readable log.
    struct Bounds: Sendable {
        var next: Int64
        var end: Int64
    }

    /// Every watcher is notified within this time, so those of fetches that have ended do not pile up.
    static let waitMax: Duration = .seconds(1)

    private unowned let leader: SharePartitionLeader
    private var watchers: [() -> Void] = []
    /// The smallest backlog that a watcher has measured.
    private var measured = Bounds(next: 0, end: 0)
    private var dataWait: UInt64?
    private var timer: Timers.ID?

    init(_ leader: SharePartitionLeader) { self.leader = leader }

    var bounds: Bounds {
        let end = leader.partition.readableEnd(committedOnly: leader.settings.committedOnly)
        return Bounds(next: leader.dispatcher.nextToDeliver ?? .max, end: end)
    }

    /// - Parameter notify: called once, possibly before this returns.
    func add(after seen: Bounds, notify: @escaping () -> Void) {
        check()
        guard !hasGrown(since: seen) else { return notify() }
        measured = Bounds(next: watchers.isEmpty ? seen.next : max(seen.next, measured.next), end: seen.end)
        watchers.append(notify)
        guard timer == nil else { return }
        let reader = leader.reader
        let group = leader.group
        let id = leader.id
        let inbox = reader.runtime.inbox
        let committedOnly = leader.settings.committedOnly
        timer = reader.runtime.setTimer(at: reader.runtime.now + Self.waitMax) { [weak self] in
            self?.timer = nil
            self?.notifyAll()
        }
        dataWait = reader.engine.wait(forDataAt: seen.end, in: id, mayFollow: false, committedOnly: committedOnly) {
            inbox.post { $0.shareLeaders[group, id]?.backlogWatchers.notifyAll() }
        }
    }

    /// Call it when records may have become ready.
    func check() { if !watchers.isEmpty, hasGrown(since: measured) { notifyAll() } }

    /// Also call it when the leader stops.
    func notifyAll() {
        if let timer = timer.take() { leader.reader.runtime.cancelTimer(timer) }
        if let dataWait = dataWait.take() { leader.reader.engine.cancelWait(dataWait, in: leader.id) }
        for notify in exchange(&watchers, with: []) { notify() }
    }

    private func hasGrown(since earlier: Bounds) -> Bool {
        let current = bounds
        return current.next < earlier.next || current.end != earlier.end
    }
}
