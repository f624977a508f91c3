public import Environment

/// Tells a broken link from a lost node, by comparing which nodes each node hears. Pure.
///
/// It counts time in the heartbeats between nodes, so a pause of this node proves nothing about its links.
public struct LinkWatch {
    /// Which of the other registered nodes a node hears from.
    public struct View: Equatable, Sendable {
        public var heard: [NodeID]
        public var unheard: [NodeID]

        public init(heard: [NodeID], unheard: [NodeID]) {
            self.heard = heard
            self.unheard = unheard
        }
    }

    private let own: NodeID
    private var beat = 0
    private var peerViews: [NodeID: (view: View, beat: Int)] = [:]
    private var lastFaultBeat: Int?
    private var brokenSince: [BrokenLinks.Link: Int] = [:]
    private var unheardSince: [NodeID: Int] = [:]
    private var lastAwayBeat: [NodeID: Int] = [:]

    public init(own: NodeID) { self.own = own }

    /// Whether to send this node's view to its peers. A healthy cluster sends none.
    public var sendsView: Bool { lastFaultBeat.map { beat - $0 < PeerTiming.viewBeats } ?? false }

    public mutating func receive(_ view: View, from peer: NodeID) { peerViews[peer] = (view, beat) }

    /// Call it with each heartbeat.
    public mutating func look(_ ownView: View) -> BrokenLinks {
        beat += 1
        peerViews = peerViews.filter { beat - $0.value.beat <= PeerTiming.viewBeats && ownView.heard.contains($0.key) }
        var views = peerViews.mapValues(\.view)
        views[own] = ownView
        if views.values.contains(where: { !$0.unheard.isEmpty }) { lastFaultBeat = beat }
        guard sendsView else {
            brokenSince = [:]
            unheardSince = [:]
            return BrokenLinks()
        }

        let cluster = [own] + ownView.heard + ownView.unheard
        var listeners: [NodeID: Int] = [:]
        for node in views.values.flatMap(\.heard) { listeners[node, default: 0] += 1 }
        let running = Set(cluster.filter { $0 == own || listeners[$0] != nil })
        noteUnheard(cluster.filter { !running.contains($0) })
        let links = Set(views.flatMap { node, view in view.unheard.filter(running.contains).map { BrokenLinks.Link(node, $0) } })
        brokenSince = Dictionary(uniqueKeysWithValues: links.map { ($0, brokenSince[$0] ?? beat) })
        // Only the views of this node's peers are known. So a node without a view counts those that hear it.
        return classify(brokenSince.filter { beat - $0.value >= PeerTiming.brokenBeats }.keys.sorted()) { node in
            1 + (views[node]?.heard.count ?? listeners[node] ?? 0) > cluster.count / 2
        }
    }

    private mutating func noteUnheard(_ nodes: [NodeID]) {
        unheardSince = Dictionary(uniqueKeysWithValues: nodes.map { ($0, unheardSince[$0] ?? beat) })
        for (node, since) in unheardSince where beat - since >= PeerTiming.awayBeats { lastAwayBeat[node] = beat }
        lastAwayBeat = lastAwayBeat.filter { beat - $0.value < PeerTiming.returnBeats }
    }

    /// Both ends of a link are unfit, unless only one of them lacks a majority. Otherwise a node that reaches a single peer would send all
    /// leaderships of the cluster to that peer.
    private func classify(_ links: [BrokenLinks.Link], reachesMajority: (NodeID) -> Bool) -> BrokenLinks {
        var broken = BrokenLinks()
        broken.all = links
        for link in links {
            let ends = [link.lower, link.higher]
            let cutOff = ends.filter { !reachesMajority($0) }
            if cutOff.isEmpty { broken.betweenServingNodes.append(link) }
            if ends.allSatisfy({ lastAwayBeat[$0] == nil }) { broken.unfit.formUnion(cutOff.isEmpty ? ends : cutOff) }
        }
        return broken
    }
}
