import NIOCore
import NIOSSL

/// The first handler of an accepted connection until its handshake is done. Incoming bytes wait here for the loop's ``HandshakeQueue``. The
/// TLS handler is created when the first bytes are processed, so a silent connection costs almost nothing. Confined to its loop.
final class HandshakeGate: ChannelDuplexHandler, RemovableChannelHandler, HandshakeStep {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let queue: HandshakeQueue
    private let patience: TimeAmount
    /// Adds the handlers that follow this one.
    private let begin: (HandshakeGate) throws -> Void
    private let failed: (HandshakeFailure) -> Void
    private var context: ChannelHandlerContext?
    private var timer: Scheduled<Void>?
    private var held: [ByteBuffer] = []
    private var isReadDue = false
    /// Whether the peer has half-closed the connection after the held bytes.
    private var isEndHeld = false
    private var hasBegun = false
    private var isDone = false
    /// Whether the gate has reported a failure. Later errors of the TLS handler are its consequences.
    private(set) var hasFailed = false
    /// An unencrypted alert from the peer, such as OpenSSL sends when it rejects a certificate. The TLS handler expects an encrypted alert,
    /// and cannot read this one.
    private(set) var alert: UInt8?
    /// Whether the peer disconnected while its bytes were still queued. It may have completed its side of the handshake.
    private(set) var hasLeftEarly = false

    init(
        queue: HandshakeQueue, patience: TimeAmount, begin: @escaping (HandshakeGate) throws -> Void,
        failed: @escaping (HandshakeFailure) -> Void
    ) {
        self.queue = queue
        self.patience = patience
        self.begin = begin
        self.failed = failed
    }

    /// Marks the handshake as done, after which the gate removes itself.
    func open() {
        isDone = true
        timer?.cancel()
    }

    // MARK: HandshakeStep

    var isWanted: Bool { context != nil && !held.isEmpty }

    func run() {
        guard let context else { return }
        let bytes = held
        held = []
        if !hasBegun {
            hasBegun = true
            if let failure = HandshakeFailure(firstBytes: bytes[0]) { return fail(failure) }
            do { try begin(self) } catch { return fail(HandshakeFailure("\(error)")) }
        }
        for part in bytes { context.fireChannelRead(wrapInboundOut(part)) }
        // Processing the bytes may have closed the connection.
        guard self.context != nil else { return }
        context.fireChannelReadComplete()
        if isReadDue {
            isReadDue = false
            context.read()
        }
        if isEndHeld { passOnEnd(context) }
        if isDone, self.context != nil { context.pipeline.syncOperations.removeHandler(context: context, promise: nil) }
    }

    private func passOnEnd(_ context: ChannelHandlerContext) {
        if isDone { context.fireUserInboundEventTriggered(ChannelEvent.inputClosed) } else { context.close(promise: nil) }
    }

    private func fail(_ failure: HandshakeFailure) {
        hasFailed = true
        failed(failure)
        held = []
        context?.close(promise: nil)
    }

    // MARK: The channel

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: patience) {
            self.fail(self.hasBegun ? .timedOut : .silent)
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        timer?.cancel()
        self.context = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        alert = Self.alert(at: bytes) ?? alert
        held.append(bytes)
        if held.count == 1 { queue.enter(self) }
    }

    /// The description of an alert that is the last record of these bytes (RFC 8446, section 6).
    private static func alert(at bytes: ByteBuffer) -> UInt8? {
        guard bytes.readableBytes >= 7, let record = bytes.getBytes(at: bytes.writerIndex - 7, length: 7), record[0...1] == [0x15, 0x03],
            record[3...4] == [0, 2]
        else {
            return nil
        }
        return record[6]
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if held.isEmpty { context.fireChannelReadComplete() }
    }

    /// Pauses reading while bytes are queued.
    func read(context: ChannelHandlerContext) {
        if held.isEmpty { context.read() } else { isReadDue = true }
    }

    /// Only a channel that allows half-closure reports the end of its input. The held bytes may finish the handshake, and contain requests.
    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .inputClosed? = event as? ChannelEvent else { return context.fireUserInboundEventTriggered(event) }
        if hasBegun, !held.isEmpty { isEndHeld = true } else { passOnEnd(context) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The socket broke.
        hasLeftEarly = !held.isEmpty
        context.fireErrorCaught(error)
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        hasLeftEarly = hasLeftEarly || !held.isEmpty
        held = []
        context.fireChannelInactive()
    }
}
