public import Environment
import Synchronization

/// The ``PeerRecord`` of each other node, and how far this node can trust its own observations. The threads that receive frames update it,
/// and all cores read it.
public final class PeerTable: Sendable {
    private struct State {
        var records: [NodeID: PeerRecord] = [:]
        var brokenLinks = BrokenLinks()
        /// When this node last resumed after a stall. What its peers sent before may still be unread.
        var resumedAt = Instant.origin
        var afterStall = Patience()
        /// Since when the time counts for which peers are down. Nil while this node is cut off, and so cannot know which are.
        var countsSince: Instant?

        func nodes(where isIncluded: (PeerRecord) -> Bool) -> [NodeID] { records.compactMap { isIncluded($1) ? $0 : nil }.sorted() }

        func silence(of record: PeerRecord, at now: Instant) -> Duration { now - max(record.heardAt, resumedAt) }

        func isUnresponsive(_ record: PeerRecord, at now: Instant) -> Bool {
            record.state == .silent || record.state == .living && silence(of: record, at: now) > PeerTiming.heartbeatGapMax
        }

        func downTime(of node: NodeID, at now: Instant) -> Duration {
            guard let awaySince = records[node]?.awaySince, let countsSince else { return .zero }
            return now - max(awaySince, countsSince)
        }

        mutating func change(_ node: NodeID, _ timing: PeerTiming, at now: Instant, _ body: (inout PeerRecord) -> Void) {
            let wasDead = downTime(of: node, at: now) >= timing.metadata.healDelay
            body(&records[node, default: PeerRecord(at: now)])
            // A long outage is ending, and its other nodes will probably follow.
            if wasDead, countsSince != nil, records[node]?.awaySince == nil { countsSince = now }
        }
    }

    public let timing: PeerTiming
    public let roundTrips = RoundTrips()
    private let state = Mutex(State())
    private let away = Mutex<(all: Set<NodeID>, long: Set<NodeID>)>(([], []))

    public init(_ timing: PeerTiming = PeerTiming()) { self.timing = timing }

    // MARK: - Events

    /// Records that a frame arrived from the node.
    /// - Returns: true if the node was not known to be alive.
    public func heard(_ node: NodeID, at now: Instant) -> Bool {
        state.withLock { state in
            let isNew = state.records[node]?.state != .living
            if isNew {
                state.change(node, timing, at: now) { $0.hear(timing, at: now) }
            } else {
                state.records[node]?.hear(timing, at: now)
            }
            return isNew
        }
    }

    /// Records that the connection to the node has ended.
    /// - Returns: true if the node was considered alive until now.
    public func lose(_ node: NodeID, isTimeout: Bool = false, at now: Instant) -> Bool {
        state.withLock { state in
            guard state.records[node]?.state == .living else { return false }
            state.records[node]?.lose(timing, isTimeout: isTimeout, at: now)
            return true
        }
    }

    /// Loses the nodes that have been silent for longer than `usual`, plus this node's patience with each.
    /// - Returns: those nodes, sorted.
    public func loseSilent(after usual: Duration, at now: Instant) -> [NodeID] {
        state.withLock { state in
            let silent = state.nodes { [state] record in
                let patience = max(state.afterStall.time(at: now), record.afterFalseAlarm.time(at: now))
                return record.state == .living && state.silence(of: record, at: now) > usual + patience
            }
            for node in silent { state.records[node]?.lose(timing, at: now) }
            return silent
        }
    }

    /// Records a failed attempt to connect to a node.
    /// - Returns: whether the node's state changed.
    public func note(_ node: NodeID, isRefused: Bool, at now: Instant) -> Bool {
        state.withLock { state in
            let before = state.records[node]?.state ?? .unknown
            state.change(node, timing, at: now) { $0.failDial(isRefused: isRefused, at: now) }
            return state.records[node]?.state != before
        }
    }

    public func note(_ links: BrokenLinks, seenBy own: NodeID, at now: Instant) {
        let apart = links.servingNodes(apartFrom: own)
        state.withLock { state in
            state.brokenLinks = links
            for node in apart.union(state.records.keys).sorted() {
                state.change(node, timing, at: now) {
                    $0.noteLinks(isApart: apart.contains(node), isUnfit: links.unfit.contains(node), timing, at: now)
                }
            }
        }
    }

    /// Call it with each heartbeat. The absence of a node that was never heard counts from the first call that names it.
    public func note(registered peers: [NodeID], isCutOff: Bool, at now: Instant) {
        state.withLock { state in
            for node in peers where state.records[node] == nil { state.records[node] = PeerRecord(at: now) }
            for node in Array(state.records.keys) {
                if isCutOff { state.records[node]?.excuse() }
                if !peers.contains(node) { state.records[node]?.noteUnregistered(at: now) }
            }
        }
    }

    func noteLostLeadership(of node: NodeID) { state.withLock { $0.records[node]?.noteLostLeadership() } }

    /// Records that another node has taken over a Raft group that prefers this peer.
    public func noteYield(of node: NodeID, at now: Instant) { state.withLock { $0.records[node]?.yieldedAt = now } }

    /// Restarts the waits for all live nodes, because this node has stalled.
    public func forgive(at now: Instant) { state.withLock { $0.resumedAt = now } }

    /// Records how late a periodic timer of this node has fired.
    public func noteTimer(due: Instant, at now: Instant) {
        guard now - due >= PeerTiming.stallMin else { return }
        let wanted = (now - due) * PeerTiming.stallFactor
        state.withLock { state in
            // Much shorter stalls must not keep the patience of a long one alive.
            if wanted * 4 >= state.afterStall.time(at: now) { state.afterStall.extend(to: wanted, for: PeerTiming.stallMemory, at: now) }
        }
    }

    /// Starts or stops counting the time for which peers are down.
    public func note(hasMajority: Bool, at now: Instant) { state.withLock { $0.countsSince = hasMajority ? $0.countsSince ?? now : nil } }

    // MARK: - Queries

    public subscript(node: NodeID) -> PeerRecord? { state.withLock { $0.records[node] } }

    /// The nodes whose records match, sorted.
    public func nodes(where isIncluded: (PeerRecord) -> Bool) -> [NodeID] { state.withLock { $0.nodes(where: isIncluded) } }

    /// The live nodes, sorted.
    public var living: [NodeID] { nodes { $0.state == .living } }

    /// The nodes that are known to be unreachable.
    public var lost: Set<NodeID> { Set(nodes { $0.isLost }) }

    /// Whether the node is known to be unreachable. False if nothing is known about it.
    public func isLost(_ node: NodeID) -> Bool { self[node]?.isLost ?? false }

    /// Whether the node is alive, and would be so without any patience.
    public func wasHeard(_ node: NodeID, within time: Duration, at now: Instant) -> Bool {
        state.withLock { state in state.records[node].map { $0.state == .living && state.silence(of: $0, at: now) <= time } ?? false }
    }

    /// Whether the node is silent, or about to count as such. An election or another timeout can come before this node's patience ends.
    public func isUnresponsive(_ node: NodeID, at now: Instant) -> Bool {
        state.withLock { state in state.records[node].map { state.isUnresponsive($0, at: now) } ?? false }
    }

    /// Whether clients may still be waiting for an unresponsive node.
    public func hasUnresponsive(at now: Instant) -> Bool {
        state.withLock { state in
            state.records.values.contains {
                state.isUnresponsive($0, at: now) && (!$0.isLost || now - $0.lostAt <= PeerTiming.silenceMemory)
            }
        }
    }

    /// The longest further wait for any silent node, after stalls of this node and false alarms.
    public func extraPatience(at now: Instant) -> Duration {
        state.withLock { state in state.records.values.reduce(state.afterStall.time(at: now)) { max($0, $1.afterFalseAlarm.time(at: now)) }
        }
    }

    /// For how long this node has known the node to be down.
    public func downTime(of node: NodeID, at now: Instant) -> Duration { state.withLock { $0.downTime(of: node, at: now) } }

    /// The nodes that are no longer advertised to clients, as of the last heartbeat. See ``PeerRecord/Listing``.
    public var absent: Set<NodeID> { away.withLock { $0.all } }

    /// Those of ``absent`` that Kafka would not list either.
    public var longAbsent: Set<NodeID> { away.withLock { $0.long } }

    public func note(absent nodes: Set<NodeID>, recentlyLost: Set<NodeID> = []) {
        away.withLock { $0 = (nodes, nodes.subtracting(recentlyLost)) }
    }

    /// A copy of all nodes' liveness, so that a caller can decide about many groups without locking each time.
    public func presence(seenBy own: NodeID) -> Presence {
        var presence = Presence(own: own)
        state.withLock { state in
            for (node, record) in state.records {
                if record.state == .living { presence.living.insert(node) }
                if record.state == .gone { presence.gone.insert(node) }
            }
            presence.brokenLinks = state.brokenLinks
        }
        guard !presence.brokenLinks.all.isEmpty else { return presence }
        presence.apart = presence.brokenLinks.servingNodes(apartFrom: own).subtracting(presence.living)
        // A firewall has refused the connections to a node that others hear.
        presence.gone.subtract(presence.brokenLinks.all.compactMap { $0.end(opposite: own) })
        return presence
    }
}
