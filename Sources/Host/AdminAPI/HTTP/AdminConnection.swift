import Environment
import Foundation
import NIOCore
import NIOHTTP1

/// Serves an admin connection: one request at a time, in order, with reading paused meanwhile. Confined to its loop.
final class AdminConnection: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = Never
    typealias OutboundOut = HTTPServerResponsePart

    private enum Arrival {
        case request(AdminRequest, HTTPRequestHead)
        /// Invalid HTTP, or a head that exceeds the limits. Nothing can be read after it.
        case nonsense
    }

    /// How long the client has to read the last response and close.
    private static let farewellMax: Duration = .seconds(2)
    /// A body up to this size shares a buffer with its head, and so one write and one TLS record.
    private static let copiedBytesMax = 8 << 10

    private let router: any HTTPRouter
    /// The place of NIO's encoder in the pipeline. What is written there is not encoded again.
    private let output: ChannelHandlerContext
    private var heads = ResponseHeads()
    private let certificate: AdminRequest.Certificate
    private let address: String
    private let isLocal: Bool
    /// The request that is being read.
    private var partial: (request: AdminRequest, head: HTTPRequestHead)?
    /// Pipelined requests that have not been handled yet.
    private var waiting = CircularBuffer<Arrival>()
    private var isResponding = false
    /// Whether a read was deferred while a request was being handled.
    private var isReadHeldBack = false
    /// Whether the last response is in progress or has been sent.
    private var isEnding = false
    private var deadline = NIODeadline.distantFuture
    /// Each request postpones the deadline, so the timer is left to fire early.
    private var timer: (due: NIODeadline, task: Scheduled<Void>)?
    /// Produces the next event of an event stream.
    private var nextEvent: Task<Void, Never>?
    /// The pending response to a console request.
    private var consoleResponse: EventLoopPromise<AdminResponse>?
    private var isOfConsole = false

    init(_ router: any HTTPRouter, from client: SocketAddress?, certificate: AdminRequest.Certificate, output: ChannelHandlerContext) {
        self.output = output
        self.router = router
        self.certificate = certificate
        address = client?.ipAddress ?? ""
        isLocal = client?.isLoopback ?? false
    }

    func handlerAdded(context: ChannelHandlerContext) { close(context, in: router.limits.idleMax) }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.task.cancel()
        nextEvent?.cancel()
        // nginx's status for "client closed request". It appears only in the metrics.
        if let promise = consoleResponse { promise.succeed(.text(HTTPResponseStatus(statusCode: 499), "the browser has disconnected")) }
        context.fireChannelInactive()
    }

    // MARK: - Requests

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isEnding else { return }
        switch unwrapInboundIn(data) {
        case .head(let head):
            var request = AdminRequest(head.method, head.uri, isLocal: isLocal)
            request.address = address
            request.certificate = certificate
            request.authorization = head.headers.first(name: "Authorization")
            request.headers = head.headers
            // The console's short timeout is for idle connections. It must not cut off a slow request body.
            if isOfConsole, !isResponding { close(context, in: router.limits.idleMax) }
            isOfConsole = request.isForConsole
            partial = (request, head)
            if head.headers.first(name: "Expect")?.lowercased() == "100-continue", head.version == .http1_1, !isResponding, waiting.isEmpty
            {
                context.writeAndFlush(wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
            }
        case .body(var bytes):
            // Keep one byte past the limit, to detect an oversized body, and discard the rest.
            let bytesMax = isOfConsole ? router.limits.consoleBodyBytesMax : router.limits.bodyBytesMax
            let room = bytesMax + 1 - (partial?.request.body.readableBytes ?? 0)
            if var taken = bytes.readSlice(length: min(room, bytes.readableBytes)) { partial?.request.body.writeBuffer(&taken) }
            hold(partial?.request.body.readableBytes ?? 0, context)
        case .end:
            guard let (request, head) = partial else { violated("a request must start with its head") }
            partial = nil
            waiting.append(.request(request, head))
            respondToNext(context)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard error is HTTPParserError else { return context.close(promise: nil) }
        guard !isEnding else { return }
        waiting.append(.nonsense)
        respondToNext(context)
    }

    func read(context: ChannelHandlerContext) {
        if isResponding || !waiting.isEmpty { isReadHeldBack = true } else { context.read() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ChannelShouldQuiesceEvent else { return context.fireUserInboundEventTriggered(event) }
        if isResponding, nextEvent == nil { isEnding = true } else { context.close(promise: nil) }
    }

    // MARK: - Answers

    private func respondToNext(_ context: ChannelHandlerContext) {
        guard !isResponding, !isEnding, let next = waiting.popFirst() else { return }
        isResponding = true
        router.slots.value.note(.working, of: context.channel)
        deadline = .distantFuture
        switch next {
        case .request(let request, let head):
            if !head.isKeepAlive { isEnding = true }
            let promise = request.isForConsole ? context.eventLoop.makePromise(of: AdminResponse.self) : nil
            consoleResponse = promise
            router.answer(request, promise: promise).assumeIsolated().whenSuccess { self.send($0, to: head, context) }
        case .nonsense:
            isEnding = true
            let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "")
            send(.text(.badRequest, "this is not an HTTP request, or its headers are too long"), to: head, context)
        }
    }

    private func send(_ response: AdminResponse, to request: HTTPRequestHead, _ context: ChannelHandlerContext) {
        consoleResponse = nil
        guard context.channel.isActive else { return }
        router.slots.value.note(.waiting, of: context.channel)
        // Also time out a client that does not read its response.
        close(context, in: router.limits.idleMax)
        hold(response.body.readableBytes, context)
        if let events = response.events {
            let head = HTTPResponseHead(version: request.version, status: response.status, headers: response.headers)
            return stream(events, head, to: request, context)
        }
        let bodyBytes = request.method == .HEAD ? 0 : response.body.readableBytes
        let isCopied = bodyBytes <= Self.copiedBytesMax
        var bytes = heads.encode(response, version: request.version, isLast: isEnding, room: isCopied ? bodyBytes : 0, at: time(nil))
        if !isCopied {
            output.write(NIOAny(bytes), promise: nil)
            bytes = response.body
        } else if bodyBytes > 0 {
            bytes.writeImmutableBuffer(response.body)
        }
        let sent = context.eventLoop.makePromise(of: Void.self)
        // If it fails the connection is closed, or about to be.
        sent.futureResult.assumeIsolated().whenSuccess { self.goOn(context) }
        output.writeAndFlush(NIOAny(bytes), promise: sent)
    }

    private func stream(
        _ events: @escaping ConsoleResponse.Events, _ head: HTTPResponseHead, to request: HTTPRequestHead, _ context: ChannelHandlerContext
    ) {
        guard router.streams.value < router.limits.streamsMax else {
            let cause =
                "\(router.limits.streamsMax) pages of this node's console are already open: close one, or use the console of another node"
            return send(.text(.serviceUnavailable, cause), to: request, context)
        }
        router.streams.value += 1
        router.slots.value.note(.streaming, of: context.channel)
        context.channel.closeFuture.whenComplete { [router] _ in router.streams.value -= 1 }
        isEnding = true
        var head = head
        head.headers.add(name: "Date", value: ResponseHeads.date(time(nil)))
        head.headers.add(name: "Connection", value: "close")
        context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
        sendNext(of: events, context)
    }

    /// Produces an event only after the previous one is written, so that events do not pile up for a slow browser.
    private func sendNext(of events: @escaping ConsoleResponse.Events, _ context: ChannelHandlerContext) {
        guard context.channel.isActive else { return }
        close(context, in: router.limits.idleMax)
        let made = context.eventLoop.makePromise(of: ByteBuffer?.self)
        nextEvent = made.completeWithTask { await events() }
        made.futureResult.assumeIsolated().whenSuccess { event in
            guard context.channel.isActive else { return }
            let part: HTTPServerResponsePart = event.map { .body(.byteBuffer($0)) } ?? .end(nil)
            context.writeAndFlush(self.wrapOutboundOut(part)).assumeIsolated().whenSuccess {
                if event == nil { self.goOn(context) } else { self.sendNext(of: events, context) }
            }
        }
    }

    private func goOn(_ context: ChannelHandlerContext) {
        isResponding = false
        hold(partial?.request.body.readableBytes ?? 0, context)
        if isEnding {
            // Half-close and let the client close first. Closing with unread input could make the client lose the response.
            context.close(mode: .output, promise: nil)
            close(context, in: Self.farewellMax)
            waiting.removeAll()
        } else {
            close(context, in: isOfConsole ? router.limits.consoleIdleMax : router.limits.idleMax)
        }
        // Thousands of requests may be pipelined, so schedule the next one instead of recursing.
        guard waiting.isEmpty else { return context.eventLoop.assumeIsolated().execute { self.respondToNext(context) } }
        guard isReadHeldBack else { return }
        isReadHeldBack = false
        context.read()
    }

    private func hold(_ bytes: Int, _ context: ChannelHandlerContext) {
        for channel in router.slots.value.hold(bytes, for: context.channel, within: router.limits.heldBytesMax) {
            channel.pipeline.fireUserInboundEventTriggered(AdminEviction.Event())
        }
    }

    private func close(_ context: ChannelHandlerContext, in duration: Duration) {
        deadline = .now() + TimeAmount(duration)
        watchDeadline(context)
    }

    private func watchDeadline(_ context: ChannelHandlerContext) {
        guard deadline < timer?.due ?? .distantFuture else { return }
        timer?.task.cancel()
        let task = context.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) {
            self.timer = nil
            if self.deadline <= .now() { context.close(promise: nil) } else { self.watchDeadline(context) }
        }
        timer = (deadline, task)
    }
}

extension SocketAddress {
    fileprivate var isLoopback: Bool {
        guard let address = ipAddress else { return false }
        return address.hasPrefix("127.") || address == "::1"
    }
}
