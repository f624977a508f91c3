import ClusterMetadata
import Coordination
package import Environment
import Gateway
import NIOCore
import PeerCalls
import Raft
package import Replication

// Handles frames and connection events from other nodes. Thread-safe.

extension Node {
    /// Passes each message of a peer's frame, in order, to the core that owns its Raft group.
    package func receive(_ frame: PeerFrame, from peer: NodeID) {
        guard !ClusterEpoch(self).isRetired(peer) else { return }
        guard !isUncheckedStranger(peer) else {
            // Only notifications pass, because the report is one.
            for case .request(0, let bytes) in frame.notes { _ = peerHandlers.handle(bytes, from: peer) { _ in } }
            // Wakes the home core, which sends no heartbeats while the node is alone.
            return inboxes[home].post { _ in }
        }
        if nodes.heard(peer, at: environment.clock.now) { came(peer) }
        if !frame.messages.isEmpty || !frame.snapshots.isEmpty, gate.admits(frame, from: peer) { spread(frame, from: peer) }
        for note in frame.notes { take(note, from: peer) }
    }

    /// Whether this node started alone, and has not yet exchanged a ``HistoryReport`` with an unregistered peer. The peer may be new, or
    /// this node may be a backup from before the cluster grew. Until that is known, the peer does not count as live and is not admitted.
    func isUncheckedStranger(_ peer: NodeID) -> Bool {
        guard !gate.isEnabled, founders.count == 1, !gate.hasCleared(peer), founders == [identity.voter] else { return false }
        return gateway.metadata.current.nodes[peer] == nil
    }

    /// Takes the cluster's feature level from a peer's handshake. A backup from before an upgrade knows only a lower one.
    package func announced(_ level: FeatureLevel, by peer: VoterID) {
        guard level > configuration.features.upperBound else { return gate.expectReport(from: peer.node) }
        inboxes[home].post { $0.historyExchange?.peerAtUnsupportedLevel = peer }
    }

    func spread(_ frame: PeerFrame, from peer: NodeID) {
        // Drop Raft messages from the peer's former disk. A follower that took that voter as leader would never time out.
        let sender = peerVoters[peer]
        var parts: [PeerFrame] = Array(repeating: PeerFrame(frame.lane), count: replicationInboxes.count)
        for message in frame.messages where sender == nil || message.message.from == sender {
            parts[gateway.owner(of: message.group)].messages.append(message)
        }
        for message in frame.snapshots { parts[gateway.owner(of: message.group)].snapshots.append(message) }
        for (core, part) in parts.enumerated() where !part.messages.isEmpty || !part.snapshots.isEmpty {
            replicationInboxes[core].post { $0.receive(part) }
        }
    }

    private func take(_ note: PeerNote, from peer: NodeID) {
        switch note {
        case .leaders(let leaders):
            for note in leaders { gateway.leaders.announce(note.group, LeaderTable.Leader(node: note.leader, term: note.term)) }
        case .request(let number, let bytes): handleRequest(bytes, number: number, from: peer)
        case .answer(let number, let bytes): handleResponse(bytes, number: number)
        case .forwarded(let packet): ForwardingLinks.deliver(packet, from: peer, to: gateway.inboxes)
        }
    }

    private func handleRequest(_ bytes: ByteBuffer, number: UInt64, from peer: NodeID) {
        let controlBytesMax = configuration.limits.peers.partBytes
        let respond: @Sendable (ByteBuffer) -> Void = { [peers] response in
            // Votes and heartbeats must not wait behind a large response.
            let lane: PeerFrame.Lane = response.readableBytes > controlBytesMax ? .bulk : .control
            peers.send(PeerFrame(lane, notes: [.answer(number: number, response)]), to: peer)
        }
        if peerHandlers.handle(bytes, from: peer, respond: respond) { return }
        // The controller also responds to the unknown calls of a newer release, so that their callers need not wait for a timeout.
        let request = Result { () throws(EntryCodingError) in try ControllerRequest.decodeValue(bytes) }
        inboxes[home].post { $0.gateway.controller?.handle(request) { respond($0.encodedValue()) } }
    }

    private func handleResponse(_ bytes: ByteBuffer, number: UInt64) {
        guard number < PeerRequests.firstNumber else { return peerRequests.complete(number, with: bytes) }
        do throws(EntryCodingError) {
            let response = try ControllerResponse.decodeValue(bytes)
            inboxes[home].post { $0.gateway.controller?.receive(response, to: number) }
        } catch {
            environment.log(.warning, "metadata: \(error)")
        }
    }

    /// The connection to a peer has ended.
    /// - Parameter isTimeout: the peer's machine has stopped acknowledging packets.
    package func disconnected(from peer: NodeID, isTimeout: Bool = false) {
        if nodes.lose(peer, isTimeout: isTimeout, at: environment.clock.now) { lost(peer) }
    }

    /// An attempt to connect to a node has failed.
    /// - Parameter isRefused: the peer's machine has refused the connection, so its process is not running.
    package func unreachable(_ peer: NodeID, isRefused: Bool) {
        guard nodes.note(peer, isRefused: isRefused, at: environment.clock.now) else { return }
        for inbox in replicationInboxes { inbox.post { $0.presenceChanged() } }
    }

    /// Marks a peer's leaderships as lost or valid, by its current liveness. Different threads report a disconnect and the reconnect.
    /// Reading the liveness under the lock keeps a stale value from being written last.
    private func noteStanding(of peer: NodeID) {
        standing.withLock { _ in gateway.leaders.note(peer, awaySince: nodes[peer]?.awaySince) }
    }

    /// The leaders behind a broken link still serve clients, so this node advertises them.
    func note(_ brokenLinks: BrokenLinks) {
        let before = gateway.liveCluster.presence.apart
        nodes.note(brokenLinks, seenBy: configuration.id, at: environment.clock.now)
        for peer in before.symmetricDifference(gateway.liveCluster.presence.apart).sorted() { noteStanding(of: peer) }
        for inbox in replicationInboxes { inbox.post { $0.presenceChanged() } }
    }

    private func came(_ peer: NodeID) {
        noteStanding(of: peer)
        environment.log(.info, "node \(peer) is reachable")
        for inbox in replicationInboxes { inbox.post { $0.peerCame(peer) } }
    }

    /// Called when a peer has become unresponsive.
    func lost(_ peer: NodeID) {
        noteStanding(of: peer)
        environment.log(.warning, "node \(peer) is unresponsive: the Raft groups that it led elect new leaders")
        for inbox in replicationInboxes { inbox.post { $0.peerLost(peer) } }
        peerRequests.failCalls(to: peer)
        guard gateway.localNode.hasSingleAddressListeners else { return }
        for inbox in gateway.inboxes { inbox.post { $0.forwardingLinks.peerLost(peer) } }
    }

    /// The home core. It owns the metadata group, and runs the services that a node has only once, such as the peer heartbeats.
    var home: Int { gateway.owner(of: .metadata) }
}
