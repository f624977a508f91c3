package import NIOCore
import NetworkErrors

/// Pauses a listener briefly when `accept` fails for lack of descriptors or memory, and optionally after each successful accept.
///
/// After such a failure the socket stays readable, so the event loop would spin on it and starve its other work. NIO's
/// `AcceptBackoffHandler` does not help: it delays the next read, but the failed read is still pending (NIO 2.101).
package final class AcceptPause: ChannelInboundHandler, RemovableChannelHandler {
    package typealias InboundIn = any Channel

    private static let rest: TimeAmount = .milliseconds(200)
    private static let silence: TimeAmount = .minutes(1)

    private let between: TimeAmount?
    private let report: (String) -> Void
    private var isBackingOff = false
    private var reported: NIODeadline?

    /// - Parameters:
    ///   - between: the pause after each round of accepted connections; nil for none.
    ///   - report: receives a log line about a failure, at most once a minute.
    package init(between: TimeAmount? = nil, _ report: @escaping (String) -> Void) {
        self.between = between
        self.report = report
    }

    package func channelReadComplete(context: ChannelHandlerContext) {
        if let between, !isBackingOff { rest(for: between, context) }
        context.fireChannelReadComplete()
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is IOError else { return context.fireErrorCaught(error) }
        guard !isBackingOff else { return }
        if reported.map({ $0 + Self.silence < .now() }) ?? true {
            reported = .now()
            report("cannot accept connections: \(NetworkErrorText.cause(error))")
        }
        rest(for: Self.rest, context)
    }

    private func rest(for time: TimeAmount, _ context: ChannelHandlerContext) {
        isBackingOff = true
        accepts(false, context.channel)
        let channel = context.channel
        context.eventLoop.assumeIsolated().scheduleTask(in: time) {
            self.isBackingOff = false
            self.accepts(true, channel)
        }
    }

    private func accepts(_ value: Bool, _ channel: any Channel) {
        // A listener that has been closed accepts nothing anyway.
        do { try channel.syncOptions?.setOption(.autoRead, value: value) } catch {}
    }
}
