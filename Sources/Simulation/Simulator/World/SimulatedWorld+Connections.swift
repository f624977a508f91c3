import Environment
import Gateway
import NIOCore

// The connections of clients that speak the Kafka protocol.

extension SimulatedWorld {
    /// Starts connecting a client to a node. A later event reports success or failure.
    func connect(_ client: Int, to node: Int) -> UInt64 {
        defer { nextConnection += 1 }
        queue.post(after: network.clientDelay(), .connect(client, connection: nextConnection, node: node))
        return nextConnection
    }

    /// Closes a client's connection, after all the bytes that it has sent.
    func disconnect(_ connection: UInt64, from key: NodeKey, notBefore time: Int64) {
        queue.post(at: max(time, queue.now + network.clientDelay()), .hungUp(key, connection: connection))
    }

    func handleConnection(_ event: Event) {
        switch event {
        case .connect(let client, let number, let index): accept(client, number, on: nodes[index], event)
        case .connected(let client, let number, let key): clients[client].link(number)?.connected(to: key)
        case .toNode(let key, let number, let bytes):
            withSocket(number, of: key, event) { socket in socket.receive(bytes, at: nodes[key.node].clock.now) }
        case .hungUp(let key, let number):
            withSocket(number, of: key, event) { socket in
                if socket.hangUp(at: nodes[key.node].clock.now) { nodes[key.node].alive?.sockets[number] = nil }
            }
        case .toClient(let client, let number, let bytes):
            trace.note("\(queue.now) client \(client): \(bytes.readableBytes) bytes")
            check { () throws(SimulationFailure) in try clients[client].link(number)?.received(bytes, self) }
        case .closed(let client, let number): clients[client].link(number)?.closed(self)
        default: violated("only what belongs to connections comes here")
        }
    }

    private func accept(_ client: Int, _ number: UInt64, on node: SimulatedNode, _ event: Event) {
        if isPaused(node.key, event) || node.isPoweredOff && profile.hasDefaultTimeouts { return }
        guard let alive = node.alive, alive.isOpen else {
            if let obstacle = node.alive?.node.obstacle() { trace.note("\(queue.now) node \(node.index) is not open: \(obstacle)") }
            return queue.post(after: network.clientDelay(), .closed(client, connection: number))
        }
        let core = Int(number % UInt64(alive.cores.count))
        let socket = SimulatedSocket(
            number: number, client: client, core: core, environment: alive.environment, queue: queue, network: network)
        alive.sockets[number] = socket
        socket.connection = alive.cores[core].gateway.connections.open(
            remote: "client-\(client)", listener: ListenerName("PLAINTEXT"), output: socket, at: node.clock.now)
        socket.connection?.principal = clients[client].principal
        queue.post(after: network.clientDelay(), .connected(client, connection: number, node.key))
    }

    private func withSocket(_ number: UInt64, of key: NodeKey, _ event: Event, _ body: (SimulatedSocket) -> Void) {
        if isPaused(key, event) { return }
        guard nodes[key.node].key == key, let alive = nodes[key.node].alive, let socket = alive.sockets[number] else { return }
        body(socket)
    }

    private static let dialPause: Int64 = 150_000_000

    /// Simulates reconnection attempts. A running machine without the process refuses the connection. Other attempts get no response.
    func dial() {
        for (from, to) in nodes.flatMap({ from in nodes.map { (from, $0) } }) where from.index != to.index {
            timeOutConnection(of: from, to: to)
            let isCut = network.isCut(from: from.index, to: to.index) || network.isCut(from: to.index, to: from.index)
            guard let alive = from.alive, from.pausedUntil <= queue.now, to.alive == nil || isCut else { continue }
            alive.node.unreachable(to.configuration.id, isRefused: to.alive == nil && to.hasPower && !isCut)
        }
        queue.post(after: Self.dialPause, .dials)
    }

    /// Closes a connection whose packets are not acknowledged, as `TCP_USER_TIMEOUT` does.
    private func timeOutConnection(of node: SimulatedNode, to peer: SimulatedNode) {
        guard let alive = node.alive else { return }
        let isAcknowledged = !peer.isPoweredOff && !network.isCut(from: peer.index, to: node.index)
        let since = isAcknowledged ? nil : alive.unacknowledgedSince[peer.index] ?? queue.now
        alive.unacknowledgedSince[peer.index] = since
        guard let since, queue.now - since >= NarrowLink.timeout, node.pausedUntil <= queue.now else { return }
        alive.node.disconnected(from: peer.configuration.id, isTimeout: true)
    }

    /// Notifies the clients of a stopping node that their connections have closed.
    func breakConnections(of node: SimulatedNode) {
        for (number, socket) in (node.alive?.sockets ?? [:]).sorted(by: { $0.key < $1.key }) {
            queue.post(after: network.clientDelay(), .closed(socket.client, connection: number))
        }
    }
}
