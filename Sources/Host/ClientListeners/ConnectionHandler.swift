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

    /// How a client has ended its requests.
    private enum InputEnd { case endOfStream, closeNotify }

    private static let countedBytesMin = 16 << 10

    private let connections: CoreConnections
    private let remote: String
    private let listener: ListenerName
    private let principal: Principal
    private let slot: ConnectionSlot
    private let clock: any Environment.Clock
    private let cores: EventLoopCores
    private var context: ChannelHandlerContext?
    private var connection: Connection?
    private var inputEnd: InputEnd?
    private var linger: Scheduled<Void>?

    init(
        connections: CoreConnections, remote: String, listener: ListenerName, principal: Principal, slot: ConnectionSlot,
        clock: any Environment.Clock, cores: EventLoopCores
    ) {
        self.connections = connections
        self.remote = remote
        self.listener = listener
        self.principal = principal
        self.slot = slot
        self.clock = clock
        self.cores = cores
    }

    private var channel: PooledChannel? { context?.channel as? PooledChannel }

    // MARK: The socket

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { open() }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        socketClosed()
        self.context = nil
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
        if let room = event as? OutputRoom {
            connection?.writabilityChanged(room.isThere)
        } else if let hangUp = event as? PooledChannel.HangUp {
            connection?.peerHungUp(unreachable: hangUp.failure.map { Self.text(of: $0).map { .transport($0) } ?? .peer })
        } else if case .inputClosed? = event as? ChannelEvent, inputEnd == nil {
            inputEnd = channel?.isInputClosed == true ? .endOfStream : .closeNotify
            connection?.receivedEnd(at: clock.now)
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelInactive(context: ChannelHandlerContext) {
        socketClosed()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        socketClosed(broken: Self.text(of: error))
        closeChannel()
    }

    /// Nil if the client has closed the connection.
    private static func text(of error: any Error) -> String? { NetworkErrorText.isDisconnect(error) ? nil : "\(error)" }

    /// A connection that still has work to do stays open, and calls ``close(afterSending:)`` later.
    private func socketClosed(broken text: String? = nil) {
        guard let connection = connection.take() else { return }
        connection.closedByPeer(broken: text)
        if !connection.isOpen { slot.connectionEnded() }
    }

    private func open() {
        slot.connectionOpened()
        connection = connections.open(remote: remote, listener: listener, principal: principal, output: self, at: clock.now)
        // The event has passed during the PROXY protocol header or the TLS handshake.
        if channel?.hasPeerEnded == true { connection?.peerHungUp(unreachable: nil) }
    }

    // MARK: ConnectionOutput

    /// With TLS this is read after the handshake. A session ticket sent after the client's Finished would make an old connection look new.
    var timeSinceLastSend: Duration { channel?.socket.timeSinceLastSend ?? .zero }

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
        slot.connectionEnded()
        guard let context else { return }
        guard afterSending else { return closeChannel() }
        // An empty write completes after all earlier writes. Close when it does, or after `lingerMax` if the client does not read.
        let sent = context.eventLoop.makePromise(of: Void.self)
        startLingering(context)
        sent.futureResult.assumeIsolated().whenComplete { _ in self.closeChannel() }
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(ByteBuffer())), promise: sent)
    }

    /// A client that has half-closed the connection gets all of its responses, as long as it keeps reading them.
    private func startLingering(_ context: ChannelHandlerContext) {
        let lingerMax = connections.limits.lingerMax
        linger = context.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(lingerMax.nanosecondsSaturating)) {
            guard let context = self.context, self.inputEnd != nil, self.timeSinceLastSend < lingerMax else { return self.closeChannel() }
            self.startLingering(context)
        }
    }

    private func closeChannel() {
        linger.take()?.cancel()
        guard let channel else { return }
        // TLS would wait for a close_notify alert that cannot arrive.
        guard !channel.hasPeerEnded || inputEnd == .closeNotify else { return channel.closeSocket() }
        channel.allowHalfClosure(false)
        context?.close(promise: nil)
    }
}
