import Authorization
import Environment
import Gateway
import NIOCore
import Platform

/// Sets up each accepted socket of a listener, in this order: the PROXY protocol header, the connection limits, TLS, and the connection.
struct ConnectionAcceptor: Sendable {
    let configuration: ClientListener.Configuration
    let cores: EventLoopCores
    let environment: any NodeEnvironment
    let limits: ConnectionLimits
    let registry: ConnectionRegistry
    let connections: @Sendable (_ core: Int) -> CoreConnections
    let proxyLines = LogLimiter<AllLines>(lines: 20, per: .seconds(200))
    let rejectionLines = LogLimiter<AllLines>(lines: 5, per: .seconds(60))

    /// Closes a connection whose rejection has been logged.
    private struct Refused: Error {}

    /// Call it on the channel's loop. The channel is closed if it throws.
    func accept(_ channel: PooledChannel) throws {
        channel.allowHalfClosure(true)
        let peer = channel.remoteAddress
        guard let proxies = configuration.trustedProxies else { return try serve(channel, of: peer) }
        let peerBytes = peer?.ipAddress.flatMap { IPAddress($0) }?.bytes
        guard proxies.contains(where: { $0.contains(peerBytes) }) else {
            // [proxy_not_trusted] A connection to a PROXY protocol listener came from an untrusted address. Remedy: Connect through the
            // load balancer, or add its address to `proxy.protocol.trusted.addresses`.
            log("its address is not in proxy.protocol.trusted.addresses [proxy_not_trusted]", about: peer)
            throw Refused()
        }
        // Until the header names the client, the socket counts towards no address's limit: all clients share the proxy's address.
        try admit(channel, of: nil)
        var isWaiting = true
        let stopWaiting: () -> Void = {
            if isWaiting { registry.release(nil, on: configuration.limit) }
            isWaiting = false
        }
        channel.closeFuture.assumeIsolated().whenComplete { _ in stopWaiting() }
        let reader = ProxyHeaderReader(limits: limits) { client in
            stopWaiting()
            guard let client else { return try serve(channel, of: peer) }
            try serve(channel, of: try SocketAddress(ipAddress: client.address.description, port: Int(client.port)))
        } failed: { error in
            if !(error is Refused) { log("\(error)", about: peer) }
        }
        try channel.pipeline.syncOperations.addHandler(reader)
    }

    private func serve(_ channel: PooledChannel, of client: SocketAddress?) throws {
        let address = client?.ipAddress ?? "unknown"
        try admit(channel, of: address)
        let slot = ConnectionSlot { registry.release(address, on: configuration.limit) }
        channel.closeFuture.assumeIsolated().whenComplete { _ in slot.socketClosed() }
        let connections = coreConnections(of: channel)
        func handler(_ principal: Principal) -> ConnectionHandler {
            ConnectionHandler(
                connections: connections, remote: Self.name(of: client), listener: configuration.name, principal: principal,
                slot: slot, clock: environment.clock, cores: cores)
        }
        guard let security = configuration.security else { return try channel.pipeline.syncOperations.addHandler(handler(.anonymous)) }
        var isSecured = false
        channel.closeFuture.assumeIsolated().whenComplete { _ in if !isSecured { connections.noteUnsecured() } }
        try security.secure(channel, of: client) { principal in
            isSecured = true
            try channel.pipeline.syncOperations.addHandlers([PacedOutput(bytesMax: limits.answerBytesMax), handler(principal)])
        }
    }

    /// Counts the connection, or throws if it is over a limit.
    private func admit(_ channel: PooledChannel, of address: String?) throws {
        let admission = registry.admit(address, on: configuration.limit, filesFull: OpenFiles.shortage(for: channel.socket))
        guard admission != .admitted else { return }
        coreConnections(of: channel).note(refused: admission)
        registry.note(rejected: admission, at: environment.clock.now)
        if rejectionLines.admit(at: environment.clock.now) != nil {
            let client = address ?? channel.remoteAddress?.ipAddress ?? "unknown"
            environment.log(.warning, "client \(client) rejected: \(admission) (\(registry.refusals) rejected so far)")
        }
        throw Refused()
    }

    private func coreConnections(of channel: PooledChannel) -> CoreConnections {
        guard let core = cores.core(of: channel.eventLoop) else { violated("a connection must run on a core's event loop") }
        return connections(core)
    }

    private func log(_ cause: String, about peer: SocketAddress?) {
        proxyLines.log(.warning, "connection from \(Self.name(of: peer)) on \(configuration.name) rejected: \(cause)", in: environment)
    }

    private static func name(of address: SocketAddress?) -> String {
        guard let address, let host = address.ipAddress else { return "unknown" }
        return "\(address.protocol == .inet6 ? "[\(host)]" : host):\(address.port ?? 0)"
    }
}
