import Environment
import HTTPFetch
import NIOCore
import NIOHPACK
import NIOHTTP2

/// One gRPC call to a broker: an HTTP/2 stream with messages in both directions. Confined to the connection's event loop.
final class Call: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame.FramePayload
    typealias OutboundOut = HTTP2Frame.FramePayload

    enum Event {
        case message(ByteBuffer)
        /// All messages received so far have been delivered.
        case pause
        /// The last event. Nil means success.
        case ended(CallFailure?)
    }

    private enum State {
        /// The bytes to send once the stream is open, and whether they complete the request.
        case opening(ByteBuffer, isAll: Bool)
        case open(ChannelHandlerContext)
        case ended
    }

    private let path: String
    private let scheme: String
    private let authority: String
    private var state = State.opening(ByteBuffer(), isAll: false)
    private var reader = MessageReader()
    private var notify: ((Event) -> Void)?
    private var release: (() -> Void)?

    /// - Parameters:
    ///   - method: a method of the service `SeaweedMessaging`, or the whole path of another service's method.
    ///   - release: called once, when the call ends.
    init(_ method: String, scheme: String, authority: String, notify: @escaping (Event) -> Void, release: @escaping () -> Void) {
        path = method.hasPrefix("/") ? method : "/messaging_pb.SeaweedMessaging/\(method)"
        self.scheme = scheme
        self.authority = authority
        self.notify = notify
        self.release = release
    }

    /// - Parameter messages: each with its gRPC prefix.
    func send(_ messages: ByteBuffer) {
        switch state {
        case .opening(var waiting, let isAll):
            state = .ended  // avoids a copy-on-write of the buffer
            waiting.writeImmutableBuffer(messages)
            state = .opening(waiting, isAll: isAll)
        case .open(let context): context.writeAndFlush(wrapOutboundOut(.data(.init(data: .byteBuffer(messages)))), promise: nil)
        case .ended: break
        }
    }

    /// Nothing more will be sent.
    func finish() {
        switch state {
        case .opening(let waiting, _): state = .opening(waiting, isAll: true)
        case .open(let context): writeEnd(context)
        case .ended: break
        }
    }

    /// Aborts the call.
    func fail(_ failure: CallFailure) { end(failure) }

    private func end(_ failure: CallFailure?) {
        // Clear the callbacks first: closing the stream raises an error that must not be reported.
        let former = state
        let notify = self.notify
        let release = self.release
        state = .ended
        self.notify = nil
        self.release = nil
        if case .open(let context) = former { context.close(promise: nil) }
        release?()
        notify?(.ended(failure))
    }

    private func writeEnd(_ context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(.data(.init(data: .byteBuffer(ByteBuffer()), endStream: true))), promise: nil)
    }

    // MARK: - ChannelInboundHandler

    func channelActive(context: ChannelHandlerContext) {
        guard case .opening(let waiting, let isAll) = state else {
            context.close(promise: nil)
            return
        }
        state = .open(context)
        let headers: HPACKHeaders = [
            ":method": "POST", ":scheme": scheme, ":path": path, ":authority": authority, "content-type": "application/grpc",
            "te": "trailers", "user-agent": HTTPClientPool.userAgent,
        ]
        context.write(wrapOutboundOut(.headers(.init(headers: headers))), promise: nil)
        if waiting.readableBytes > 0 { context.write(wrapOutboundOut(.data(.init(data: .byteBuffer(waiting)))), promise: nil) }
        if isAll { writeEnd(context) } else { context.flush() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .headers(let part):
            // Skip the initial headers, unless they also end the response.
            if !part.endStream, part.headers.first(name: ":status") == "200" { return }
            end(CallFailure(ending: part.headers) ?? (reader.isInside ? CallFailure("the response ended in the middle of a message") : nil))
        case .data(let part):
            guard case .byteBuffer(let bytes) = part.data else { return }
            reader.append(bytes)
            do throws(CallFailure) {
                while let message = try reader.next() { notify?(.message(message)) }
            } catch { end(error) }
            if part.endStream { end(CallFailure("it ended the call without a status")) }
        default: break
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) { notify?(.pause) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(CallFailure((error as? NIOHTTP2Errors.StreamClosed).map { "it aborted the call (\($0.errorCode))" } ?? "\(error)"))
    }

    func channelInactive(context: ChannelHandlerContext) { end(CallFailure("the connection was lost")) }
}
