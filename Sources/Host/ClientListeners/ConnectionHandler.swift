import Environment
import Gateway
import Glibc
import KafkaProtocol
import NIOCore
import NetworkErrors
import Platform

/// Passes bytes between a socket and its ``Gateway/Connection``. It has no protocol logic. Confined to the socket's loop.
final class ConnectionHandler: ChannelInboundHandler, ConnectionOutput {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = IOData

    private static let countedBytesMin = 16 << 10

    private let connections: CoreConnections
    private let remote: String
    private let listener: ListenerName
    private let principal: Principal
    private let clock: any Environment.Clock
    private let cores: EventLoopCores
    private var context: ChannelHandlerContext?
    private var connection: Connection?

    init(
        connections: CoreConnections, remote: String, listener: ListenerName, principal: Principal, clock: any Environment.Clock,
        cores: EventLoopCores
    ) {
        self.connections = connections
        self.remote = remote
        self.listener = listener
        self.principal = principal
        self.clock = clock
        self.cores = cores
    }

    // MARK: The socket

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { open() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        connection?.closedByPeer()
        self.context = nil
        connection = nil
    }

    func channelActive(context: ChannelHandlerContext) {
        if connection == nil { open() }
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        connection?.received(unwrapInboundIn(data), at: clock.now)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        cores.hasRead(core: connections.core)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        connection?.writabilityChanged(context.channel.isWritable)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let room = event as? OutputRoom { connection?.writabilityChanged(room.isThere) }
        context.fireUserInboundEventTriggered(event)
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection?.closedByPeer()
        connection = nil
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        connection?.closedByPeer(broken: NetworkErrorText.isDisconnect(error) ? nil : "\(error)")
        connection = nil
        context.close(promise: nil)
    }

    private func open() {
        connection = connections.open(remote: remote, listener: listener, principal: principal, output: self, at: clock.now)
    }

    // MARK: ConnectionOutput

    /// With TLS this is read after the handshake. A session ticket sent after the client's Finished would make an old connection look new.
    var timeSinceLastSend: Duration { (context?.channel as? PooledChannel)?.socket.timeSinceLastSend ?? .zero }

    func write(_ piece: WirePiece) {
        guard let context else { return }
        switch piece {
        case .bytes(let bytes): context.write(wrapOutboundOut(.byteBuffer(bytes)), promise: counted(bytes.readableBytes, context))
        case .file(let region): FileSender.write(region, on: context)
        }
    }

    /// Counts a large write in `answerBytes` until it is sent, because a slow client can keep it in memory for long. Nil for a small write.
    private func counted(_ bytes: Int, _ context: ChannelHandlerContext) -> EventLoopPromise<Void>? {
        guard bytes >= Self.countedBytesMin else { return nil }
        let left = context.eventLoop.makePromise(of: Void.self)
        connections.answerBytes += bytes
        left.futureResult.assumeIsolated().whenComplete { [connections] _ in connections.answerBytes -= bytes }
        return left
    }

    func flush() { context?.flush() }

    func setReading(_ reading: Bool) {
        guard let context, context.channel.isActive else { return }
        do {
            try context.channel.syncOptions?.setOption(.autoRead, value: reading)
        } catch {
            // The socket is closing, and the loop will report that anyway.
            context.fireErrorCaught(error)
        }
    }

    func close(afterSending: Bool) {
        connection = nil
        guard let context else { return }
        guard afterSending else { return context.close(promise: nil) }
        let channel = context.channel
        // An empty write completes after all earlier writes. Close when it does, or after `lingerMax` if the client does not read.
        let sent = context.eventLoop.makePromise(of: Void.self)
        let patience = context.eventLoop.scheduleTask(in: .nanoseconds(connections.limits.lingerMax.nanosecondsSaturating)) {
            channel.close(promise: nil)
        }
        sent.futureResult.whenComplete { _ in
            patience.cancel()
            channel.close(promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(ByteBuffer())), promise: sent)
    }
}
