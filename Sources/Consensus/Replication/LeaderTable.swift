public import Environment
public import Raft
import Synchronization

/// The leader of each Raft group, as far as this node knows. All cores update and read it. The highest term wins, so clients never see an
/// older leader after a newer one. A leader on a lost node counts as no leader, so requests wait for the election.
public final class LeaderTable: Sendable {
    public struct Leader: Hashable, Sendable {
        public var node: NodeID
        public var term: Term

        public init(node: NodeID, term: Term) {
            self.node = node
            self.term = term
        }
    }

    /// Groups that may have gained a leader.
    public struct Changes: Sendable {
        public fileprivate(set) var groups: [RaftGroupID] = []
        /// A lost node is back, so any group may have gained a leader.
        public fileprivate(set) var isOfAll = false

        public var isEmpty: Bool { groups.isEmpty && !isOfAll }
    }

    /// A group is between two leaders, which is routine.
    public struct Election: Sendable {
        /// Nil for a new group.
        public var formerLeader: Leader?
        fileprivate var since: Instant
    }

    private struct State {
        var version: UInt64 = 0
        var highestTerm = Term.zero
        var leaders: [RaftGroupID: Leader] = [:] { didSet { version += 1 } }
        /// Nodes that this node no longer hears from, unless only the link to them is broken, with their ``PeerRecord/awaySince``.
        var lost: [NodeID: Instant] = [:] { didSet { version += 1 } }
        /// The groups that are new or just deleted, or whose leaders have resigned.
        var vacancies: [RaftGroupID: Election] = [:]
        /// The deleted groups among them, the oldest first.
        var deleted: [(group: RaftGroupID, at: Instant)] = []
        /// The groups that have lost their majority since they last had a leader.
        var outages: Set<RaftGroupID> = []
        /// Partitions from this id on are so new that ``noteCreated(_:next:)`` has yet to report them.
        var nextPartition: RaftGroupID?
        /// When each node last ceased to lead a coordinator shard.
        var shardsLeft: [NodeID: [RaftGroupID: Instant]] = [:]
        /// For each lost node, how many groups it led, and how many of them have no new leader yet.
        var orphans: [NodeID: (all: Int, left: Int)] = [:]
        /// Groups without a majority that this node serves read-only, with the last term that had a leader.
        var readOnlyTerm: [RaftGroupID: Term] = [:]
        /// The highest term of each group's leaders that were cleared without a successor.
        var clearedTerms: [RaftGroupID: Term] = [:]
        /// The cores whose requests wait for a leader, with the changes that each has not taken yet.
        var watching: [Int: Changes] = [:]

        /// Records that one of the node's groups has a new leader or was removed.
        /// - Returns: the node, the number of groups that it led and when it was lost, if this was the last of them.
        mutating func release(from node: NodeID) -> (NodeID, groups: Int, since: Instant)? {
            guard let (all, left) = orphans[node], let since = lost[node] else { return nil }
            orphans[node] = left > 1 ? (all, left - 1) : nil
            return left > 1 ? nil : (node, all, since)
        }

        mutating func clearLeader(of group: RaftGroupID) {
            let cleared = leaders.removeValue(forKey: group)
            clearedTerms[group] = max(clearedTerms[group], cleared?.term)
        }

        func leader(of group: RaftGroupID) -> Leader? { leaders[group].flatMap { lost[$0.node] == nil ? $0 : nil } }

        /// Another thread may still use metadata that has the group, and must not take its deletion for an outage.
        mutating func noteDeleted(_ group: RaftGroupID, at now: Instant) {
            let expired = deleted.prefix { now - $0.at >= PeerTiming.electionMax }.map(\.group)
            for group in expired { vacancies[group] = nil }
            deleted.removeFirst(expired.count)
            deleted.append((group, now))
            vacancies[group] = vacancy(of: group, at: now)
            outages.remove(group)
        }

        func vacancy(of group: RaftGroupID, at now: Instant) -> Election? {
            if let leader = leaders[group] { return Election(formerLeader: leader, since: lost[leader.node] ?? now) }
            if group.isPartition, let nextPartition, group >= nextPartition { return Election(since: now) }
            return vacancies[group]
        }
    }

    private let state = Mutex(State())
    private let cores: any CoreHost
    private let now: @Sendable () -> Instant
    private let replaced: @Sendable (NodeID, _ groups: Int, _ after: Duration) -> Void

    /// - Parameter replaced: called, on any thread, when all groups that a lost node led have new leaders.
    public init(
        cores: any CoreHost, now: @escaping @Sendable () -> Instant,
        replaced: @escaping @Sendable (NodeID, _ groups: Int, _ after: Duration) -> Void = { _, _, _ in }
    ) {
        self.cores = cores
        self.now = now
        self.replaced = replaced
    }

    /// Records a group's leader. An announcement from an older term is ignored.
    public func announce(_ group: RaftGroupID, _ leader: Leader) {
        var last: (NodeID, groups: Int, since: Instant)?
        change(group) { state in
            let known = state.leaders[group]
            if let known, known.term > leader.term { return false }
            state.outages.remove(group)
            guard known != leader else { return false }
            // Until now, the other nodes may have taken a leader that resigned for the current one.
            let former = state.vacancies.removeValue(forKey: group)?.formerLeader ?? known
            if let former, !group.isPartition { state.shardsLeft[former.node, default: [:]][group] = now() }
            state.leaders[group] = leader
            state.highestTerm = Swift.max(state.highestTerm, leader.term)
            if let known, known.node != leader.node { last = state.release(from: known.node) }
            return true
        }
        if let last { replaced(last.0, last.groups, now() - last.since) }
    }

    /// Clears the group's leader if it is `node`. Requests wait until a new one is announced.
    public func resign(_ group: RaftGroupID, from node: NodeID) {
        state.withLock { state in
            guard state.leaders[group]?.node == node else { return }
            state.vacancies[group] = state.vacancy(of: group, at: now())
            if !group.isPartition { state.shardsLeft[node, default: [:]][group] = now() }
            state.clearLeader(of: group)
        }
    }

    /// Starts the time that new partitions have for their first election.
    /// - Parameter next: the id that the next partition will get.
    public func noteCreated(_ groups: [RaftGroupID], next: RaftGroupID) {
        let election = Election(since: now())
        state.withLock { state in
            for group in groups where state.leaders[group] == nil { state.vacancies[group] = election }
            state.nextPartition = next
        }
    }

    /// Records that a majority of the group's voters has stopped. The outage lasts until there is a leader, even if they return sooner.
    func noteOutage(of group: RaftGroupID) { state.withLock { _ = $0.outages.insert(group) } }

    /// Tells an election from an outage, for a group that was found without a leader. Metadata, listings, readiness and the health verdict
    /// all follow this.
    /// - Parameter patience: how much longer than usual this node's election timeouts are, as on a busy machine.
    /// - Returns: nil in an outage.
    public func election(
        of group: RaftGroupID, among voters: [NodeID], _ presence: Presence, patience: (Instant) -> Duration = { _ in .zero }
    ) -> Election? {
        guard !presence.isOrphaned(voters) else { return nil }
        let now = now()
        let vacancy = state.withLock { $0.outages.contains(group) ? nil : $0.vacancy(of: group, at: now) }
        // A group may need one timeout to notice the vacancy, and another if its first election fails.
        return vacancy.flatMap { now - $0.since < PeerTiming.electionMax + patience(now) * 2 ? $0 : nil }
    }

    /// Those of the coordinator shards that the node leads, or has led at any moment since `time`.
    public func shards(_ shards: [RaftGroupID], ledBy node: NodeID, since time: Instant) -> [RaftGroupID] {
        state.withLock { state in
            let left = state.shardsLeft[node] ?? [:]
            return shards.filter { shard in state.leaders[shard]?.node == node || left[shard].map { $0 >= time } ?? false }
        }
    }

    /// Records that this node starts serving a group read-only, or stops if `term` is nil.
    public func setReadOnly(_ group: RaftGroupID, since term: Term?) {
        change(group) { state in
            guard state.readOnlyTerm[group] != term else { return false }
            state.readOnlyTerm[group] = term
            return true
        }
    }

    /// The newest term in which the group had a leader, even if that leader is lost. Nil if none is known.
    public func lastTerm(of group: RaftGroupID) -> Term? { state.withLock { max($0.readOnlyTerm[group], $0.leaders[group]?.term) } }

    /// Like ``lastTerm(of:)``, but it also counts the leaders that have resigned or lost their disks. Zero if none is known.
    public func highestTerm(of group: RaftGroupID) -> Term {
        state.withLock { max($0.clearedTerms[group], max($0.readOnlyTerm[group], $0.leaders[group]?.term)) } ?? .zero
    }

    /// The term to report to consumers while this node serves the group read-only. Nil otherwise.
    public func readOnlyTerm(_ group: RaftGroupID) -> Term? { state.withLock { $0.readOnlyTerm[group] } }

    /// Marks a node as lost, or as reachable again if `awaySince` is nil.
    public func note(_ node: NodeID, awaySince: Instant?) {
        change(nil) { state in
            guard let awaySince else {
                state.orphans[node] = nil
                return state.lost.removeValue(forKey: node) != nil
            }
            state.lost[node] = awaySince
            let led = state.leaders.values.count { $0.node == node }
            state.orphans[node] = led > 0 ? (led, led) : nil
            return false
        }
    }

    /// Whether most of a lost node's groups have new leaders. If not, the node may be running and merely unreachable from here.
    public func isReplaced(_ node: NodeID) -> Bool {
        state.withLock { state in state.lost[node] != nil && (state.orphans[node].map { $0.left * 2 < $0.all } ?? true) }
    }

    /// Runs `body`. If it returns true, notifies the watching cores.
    /// - Parameter group: the affected group, or nil for all groups.
    private func change(_ group: RaftGroupID?, _ body: (inout State) -> Bool) {
        let cores = state.withLock { state -> [Int] in
            guard body(&state), !state.watching.isEmpty else { return [] }
            return state.watching.keys.sorted().filter { core in
                let isFirst = state.watching[core]?.isEmpty ?? false
                if let group { state.watching[core]?.groups.append(group) } else { state.watching[core]?.isOfAll = true }
                return isFirst
            }
        }
        for core in cores { self.cores.wake(core: core) }
    }

    /// Starts collecting changes for a core. The first change wakes the core.
    public func watch(core: Int) { state.withLock { if $0.watching[core] == nil { $0.watching[core] = Changes() } } }

    /// Takes the changes collected for the core.
    /// - Parameter isLast: whether the core stops watching.
    public func takeChanges(core: Int, isLast: Bool = false) -> Changes {
        state.withLock { state in
            let changes = state.watching[core] ?? Changes()
            state.watching[core] = isLast ? nil : Changes()
            return changes
        }
    }

    /// Clears the leaderships of a node that has returned with a new data directory.
    public func forgetLed(by node: NodeID) {
        state.withLock { state in
            for (group, leader) in state.leaders where leader.node == node { state.clearLeader(of: group) }
            // A lost disk is not routine, and a recovery must see at once which groups have no leader.
            state.vacancies = [:]
            state.orphans[node] = nil
        }
    }

    public func forget(_ group: RaftGroupID) {
        let last = state.withLock { state in
            state.readOnlyTerm[group] = nil
            state.clearedTerms[group] = nil
            state.noteDeleted(group, at: now())
            return state.leaders.removeValue(forKey: group).flatMap { state.release(from: $0.node) }
        }
        if let last { replaced(last.0, last.groups, now() - last.since) }
    }

    /// The highest term that was announced for any group.
    public var highestTermOfAll: Term { state.withLock { $0.highestTerm } }

    /// Changes whenever a group may have gained or lost its leader.
    public var version: UInt64 { state.withLock { $0.version } }

    public func leader(of group: RaftGroupID) -> Leader? { state.withLock { $0.leader(of: group) } }

    /// Whether this node leads any group, or serves one read-only.
    public func servesAnyGroup(own: NodeID) -> Bool {
        state.withLock { state in !state.readOnlyTerm.isEmpty || state.leaders.values.contains { $0.node == own } }
    }

    /// The groups that a node leads, sorted.
    public func groups(ledBy node: NodeID) -> [LeaderNote] {
        let led = state.withLock { $0.leaders.filter { $0.value.node == node } }
        return led.map { LeaderNote(group: $0.key, leader: node, term: $0.value.term) }.sorted { $0.group < $1.group }
    }

    /// The index of the first group, from `start` on, that has no leader. Nil if all have one.
    public func firstWithoutLeader(in groups: [RaftGroupID], from start: Int = 0) -> Int? {
        state.withLock { state in groups[start...].firstIndex { state.leader(of: $0) == nil } }
    }

    /// Looks up several groups under one lock. The results are in the order of `groups`.
    public func leaders(of groups: some Sequence<RaftGroupID>) -> [Leader?] {
        state.withLock { state in groups.map { state.leader(of: $0) } }
    }
}

/// The later of two terms, either of which may be unknown.
private func max(_ a: Term?, _ b: Term?) -> Term? {
    guard let a, let b else { return a ?? b }
    return Swift.max(a, b)
}
