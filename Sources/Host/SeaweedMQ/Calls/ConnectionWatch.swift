import NIOCore
import NIOHTTP2

/// Waits for a broker's first frame, detects a broker that is unresponsive or has sent GOAWAY, and closes an idle connection.
final class ConnectionWatch: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    /// After any event but the first, the connection must get no new calls. Events may repeat.
    enum Event {
        /// The broker has sent its settings, so it speaks HTTP/2 and accepts our certificate.
        case greeted
        case idle
        case unresponsive
        case lost((any Error)?)
    }

    /// The ping interval. SeaweedFS closes connections that ping more often than every 20 s.
    private static let interval = TimeAmount.seconds(30)

    private let greetingTimeout: TimeAmount
    private let isNeeded: () -> Bool
    private let notify: (Event) -> Void
    private var isGreeted = false
    private var isAsked = false
    /// Nil until the channel is active. Of the channels to a host's several addresses, only one becomes active.
    private var timer: Scheduled<Void>?

    init(greetingTimeout: TimeAmount, isNeeded: @escaping () -> Bool, notify: @escaping (Event) -> Void) {
        self.greetingTimeout = greetingTimeout
        self.isNeeded = isNeeded
        self.notify = notify
    }

    func channelActive(context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: greetingTimeout) { self.close(context, .unresponsive) }
        context.fireChannelActive()
    }

    private func schedulePing(_ context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [self] in
            guard !isAsked, isNeeded() else { return close(context, isAsked ? .unresponsive : .idle) }
            isAsked = true
            let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(withInteger: 1), ack: false))
            context.writeAndFlush(wrapOutboundOut(ping), promise: nil)
            schedulePing(context)
        }
    }

    private func close(_ context: ChannelHandlerContext, _ reason: Event) {
        notify(reason)
        context.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data).payload {
        case .settings where !isGreeted:
            isGreeted = true
            timer?.cancel()
            schedulePing(context)
            // Not directly: the HTTP/2 handler is in the middle of this frame, and waiting calls would open their streams.
            context.eventLoop.assumeIsolated().execute { self.notify(.greeted) }
        case .ping(_, ack: true): isAsked = false
        case .goAway: notify(.lost(nil))
        default: break
        }
        context.fireChannelRead(data)
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        notify(.lost(nil))
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // A stream error also reaches its stream. Any other error is fatal for the connection.
        guard !(error is NIOHTTP2Errors.StreamError) else { return }
        if timer != nil { notify(.lost(error)) }
        context.close(promise: nil)
    }
}
