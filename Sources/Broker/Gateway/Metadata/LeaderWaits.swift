package import Environment
import Replication

/// A request that waits until some Raft groups have leaders, or until a deadline. Confined to its core.
private final class LeaderWait {
    let number: UInt64
    let groups: [RaftGroupID]
    /// The index in `groups` of the group that is awaited. The groups before it had leaders when they were checked.
    var place: Int
    var timer: Timers.ID?
    let done: () -> Void

    init(_ number: UInt64, _ groups: [RaftGroupID], at place: Int, _ done: @escaping () -> Void) {
        self.number = number
        self.groups = groups
        self.place = place
        self.done = done
    }
}

/// The waits of one core, indexed by the first of their groups that has no leader. So an election costs time only for the waits that it
/// advances.
private struct WaitsByGroup {
    private var sought: [RaftGroupID: [UInt64: LeaderWait]] = [:]
    private var nextNumber: UInt64 = 0

    var isEmpty: Bool { sought.isEmpty }
    var groupsSought: [RaftGroupID] { sought.keys.sorted() }

    mutating func add(_ groups: [RaftGroupID], at place: Int, _ done: @escaping () -> Void) -> LeaderWait {
        nextNumber += 1
        let wait = LeaderWait(nextNumber, groups, at: place, done)
        seek(wait)
        return wait
    }

    private mutating func seek(_ wait: LeaderWait) { sought[wait.groups[wait.place], default: [:]][wait.number] = wait }

    ///
    /// - Returns: false if the wait had already ended.
    mutating func remove(_ wait: LeaderWait) -> Bool {
        let group = wait.groups[wait.place]
        guard sought[group]?.removeValue(forKey: wait.number) != nil else { return false }
        if sought[group]?.isEmpty ?? false { sought[group] = nil }
        return true
    }

    /// Advances the waits for a group that may have got a leader.
    /// - Returns: the waits whose groups all have leaders now, the oldest first.
    mutating func found(_ group: RaftGroupID, in leaders: LeaderTable) -> [LeaderWait] {
        guard let waits = sought.removeValue(forKey: group) else { return [] }
        return waits.sorted { $0.key < $1.key }.map(\.value).filter { wait in
            // An earlier group may have lost its leader in the meantime, so check again from the start.
            guard let next = leaders.firstWithoutLeader(in: wait.groups, from: wait.place) ?? leaders.firstWithoutLeader(in: wait.groups)
            else { return true }
            wait.place = next
            seek(wait)
            return false
        }
    }
}

/// Delays requests until Raft groups have leaders. Confined to its core.
package final class LeaderWaits {
    private let runtime: CoreRuntime
    private let leaders: LeaderTable
    private let requestedWaitMax: Duration
    private var waits = WaitsByGroup()
    private var stalled = StalledElections()
    /// Whether the leader table notifies this core of new leaders.
    private var isWatching = false

    init(runtime: CoreRuntime, leaders: LeaderTable, requestedWaitMax: Duration) {
        self.runtime = runtime
        self.leaders = leaders
        self.requestedWaitMax = requestedWaitMax
    }

    /// How long a request with this timeout may wait for leaders.
    package func timeout(requestedMilliseconds: Int32) -> Duration {
        min(.milliseconds(Int64(max(0, requestedMilliseconds))), requestedWaitMax)
    }

    /// Calls `done` once every group has a leader that serves, or after `timeout`. The caller must then look up the leaders itself.
    package func whenLed(_ groups: [RaftGroupID], within timeout: Duration, _ done: @escaping () -> Void) {
        guard leaders.firstWithoutLeader(in: groups) != nil else { return done() }
        leaders.watch(core: runtime.index)
        isWatching = true
        // A leader may have been elected between the lookup and the watch.
        guard let place = leaders.firstWithoutLeader(in: groups) else { return done() }
        let wait = waits.add(groups, at: place, done)
        wait.timer = runtime.setTimer(at: runtime.now + timeout) { [weak self] in
            if self?.waits.remove(wait) ?? false { wait.done() }
        }
    }

    /// Like ``whenLed(_:within:_:)``, but does not wait for ``StalledElections``.
    func whenLedOrStalled(_ groups: [RaftGroupID], within timeout: Duration, _ done: @escaping () -> Void) {
        if stalled.isEmpty, leaders.firstWithoutLeader(in: groups) == nil { return done() }
        whenLed(stalled.exclude(from: groups, at: runtime.now), within: timeout) { [unowned self] in
            for (group, leader) in zip(groups, leaders.leaders(of: groups)) {
                stalled.note(group, hasLeader: leader != nil, at: runtime.now)
            }
            done()
        }
    }

    /// Ends the waits whose groups all have leaders now. Call it at the end of every turn.
    func checkLeaders() {
        guard isWatching else { return }
        isWatching = !waits.isEmpty
        let changes = leaders.takeChanges(core: runtime.index, isLast: waits.isEmpty)
        for group in changes.isOfAll ? waits.groupsSought : changes.groups {
            for wait in waits.found(group, in: leaders) {
                if let timer = wait.timer { runtime.cancelTimer(timer) }
                wait.done()
            }
        }
    }
}
