import NIOCore
import NIOHTTP2

/// Detects a broker that is unresponsive or has sent GOAWAY, and closes an idle connection.
final class ConnectionWatch: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    /// The ping interval. SeaweedFS closes connections that ping more often than every 20 s.
    private static let interval = TimeAmount.seconds(30)

    private let isNeeded: () -> Bool
    private let retire: (_ isLost: Bool) -> Void
    private var isAsked = false
    private var timer: Scheduled<Void>?

    /// - Parameter retire: called when the connection must get no new calls, because the broker is lost or the connection is idle.
    init(isNeeded: @escaping () -> Bool, retire: @escaping (_ isLost: Bool) -> Void) { (self.isNeeded, self.retire) = (isNeeded, retire) }

    func channelActive(context: ChannelHandlerContext) {
        schedule(context)
        context.fireChannelActive()
    }

    private func schedule(_ context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [self] in
            guard !isAsked, isNeeded() else {
                retire(isAsked)
                context.close(promise: nil)
                return
            }
            isAsked = true
            let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(withInteger: 1), ack: false))
            context.writeAndFlush(wrapOutboundOut(ping), promise: nil)
            schedule(context)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data).payload {
        case .ping(_, ack: true): isAsked = false
        case .goAway: retire(true)
        default: break
        }
        context.fireChannelRead(data)
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        retire(true)
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A stream error also reaches its stream. Any other error is fatal for the connection.
        if !(error is NIOHTTP2Errors.StreamError) { context.close(promise: nil) }
    }
}
