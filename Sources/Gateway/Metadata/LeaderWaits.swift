import Environment
import Replication

/// A request that waits until some groups have leaders, or for a deadline. Confined to its core.
final class LeaderWait {
    fileprivate let number: UInt64
    fileprivate let groups: [RaftGroupID]
    /// Of the group that is looked for; those before it have been found.
    fileprivate var place: Int
    fileprivate var timer: Timers.ID?
    fileprivate let done: () -> Void

    fileprivate init(_ number: UInt64, _ groups: [RaftGroupID], at place: Int, _ done: @escaping () -> Void) {
        (self.number, self.groups, self.place, self.done) = (number, groups, place, done)
    }
}

/// The waits of one core, by the group that each looks for: the first of its groups that has no leader. An election so costs as much as there are waits
/// that it moves on, however many there are.
struct LeaderWaits {
    private var sought: [RaftGroupID: [UInt64: LeaderWait]] = [:]
    private var nextNumber: UInt64 = 0
    /// Whether the core hears of new leaders.
    fileprivate var isWatching = false

    fileprivate var isEmpty: Bool { sought.isEmpty }
    fileprivate var groupsSought: [RaftGroupID] { sought.keys.sorted() }

    fileprivate mutating func add(_ groups: [RaftGroupID], at place: Int, _ done: @escaping () -> Void) -> LeaderWait {
        nextNumber += 1
        let wait = LeaderWait(nextNumber, groups, at: place, done)
        seek(wait)
        return wait
    }

    private mutating func seek(_ wait: LeaderWait) { sought[wait.groups[wait.place], default: [:]][wait.number] = wait }

    /// - Returns: false if it waits no more.
    fileprivate mutating func remove(_ wait: LeaderWait) -> Bool {
        let group = wait.groups[wait.place]
        guard sought[group]?.removeValue(forKey: wait.number) != nil else { return false }
        if sought[group]?.isEmpty ?? false { sought[group] = nil }
        return true
    }

    /// A group may have a leader: those that look for it look on.
    /// - Returns: those that have no other to look for, the oldest first.
    fileprivate mutating func found(_ group: RaftGroupID, in leaders: LeaderTable) -> [LeaderWait] {
        guard let waits = sought.removeValue(forKey: group) else { return [] }
        return waits.sorted { $0.key < $1.key }.map(\.value).filter { wait in
            // When all were found, one of them may have been lost again.
            guard let next = leaders.firstWithoutLeader(in: wait.groups, from: wait.place) ?? leaders.firstWithoutLeader(in: wait.groups)
            else { return true }
            wait.place = next
            seek(wait)
            return false
        }
    }
}

extension GatewayCore {
    /// Calls `done` once every group has a leader that serves, at the latest after `timeout`. What it then finds it must tell its client.
    func whenLed(_ groups: [RaftGroupID], within timeout: Duration, _ done: @escaping () -> Void) {
        guard shared.leaders.firstWithoutLeader(in: groups) != nil else { return done() }
        shared.leaders.watch(core: index)
        leaderWaits.isWatching = true
        // A leader may have come between the look and the watch.
        guard let place = shared.leaders.firstWithoutLeader(in: groups) else { return done() }
        let wait = leaderWaits.add(groups, at: place, done)
        wait.timer = setTimer(at: now + timeout) { [weak self] in
            if self?.leaderWaits.remove(wait) ?? false { wait.done() }
        }
    }

    /// At the end of every turn.
    func checkLeaderWaits() {
        guard leaderWaits.isWatching else { return }
        leaderWaits.isWatching = !leaderWaits.isEmpty
        let news = shared.leaders.takeNews(core: index, isLast: leaderWaits.isEmpty)
        for group in news.isOfAll ? leaderWaits.groupsSought : news.groups {
            for wait in leaderWaits.found(group, in: shared.leaders) {
                if let timer = wait.timer { cancelTimer(timer) }
                wait.done()
            }
        }
    }
}
