import Environment
import NIOCore
import NIOPosix
import NameResolution
import NetworkErrors
import PeerProtocol
import Replication

extension PeerHub {
    // MARK: Pairing actions

    /// Performs the pending actions of a node's ``Pairing``.
    func perform(_ node: NodeID) {
        for action in peers[node]?.pairing.takeActions() ?? [] {
            switch action {
            case .dial(let lane, let link):
                if let address = peers[node]?.address { dial(PeerSocket.Dialled(address: address, lane: lane, link: link)) }
            case .pause(let lane, let pause):
                loop.assumeIsolated().scheduleTask(in: .nanoseconds(pause.nanosecondsSaturating)) {
                    self.peers[node]?.pairing.due(lane)
                    self.perform(node)
                }
            case .open(let id, let lane): if let socket = sockets[id] { open(socket, lane, to: node) }
            case .close(let id):
                // A killed process resets the connections that have unread bytes, and closes the others in order.
                let socket = sockets.removeValue(forKey: id)
                if socket?.lane != .control, peers[node]?.trustsRefusal == false { socket?.linger() } else { socket?.close() }
            case .probe(let id):
                // A peer that already uses this connection ignores the message.
                sockets[id]?.write(.chosen)
                sockets[id]?.flush()
            case .joined: if let voter = open[PeerOutbox.Key(node: node, lane: .control)]?.peer?.voter { events?.connected(to: voter) }
            case .parted:
                for lane in PeerFrame.Lane.allCases { shut(PeerOutbox.Key(node: node, lane: lane)) }
                log(.info, "the connection to node \(node) was closed")
                events?.disconnected(from: node)
            }
        }
        if let peer = peers[node], peer.address == nil, peer.pairing.isIdle { peers[node] = nil }
    }

    private func open(_ socket: PeerSocket, _ lane: PeerFrame.Lane, to node: NodeID) {
        guard let peer = socket.peer else { return }
        socket.open()
        let key = PeerOutbox.Key(node: node, lane: lane)
        open[key] = socket
        outbox.open(key)
        peers[node]?.trustsRefusal = false
        guard lane == .control else { return }
        if peers[node]?.pairing.choosesHere == true { socket.write(.chosen) }
        if socket.announced != own { sendIntroduction(socket) }
        socket.flush()
        peers[node]?.failedDials = 0
        settle("node \(node)")
        log(.info, "connected to node \(node) (\(socket.remote))")
        events?.introduced(peer)
    }

    private func shut(_ key: PeerOutbox.Key) {
        open[key] = nil
        outbox.close(key)
    }

    func sendIntroduction(_ socket: PeerSocket) {
        socket.announced = own
        socket.write(.introduction(own))
        socket.flush()
    }

    func know(_ node: NodeID) {
        guard peers[node] == nil else { return }
        peers[node] = Peer(pairing: Pairing(choosesHere: own.voter.node < node, limits: limits, random: random.fork()))
    }

    // MARK: Connecting

    private func dial(_ dialled: PeerSocket.Dialled) {
        let limits = limits
        let loop = loop
        let hub = NIOLoopBound(self, eventLoop: loop)
        let bootstrap = { @Sendable [connector] in
            ClientBootstrap(group: connector)
                .connectTimeout(.nanoseconds(limits.connectMax.nanosecondsSaturating))
                .channelOption(.autoRead, value: false)
                .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try PeerSocket.prepare(channel) } }
        }
        connector.execute { [connector] in
            bootstrap().connect(resolving: dialled.address.host, port: dialled.address.port, on: connector).whenComplete { result in
                do {
                    let channel = try result.get()
                    defer { channel.close(promise: nil) }
                    loop.adopt(try ConnectedSocket(of: channel), buffers: PeerSocket.buffers(limits)) { hub.value.connected($0, dialled) }
                } catch {
                    loop.execute { hub.value.failed(dialled, error) }
                }
            }
        }
    }

    private func connected(_ channel: any Channel, _ dialled: PeerSocket.Dialled) {
        reachedMachine(of: dialled.address.node)
        do {
            try secure?(channel, false, dialled.address.node)
            add(channel, dialled)
        } catch {
            channel.close(promise: nil)
            failed(dialled, error)
        }
    }

    /// Handles an incoming connection.
    func accepted(_ channel: any Channel) {
        // Limit pending handshakes, so that a flood cannot use up the descriptors. Established connections are bounded by the node count.
        if sockets.values.count(where: { $0.dialled == nil && $0.isSilent }) >= limits.greetingsMax { return channel.close(promise: nil) }
        add(channel, nil)
    }

    private func add(_ channel: any Channel, _ dialled: PeerSocket.Dialled?) {
        guard events != nil else { return channel.close(promise: nil) }
        let socket = PeerSocket(id: nextSocket, dialled: dialled, hub: self)
        nextSocket += 1
        sockets[socket.id] = socket
        do {
            try channel.pipeline.syncOperations.addHandler(socket)
        } catch {
            // It was closed meanwhile.
            ended(socket)
        }
    }

    private func failed(_ dialled: PeerSocket.Dialled, _ error: any Error) {
        let node = dialled.address.node
        let cause = NetworkErrorText.cause(error)
        events?.unreachable(node, isRefused: NetworkErrorText.isRefusal(error) && peers[node]?.trustsRefusal == true)
        // Stay quiet during the first attempts, about two seconds in total: nodes that start together need that long to listen.
        if events != nil { peers[node]?.failedDials += 1 }
        if events != nil, peers[node]?.failedDials ?? 0 >= 8 {
            complain("node \(node) cannot be reached at \(dialled.address): \(cause)", about: "node \(node)")
        }
        peers[node]?.pairing.failed(dialled.lane)
        perform(node)
    }

    // MARK: Socket events

    /// Called when a TCP connection is established.
    func began(_ socket: PeerSocket) {
        guard let dialled = socket.dialled else { return }
        socket.greet(greeting(lane: dialled.lane, link: dialled.link, to: dialled.address.node))
    }

    private func greeting(lane: PeerFrame.Lane, link: UInt64, to node: NodeID, refusal: String = "") -> PeerGreeting {
        PeerGreeting(versions: versions, lane: lane, link: link, to: node, introduction: own, refusal: refusal, levels: features.announced)
    }

    /// Handles the peer's handshake.
    func greeted(_ socket: PeerSocket, _ greeting: PeerGreeting) {
        let node = greeting.introduction.voter.node
        let distrust: String? = socket.channel.flatMap { self.objection?(node, $0) }
        let objection: String? = greeting.objection(of: own, versions: versions, features: features) ?? distrust
        if distrust == nil, node != own.voter.node, own.cluster != 0, greeting.introduction.cluster == own.cluster {
            events?.announced(greeting.levels, by: greeting.introduction.voter)
        }
        if let dialled = socket.dialled {
            if dialled.address.node == node, greeting.introduction.objection(of: own) != nil { events?.estranged(from: node) }
            if !greeting.refusal.isEmpty { return broken(socket, greeting.refusal) }
            if dialled.address.node != node { return broken(socket, "node \(node) is at that address") }
            if let objection { return broken(socket, objection) }
        } else {
            if distrust == nil, greeting.to == own.voter.node, greeting.introduction.objection(of: own) != nil {
                events?.rejected(greeting.introduction)
            }
            socket.greet(self.greeting(lane: greeting.lane, link: greeting.link, to: node, refusal: objection ?? ""))
            if let objection { return broken(socket, objection) }
        }
        if let other = open[PeerOutbox.Key(node: node, lane: .control)]?.peer?.voter, other != greeting.introduction.voter {
            complain(
                "\(socket.remote) identifies as node \(node), but has a different data directory than the connected node with that id",
                about: socket.remote)
        }
        know(node)
        socket.isPaired = true
        let (lane, link) = socket.dialled.map { ($0.lane, $0.link) } ?? (greeting.lane, greeting.link)
        peers[node]?.pairing.greeted(socket.id, lane, link: link, isDialled: socket.dialled != nil, at: clock.now)
        perform(node)
    }

    func chosen(_ socket: PeerSocket) {
        guard let node = socket.peer?.voter.node else { return }
        peers[node]?.pairing.chosen(socket.id, at: clock.now)
        perform(node)
    }

    func introduced(_ socket: PeerSocket, _ peer: PeerIntroduction) {
        if let objection = peer.objection(of: own) { return broken(socket, objection) }
        events?.introduced(peer)
    }

    /// Called when a connection was not put to use in time: the peer sent no handshake, or another connection to it was chosen.
    func outwaited(_ socket: PeerSocket) {
        if socket.isSilent, socket.dialled != nil { return broken(socket, "no response") }
        drop(socket)
    }

    func closedInOrder(by node: NodeID) { peers[node]?.trustsRefusal = true }

    /// Called on a sign that no firewall is in the way. It counts only between two control connections.
    func reachedMachine(of node: NodeID) {
        if open[PeerOutbox.Key(node: node, lane: .control)] == nil { peers[node]?.trustsRefusal = true }
    }

    /// Called when the peer's machine has not acknowledged what was sent. The whole link then counts as broken, even if heartbeats pass.
    func timedOut(_ socket: PeerSocket) {
        let node = socket.peer?.voter.node
        let isInUse = open.values.contains { $0 === socket }
        if isInUse, let node, !socket.isIdle || open[PeerOutbox.Key(node: node, lane: .control)] === socket { events?.timedOut(node) }
        // A single lost probe ends an idle connection, and says little about the link.
        guard !socket.isIdle else { return drop(socket) }
        broken(socket, "packets were not acknowledged: the node is frozen, the network has failed, or a wrong MTU drops large packets")
        if isInUse, let node, let control = open[PeerOutbox.Key(node: node, lane: .control)] { drop(control) }
    }

    func heardStranger(_ socket: PeerSocket) { broken(socket, "it did not send a Martlet peer handshake") }

    /// Closes a connection, and logs the cause as a warning.
    func broken(_ socket: PeerSocket, _ cause: String) {
        // The socket may have been dropped already.
        guard sockets[socket.id] != nil else { return }
        if let node = socket.dialled?.address.node ?? socket.peer?.voter.node {
            complain("the connection to node \(node) (\(socket.remote)) was closed: \(cause)", about: "node \(node)")
        } else {
            complain("a connection from \(socket.remote) was closed: \(cause)", about: socket.remote)
        }
        drop(socket)
    }

    func drop(_ socket: PeerSocket) {
        socket.close()
        ended(socket)
    }

    func ended(_ socket: PeerSocket) {
        guard sockets.removeValue(forKey: socket.id) != nil else { return }
        if socket.isPaired, let node = socket.peer?.voter.node {
            if let lane = socket.lane, open[PeerOutbox.Key(node: node, lane: lane)] === socket {
                shut(PeerOutbox.Key(node: node, lane: lane))
            }
            peers[node]?.pairing.ended(socket.id, at: clock.now)
            perform(node)
        } else if let dialled = socket.dialled {
            peers[dialled.address.node]?.pairing.failed(dialled.lane)
            perform(dialled.address.node)
        }
    }
}
