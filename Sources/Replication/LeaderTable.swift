public import Environment
public import Raft
import Synchronization

/// Who leads each group, as far as this node has heard: kept by all cores, read by any. The highest term wins, so what clients are told never
/// goes back. A leader whose node is lost does not count: another is being elected, and who asks can wait for it.
public final class LeaderTable: Sendable {
    public struct Leader: Hashable, Sendable {
        public var node: NodeID
        public var term: Term

        public init(node: NodeID, term: Term) {
            self.node = node
            self.term = term
        }
    }

    /// Groups that may have a leader now, and had none.
    public struct News: Sendable {
        public fileprivate(set) var groups: [RaftGroupID] = []
        /// A node is heard again: all that it leads has a leader.
        public fileprivate(set) var isOfAll = false

        public var isEmpty: Bool { groups.isEmpty && !isOfAll }
    }

    private struct State {
        var leaders: [RaftGroupID: Leader] = [:]
        /// Nodes that are not heard from any more.
        var lost: Set<NodeID> = []
        /// Groups that a lost node led: all, and those of them for which nobody else has been elected yet.
        var orphans: [NodeID: (all: Int, left: Int)] = [:]
        /// Groups that nobody can lead and whose readers this node serves: the newest term in which one was led.
        var caretaken: [RaftGroupID: Term] = [:]
        /// Cores that have requests waiting for leaders, and what they have not heard yet.
        var watching: [Int: News] = [:]

        /// A group that the node led has another leader, or is gone.
        /// - Returns: the node and how many groups it led, if it is lost and this was the last of them.
        mutating func release(from node: NodeID) -> (NodeID, groups: Int)? {
            guard let (all, left) = orphans[node] else { return nil }
            orphans[node] = left > 1 ? (all, left - 1) : nil
            return left > 1 ? nil : (node, all)
        }

        func leader(of group: RaftGroupID) -> Leader? { leaders[group].flatMap { lost.contains($0.node) ? nil : $0 } }
    }

    private let state = Mutex(State())
    private let cores: any CoreHost
    private let replaced: @Sendable (NodeID, _ groups: Int) -> Void

    /// - Parameter replaced: told when all groups that a lost node led have other leaders. On any thread.
    public init(cores: any CoreHost, replaced: @escaping @Sendable (NodeID, _ groups: Int) -> Void = { _, _ in }) {
        self.cores = cores
        self.replaced = replaced
    }

    /// Notes an announcement; one of an older term is ignored.
    public func announce(_ group: RaftGroupID, _ leader: Leader) {
        var last: (NodeID, groups: Int)?
        change(group) { state in
            let known = state.leaders[group]
            if let known, known.term > leader.term || known == leader { return false }
            state.leaders[group] = leader
            if let known, known.node != leader.node { last = state.release(from: known.node) }
            return true
        }
        if let last { replaced(last.0, last.groups) }
    }

    /// A node leads the group no more, and who does is not known yet: who asks waits.
    public func resign(_ group: RaftGroupID, from node: NodeID) {
        state.withLock { state in
            if state.leaders[group]?.node == node { state.leaders[group] = nil }
        }
    }

    /// This node begins or ceases (nil) to serve the readers of a group that nobody can lead.
    public func caretake(_ group: RaftGroupID, since term: Term?) {
        change(group) { state in
            guard state.caretaken[group] != term else { return false }
            state.caretaken[group] = term
            return true
        }
    }

    /// The newest term in which a group was led, whatever became of its leader; nil: none is known.
    public func lastTerm(of group: RaftGroupID) -> Term? { state.withLock { max($0.caretaken[group], $0.leaders[group]?.term) } }

    /// The term to be told to readers that this node serves though it does not lead the group; nil: it does not.
    public func caretaken(_ group: RaftGroupID) -> Term? { state.withLock { $0.caretaken[group] } }

    /// The node is not heard from any more, or again.
    public func note(_ node: NodeID, isLost: Bool) {
        change(nil) { state in
            guard isLost else {
                state.orphans[node] = nil
                return state.lost.remove(node) != nil
            }
            state.lost.insert(node)
            let led = state.leaders.values.count { $0.node == node }
            state.orphans[node] = led > 0 ? (led, led) : nil
            return false
        }
    }

    /// Whether most of what a lost node led is led by others. If not, it may well live, and only this node not hear it.
    public func isReplaced(_ node: NodeID) -> Bool {
        state.withLock { state in state.lost.contains(node) && (state.orphans[node].map { $0.left * 2 < $0.all } ?? true) }
    }

    /// Tells those who wait, if there may be news for them.
    /// - Parameter group: what the news is of; nil: of all.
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

    /// Gathers news for a core from now on, and wakes it for the first.
    public func watch(core: Int) { state.withLock { if $0.watching[core] == nil { $0.watching[core] = News() } } }

    /// What the core has not heard yet.
    /// - Parameter isLast: whether it ceases to watch.
    public func takeNews(core: Int, isLast: Bool = false) -> News {
        state.withLock { state in
            let news = state.watching[core] ?? News()
            state.watching[core] = isLast ? nil : News()
            return news
        }
    }

    /// A node has come back as another, without what it had: it leads nothing of what it led.
    public func forgetLed(by node: NodeID) {
        state.withLock { state in
            for (group, leader) in state.leaders where leader.node == node { state.leaders[group] = nil }
            state.orphans[node] = nil
        }
    }

    public func forget(_ group: RaftGroupID) {
        let last = state.withLock { state in
            state.caretaken[group] = nil
            return state.leaders.removeValue(forKey: group).flatMap { state.release(from: $0.node) }
        }
        if let last { replaced(last.0, last.groups) }
    }

    public func leader(of group: RaftGroupID) -> Leader? { state.withLock { $0.leader(of: group) } }

    /// The place of the first group, from `start` on, that has no leader; nil if all have one.
    public func firstWithoutLeader(in groups: [RaftGroupID], from start: Int = 0) -> Int? {
        state.withLock { state in groups[start...].firstIndex { state.leader(of: $0) == nil } }
    }

    /// Many at once, under one lock, in the order asked.
    public func leaders(of groups: some Sequence<RaftGroupID>) -> [Leader?] {
        state.withLock { state in groups.map { state.leader(of: $0) } }
    }
}

/// The later of two terms, of which each may be unknown.
private func max(_ a: Term?, _ b: Term?) -> Term? {
    guard let a, let b else { return a ?? b }
    return Swift.max(a, b)
}
