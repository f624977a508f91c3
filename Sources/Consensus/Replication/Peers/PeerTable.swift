public import Environment
import Synchronization

/// The liveness of the other nodes. The threads that receive frames update it, and all cores read it.
public final class PeerTable: Sendable {
    private enum Standing {
        case living(heard: Instant)
        /// `silentSince` is when the node was last heard from, if it became unresponsive with its connections still open.
        case lost(silentSince: Instant?)
        /// The node's machine refuses connections, so the process has exited.
        case gone
    }

    private let nodes = Mutex<[NodeID: Standing]>([:])
    private let away = Mutex<(all: Set<NodeID>, long: Set<NodeID>)>(([], []))
    private let patience = Mutex(Patience())
    private let links = Mutex(BrokenLinks())
    public let roundTrips = RoundTrips()

    public init() {}

    /// Records that a frame arrived from the node.
    /// - Returns: true if the node was not known to be alive.
    public func heard(_ node: NodeID, at now: Instant) -> Bool {
        nodes.withLock { nodes in
            let known = nodes.updateValue(.living(heard: now), forKey: node)
            if case .living = known { return false }
            if case .lost(let since?) = known { patience.withLock { $0.noteReturn(afterSilenceOf: now - since, at: now) } }
            return true
        }
    }

    /// Records that the connection to the node was closed.
    /// - Returns: true if the node was considered alive until now.
    public func lose(_ node: NodeID) -> Bool {
        nodes.withLock { nodes in
            guard case .living = nodes[node] else { return false }
            nodes[node] = .lost(silentSince: nil)
            return true
        }
    }

    /// Records a failed attempt to connect to a node that is not heard from.
    /// - Parameter isRefused: the machine refused the connection, so the process has exited. Otherwise the node may be running, and this
    ///   one may be cut off.
    /// - Returns: whether the node's state changed.
    public func note(_ node: NodeID, isRefused: Bool) -> Bool {
        nodes.withLock { nodes in
            switch nodes[node] {
            case .living: return false
            case .gone:
                if !isRefused { nodes[node] = .lost(silentSince: nil) }
                return !isRefused
            case .lost, nil:
                if isRefused { nodes[node] = .gone }
                return isRefused
            }
        }
    }

    /// Marks the nodes that were not heard from since `time` as lost.
    /// - Returns: those nodes, sorted.
    public func loseSilent(since time: Instant) -> [NodeID] {
        nodes.withLock { nodes in
            let silent = nodes.compactMap { node, standing -> (node: NodeID, heard: Instant)? in
                if case .living(let heard) = standing, heard < time { (node, heard) } else { nil }
            }
            for (node, heard) in silent { nodes[node] = .lost(silentSince: heard) }
            return silent.map(\.node).sorted()
        }
    }

    /// Nodes that became unresponsive with their connections still open, as after a power loss, a network failure or a freeze. Their
    /// clients get no responses either, and see no connection close.
    public func silent() -> Set<NodeID> {
        nodes.withLock { nodes in
            Set(
                nodes.compactMap { node, standing in
                    if case .lost(.some) = standing { node } else { nil }
                })
        }
    }

    /// Whether the node is among ``silent()``, and was last heard from at `time` or later.
    public func becameSilent(_ node: NodeID, since time: Instant) -> Bool {
        nodes.withLock { if case .lost(let heard?) = $0[node] { heard >= time } else { false } }
    }

    /// Whether a node became unresponsive after `time`, or is about to count as such because it was not heard from since `late`. The second
    /// case matters because a group can elect a new leader just before the node is marked as lost.
    public func hasSilent(since time: Instant, unheardSince late: Instant) -> Bool {
        nodes.withLock { nodes in
            nodes.values.contains { standing in
                switch standing {
                case .living(let heard): heard < late
                case .lost(let since): since.map { $0 >= time } ?? false
                case .gone: false
                }
            }
        }
    }

    /// Restarts the timeouts of all live nodes. Call it after this node was paused, because it could not receive their frames meanwhile.
    public func forgive(at now: Instant) {
        nodes.withLock { nodes in
            for (node, standing) in nodes {
                if case .living = standing { nodes[node] = .living(heard: now) }
            }
        }
    }

    /// Records how late a periodic timer of this node has fired.
    public func noteTimer(due: Instant, at now: Instant) {
        if now - due >= Patience.stallMin { patience.withLock { $0.noteStall(of: now - due, at: now) } }
    }

    /// How much longer than usual to wait for a silent node, after stalls of this node and false alarms.
    public func extraPatience(at now: Instant) -> Duration { patience.withLock { $0.extra(at: now) } }

    /// Whether the node is alive, and was heard from at `time` or later.
    public func wasHeard(_ node: NodeID, since time: Instant) -> Bool {
        nodes.withLock { if case .living(let heard) = $0[node] { heard >= time } else { false } }
    }

    /// The live nodes, sorted.
    public var living: [NodeID] {
        nodes.withLock { nodes in
            nodes.compactMap { node, standing in if case .living = standing { node } else { nil } }.sorted()
        }
    }

    /// Whether the node is known to be unreachable. False if nothing is known about it.
    public func isLost(_ node: NodeID) -> Bool {
        nodes.withLock { nodes in
            switch nodes[node] {
            case .lost, .gone: true
            case .living, nil: false
            }
        }
    }

    /// The nodes that are known to be unreachable.
    public var lost: Set<NodeID> {
        nodes.withLock { nodes in
            Set(nodes.compactMap { node, standing in if case .living = standing { nil } else { node } })
        }
    }

    /// The nodes that are no longer advertised to clients. See ``AbsenceWatch``.
    public var absent: Set<NodeID> { away.withLock { $0.all } }

    /// Those of ``absent`` that Kafka would not list either.
    public var longAbsent: Set<NodeID> { away.withLock { $0.long } }

    public func note(absent nodes: Set<NodeID>, recentlyLost: Set<NodeID> = []) {
        away.withLock { $0 = (nodes, nodes.subtracting(recentlyLost)) }
    }

    public func note(_ brokenLinks: BrokenLinks) { links.withLock { $0 = brokenLinks } }

    /// A copy of all nodes' liveness, so that a caller can decide about many groups without locking each time.
    public func presence(seenBy own: NodeID) -> Presence {
        var presence = Presence(own: own)
        nodes.withLock { nodes in
            for (node, standing) in nodes {
                switch standing {
                case .living: presence.living.insert(node)
                case .gone: presence.gone.insert(node)
                case .lost: break
                }
            }
        }
        presence.brokenLinks = links.withLock { $0 }
        guard !presence.brokenLinks.all.isEmpty else { return presence }
        presence.apart = presence.brokenLinks.servingNodes(apartFrom: own).subtracting(presence.living)
        // A firewall has refused the connections to a node that others hear.
        presence.gone.subtract(presence.brokenLinks.all.compactMap { $0.end(opposite: own) })
        return presence
    }
}
