import Environment
import NIOCore

/// The only handler of a connection until its ``ProxyHeader`` has arrived. It then passes on the remaining bytes, and removes itself.
/// Confined to its loop.
final class ProxyHeaderReader: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let limits: ConnectionLimits
    private let serve: (ProxyHeader.Client?) throws -> Void
    private let failed: (any Error) -> Void
    private var received = ByteBuffer()
    /// Nil once the header was accepted, or the connection has ended.
    private var timer: Scheduled<Void>?

    /// - Parameters:
    ///   - serve: adds the handlers that serve the client, or rejects it by throwing.
    ///   - failed: receives the reason before the connection is closed. A peer that sends nothing, such as a port check, is not reported.
    init(limits: ConnectionLimits, serve: @escaping (ProxyHeader.Client?) throws -> Void, failed: @escaping (any Error) -> Void) {
        self.limits = limits
        self.serve = serve
        self.failed = failed
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(limits.proxyHeaderMax.nanosecondsSaturating)) {
            self.timer = nil
            if self.received.readableBytes > 0 {
                self.failed(ProxyHeader.Problem("its PROXY protocol header stayed incomplete for limits.connections.proxy-header-max-ms"))
            }
            channel.close(promise: nil)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) { stopWaiting() }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard timer != nil else { return }
        received.writeImmutableBuffer(unwrapInboundIn(data))
        do {
            guard let header = try ProxyHeader.read(received, bytesMax: limits.proxyHeaderBytesMax) else { return }
            stopWaiting()
            try serve(header.client)
            received.moveReaderIndex(forwardBy: header.length)
        } catch {
            stopWaiting()
            failed(error)
            return context.close(promise: nil)
        }
        if received.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(received)) }
        context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    }

    /// The peer has closed its side before the header was complete.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case .inputClosed? = event as? ChannelEvent { context.close(promise: nil) } else { context.fireUserInboundEventTriggered(event) }
    }

    /// The socket broke. Health checks often end with a reset.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func stopWaiting() {
        timer?.cancel()
        timer = nil
    }
}
