import Environment
import Logging
import NIOCore

/// Accepts every admin connection, so that probes always get through. At the limit it closes another one (``AdminSlots/evict()``). Confined
/// to the listener's loop, on which the connections live, too.
final class AdminListener: ChannelInboundHandler {
    typealias InboundIn = any Channel
    typealias InboundOut = any Channel

    private let name: String
    private let connectionsMax: Int
    private let slots: NIOLoopBoundBox<AdminSlots>
    private let logger: Logger
    private let logged = LogLimiter<String>(per: .seconds(600), keysMax: 256)

    init(_ name: String, connectionsMax: Int, slots: NIOLoopBoundBox<AdminSlots>, logger: Logger) {
        self.name = name
        self.connectionsMax = connectionsMax
        self.slots = slots
        self.logger = logger
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let connection = unwrapInboundIn(data)
        if slots.value.count >= connectionsMax, let evicted = slots.value.evict() {
            evicted.channel.pipeline.fireUserInboundEventTriggered(AdminEviction.Event())
            if logged.admit(evicted.address, at: .origin + .nanoseconds(NIODeadline.now().uptimeNanoseconds)) != nil {
                logger.warning("\(name): closed a connection from \(evicted.address) to stay within \(connectionsMax) connections")
            }
        }
        slots.value.add(connection)
        connection.closeFuture.whenComplete { [slots] _ in slots.value.remove(connection) }
        context.fireChannelRead(data)
    }

    /// Closes all connections, after any response in progress.
    /// - Returns: a future that completes when all are closed.
    func closeConnections(on loop: any EventLoop) -> EventLoopFuture<Void> {
        let connections = slots.value.channels
        for connection in connections { connection.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent()) }
        return .andAllComplete(connections.map(\.closeFuture), on: loop)
    }
}
