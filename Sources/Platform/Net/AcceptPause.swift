public import NIOCore
import NetworkErrors

/// Has a listener rest for a moment when the system gives it no more connections, for want of descriptors or of memory; and, if asked to, after each one that it
/// accepts.
///
/// Somebody still waits at the socket then, and its loop, which has other work, would do nothing but try. NIO's `AcceptBackoffHandler` does not help: it holds
/// back the next read, and the one that failed is still pending (2.101).
public final class AcceptPause: ChannelInboundHandler, RemovableChannelHandler {
    public typealias InboundIn = any Channel

    private static let rest: TimeAmount = .milliseconds(200)
    private static let silence: TimeAmount = .minutes(1)

    private let between: TimeAmount?
    private let tell: (String) -> Void
    private var isResting = false
    private var told: NIODeadline?

    /// - Parameters:
    ///   - between: how long it rests after what it has accepted in one go; nil: not at all.
    ///   - tell: is given a line for the log, now and then.
    public init(between: TimeAmount? = nil, _ tell: @escaping (String) -> Void) { (self.between, self.tell) = (between, tell) }

    public func channelReadComplete(context: ChannelHandlerContext) {
        if let between, !isResting { rest(for: between, context) }
        context.fireChannelReadComplete()
    }

    public func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is IOError else { return context.fireErrorCaught(error) }
        guard !isResting else { return }
        if told.map({ $0 + Self.silence < .now() }) ?? true {
            told = .now()
            tell("cannot accept connections: \(NetworkErrorText.cause(error))")
        }
        rest(for: Self.rest, context)
    }

    private func rest(for time: TimeAmount, _ context: ChannelHandlerContext) {
        isResting = true
        accepts(false, context.channel)
        let channel = context.channel
        context.eventLoop.assumeIsolated().scheduleTask(in: time) {
            self.isResting = false
            self.accepts(true, channel)
        }
    }

    private func accepts(_ value: Bool, _ channel: any Channel) {
        // A listener that has been closed accepts nothing anyway.
        do { try channel.syncOptions?.setOption(.autoRead, value: value) } catch {}
    }
}
