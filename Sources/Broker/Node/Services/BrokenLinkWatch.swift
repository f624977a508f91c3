import Environment
import PeerCalls
import Replication

/// Runs the ``LinkWatch`` of a node, and relays leaders across the broken links of other nodes. Runs on the home core.
final class BrokenLinkWatch: CoreService {
    private static let relayInterval: Duration = .milliseconds(500)

    private let context: CoreContext
    private let node: Node
    private let heartbeats: PeerHeartbeats
    private var watch: LinkWatch
    private var broken = BrokenLinks()
    private var nextRelay = Instant.origin

    init(_ context: CoreContext, node: Node, heartbeats: PeerHeartbeats) {
        self.context = context
        self.node = node
        self.heartbeats = heartbeats
        watch = LinkWatch(own: context.nodeID)
    }

    func receive(_ report: LinkReport, from peer: NodeID) {
        watch.receive(LinkWatch.View(heard: report.heard, unheard: report.unheard), from: peer)
    }

    func turn(at now: Instant) -> Instant? {
        guard heartbeats.didBeat else { return nil }
        let living = node.nodes.living
        let others = context.gateway.metadata.nodes.keys.filter { $0 != context.nodeID }.sorted()
        // A node that only this one's patience keeps alive is in neither list. Peers that have lost it would suspect their links.
        let heard = others.filter { node.nodes.wasHeard($0, within: heartbeats.usualSilenceMax, at: now) }
        let view = LinkWatch.View(heard: heard, unheard: others.filter { !living.contains($0) })
        adopt(watch.look(view))
        guard watch.sendsView else { return nil }
        // A node that this one does not hear may still hear this one.
        for peer in others { node.peerClient.notify(peer, of: LinkReport(heard: view.heard, unheard: view.unheard)) }
        if now >= nextRelay {
            nextRelay = now + Self.relayInterval
            relayLeaders(among: view.heard)
        }
        return nil
    }

    private func adopt(_ current: BrokenLinks) {
        guard current != broken else { return }
        for link in current.all where !broken.all.contains(link) {
            node.environment.log(
                .warning, "nodes \(link.lower) and \(link.higher) are both running, but the link between them is broken [nodes_apart]")
        }
        if current.all.isEmpty { node.environment.log(.info, "no link between running nodes is broken any more") }
        broken = current
        node.note(current)
    }

    /// Some leaderships cannot leave the ends of a broken link, as in a partition with one replica. Clients ask any node for them.
    private func relayLeaders(among heard: [NodeID]) {
        for link in broken.betweenServingNodes where heard.contains(link.lower) && heard.contains(link.higher) {
            for (leader, listener) in [(link.lower, link.higher), (link.higher, link.lower)] {
                let notes = node.gateway.leaders.groups(ledBy: leader)
                if !notes.isEmpty { node.peers.send(PeerFrame(notes: [.leaders(notes)]), to: listener) }
            }
        }
    }
}
