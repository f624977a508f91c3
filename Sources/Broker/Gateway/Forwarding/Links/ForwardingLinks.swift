import ClusterMetadata
package import Environment
package import Replication
import Synchronization

/// The forwarding links of one core: those that it has opened to serving nodes, and those that entry nodes have opened to it. Confined to
/// its core.
///
/// A node also has links to itself, so that a request takes the same path wherever its leader is.
package final class ForwardingLinks {
    /// The period of acknowledgements and probes while there are links.
    private static let tickInterval: Duration = .milliseconds(50)
    /// An entry node probes a link that has been silent for this long.
    private static let keepAliveInterval: Duration = .milliseconds(500)

    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let metadataCell: MetadataCell
    private let peers: any PeerLinks
    private let inboxes: [Inbox<GatewayCore>]
    private let forwardingPeers: ForwardingPeers
    private let connections: CoreConnections
    private lazy var random = runtime.environment.random(for: "forwarding")
    private var links: [ForwardingLink.Key: ForwardingLink] = [:]
    private var dirty: [ForwardingLink] = []
    private var isTicking = false

    init(
        runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, metadataCell: MetadataCell, peers: any PeerLinks,
        inboxes: [Inbox<GatewayCore>], forwardingPeers: ForwardingPeers, connections: CoreConnections
    ) {
        self.runtime = runtime
        self.connections = connections
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.metadataCell = metadataCell
        self.peers = peers
        self.inboxes = inboxes
        self.forwardingPeers = forwardingPeers
    }

    /// The link to a serving node. It is opened if there is none.
    func link(to node: NodeID) -> ForwardingLink {
        let key = ForwardingLink.Key(isOutgoing: true, node: node, core: runtime.index)
        return links[key] ?? open(key, id: random.next(), token: 0)
    }

    /// Closes the link to a node that has become unresponsive, so that its requests go to the new leaders.
    package func peerLost(_ node: NodeID) {
        forwardingPeers[node].isStalled.store(false, ordering: .relaxed)
        if let link = links[ForwardingLink.Key(isOutgoing: true, node: node, core: runtime.index)] { drop(link) }
    }

    private func open(_ key: ForwardingLink.Key, id: UInt64, token: UInt64) -> ForwardingLink {
        let link = ForwardingLink(
            key, id: id, token: token, windowBytes: localNode.limits.forwarding.windowBytes, peer: forwardingPeers[key.node],
            owner: self, at: runtime.now)
        link.allowance = allowance
        links[key] = link
        if !isTicking { scheduleTick() }
        if key.isOutgoing { greet(link) }
        return link
    }

    /// All entry nodes together may use half of a serving node's request memory, if it has as much as this node.
    private var allowance: Int { connections.budget.bytesMax / (2 * max(1, metadataCell.current.nodes.count)) }

    private func drop(_ link: ForwardingLink) {
        guard links[link.key] === link else { return }
        links[link.key] = nil
        connections.answerBytes -= link.bytesCounted
        let ending = ending(of: link)
        for channel in link.channels.keys.sorted() { link.end(channel, ending) }
    }

    private func ending(of link: ForwardingLink) -> ChannelEnding {
        if link.token == 0 { return .neverConnected }
        return !link.key.isOutgoing && liveCluster.isSilent(link.key.node, at: runtime.now) ? .entryNodeSilent : .broken
    }

    // MARK: - Receiving

    package func receive(_ packet: ForwardingPacket, from node: NodeID) {
        let key = ForwardingLink.Key(isOutgoing: !packet.isFromEntry, node: node, core: packet.core)
        guard let link = key.isOutgoing ? outgoingLink(for: packet, key) : incomingLink(for: packet, key) else { return }
        link.heardAt = runtime.now
        let messages = link.stream.receive(
            .init(signal: packet.signal, acknowledged: packet.acknowledged, first: packet.first, messages: packet.messages))
        flushSoon(link)
        for message in messages {
            switch message {
            case .open(let channel, let client):
                if !key.isOutgoing, link.channels[channel] == nil {
                    ServedChannel.open(channel, on: link, for: client, connections: connections, runtime: runtime)
                }
            case .data(let channel, let bytes): link.channels[channel]?.received(bytes)
            case .close(let channel, let isByClient, let hasFetched):
                link.end(channel, isByClient ? .clientClosed(hasFetched: hasFetched) : .broken)
            }
        }
    }

    private func outgoingLink(for packet: ForwardingPacket, _ key: ForwardingLink.Key) -> ForwardingLink? {
        guard let link = links[key], link.id == packet.link else { return nil }
        if link.token == 0 {
            link.token = packet.token
            if link.peer.isStalled.exchange(false, ordering: .relaxed) {
                runtime.environment.log(.info, "node \(key.node) responds on the forwarding connection again")
            }
        }
        guard link.token == packet.token else { return nil }
        guard packet.signal == .reset else { return link }
        drop(link)
        return nil
    }

    private func incomingLink(for packet: ForwardingPacket, _ key: ForwardingLink.Key) -> ForwardingLink? {
        // The entry node may have given up a link that was silent for so long, and may have retried its requests elsewhere.
        if let link = links[key], isSilent(link) { drop(link) }
        let known = links[key]
        if packet.token == 0 {
            guard packet.messages.isEmpty else { return nil }
            if let known, known.id == packet.link { return known }
            if let known { drop(known) }
            return open(key, id: packet.link, token: random.next() | 1)
        }
        if let known, known.id == packet.link, known.token == packet.token { return known }
        transmit(.init(signal: .reset, acknowledged: 0, first: 0), key, id: packet.link, token: packet.token)
        return nil
    }

    // MARK: - Sending

    func flushSoon(_ link: ForwardingLink) {
        guard !link.isDirty else { return }
        link.isDirty = true
        dirty.append(link)
        runtime.requestTurn()
    }

    /// Sends the messages of this turn. Call it after the connections have been flushed.
    func flush() {
        guard !dirty.isEmpty else { return }
        for link in dirty {
            // While it is dirty, the link is not added to the list again.
            link.admitWaiting()
            link.isDirty = false
            guard links[link.key] === link else { continue }
            connections.answerBytes += link.stream.bytesQueued - link.bytesCounted
            link.bytesCounted = link.stream.bytesQueued
            guard link.token != 0 else { continue }
            for segment in link.stream.takeSegments() { transmit(segment, link.key, id: link.id, token: link.token) }
        }
        dirty.removeAll(keepingCapacity: true)
    }

    /// Asks the serving node for a token.
    private func greet(_ link: ForwardingLink) {
        transmit(.init(signal: .probe, acknowledged: 0, first: 0), link.key, id: link.id, token: 0)
    }

    private func transmit(_ segment: ReliableStream.Segment, _ key: ForwardingLink.Key, id: UInt64, token: UInt64) {
        let packet = ForwardingPacket(
            isFromEntry: key.isOutgoing, core: key.core, link: id, token: token, signal: segment.signal,
            acknowledged: segment.acknowledged, first: segment.first, messages: segment.messages)
        if key.node == localNode.id {
            Self.deliver(packet, from: key.node, to: inboxes)
        } else {
            peers.send(PeerFrame(.forwarding, notes: [.forwarded(packet)]), to: key.node)
        }
    }

    // MARK: - Timers

    private func isSilent(_ link: ForwardingLink) -> Bool { runtime.now - link.heardAt > localNode.limits.forwarding.silenceMax }

    private func scheduleTick() {
        isTicking = true
        _ = runtime.setTimer(at: runtime.now + Self.tickInterval) { [weak self] in self?.tick() }
    }

    private func tick() {
        let allowance = allowance
        for (key, link) in links.sorted(by: { $0.key < $1.key }) {
            link.allowance = allowance
            let isProbing = link.token == 0 && link.peer.isStalled.load(ordering: .relaxed)
            if key.isOutgoing, liveCluster.isLost(key.node) {
                peerLost(key.node)
            } else if key.isOutgoing, link.channels.isEmpty, link.stream.bytesQueued == 0, !isProbing {
                drop(link)
            } else if isSilent(link) {
                if key.isOutgoing { giveUp(link) } else { drop(link) }
            } else if link.token == 0 {
                greet(link)
            } else {
                link.stream.tick()
                if key.isOutgoing, runtime.now - link.heardAt > Self.keepAliveInterval { link.stream.probe() }
                flushSoon(link)
            }
        }
        if links.isEmpty { isTicking = false } else { scheduleTick() }
    }

    /// Closes a silent outgoing link. If a live node has not even accepted it, another link finds out when that node responds again.
    private func giveUp(_ link: ForwardingLink) {
        let node = link.key.node
        let isStalled = link.token == 0 && liveCluster.living.contains(node)
        if !isStalled {
            // This node may have been paused itself.
            runtime.environment.log(.info, "the forwarding link to node \(node) was silent for too long, and is closed")
        } else if !link.peer.isStalled.exchange(true, ordering: .relaxed) {
            runtime.environment.log(.warning, "node \(node) does not respond on the forwarding connection")
        }
        drop(link)
        if isStalled { _ = self.link(to: node) }
    }
}

extension ForwardingLinks {
    /// Passes a packet to the core that has its link. Any thread.
    package static func deliver(_ packet: ForwardingPacket, from node: NodeID, to inboxes: [Inbox<GatewayCore>]) {
        inboxes[abs(packet.core % inboxes.count)].post { $0.forwardingLinks.receive(packet, from: node) }
    }
}
