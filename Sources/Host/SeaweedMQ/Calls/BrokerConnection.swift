import Metrics
import NIOCore
import NIOHTTP2
import NIOPosix
import NameResolution
import NetworkErrors
import SwiftProtobuf
import TransportSecurity

/// An HTTP/2 connection that calls to a broker share. Confined to one event loop.
final class BrokerConnection {
    private typealias Multiplexer = NIOHTTP2Handler.StreamMultiplexer

    private enum State {
        case connecting(EventLoopPromise<Multiplexer>)
        case open
        /// It gets no new calls.
        case retired
    }

    let address: ServerAddress
    private let tls: ReloadingDialler?
    private let meters: BrokerMeters
    private let loop: any EventLoop
    private let patience: PublisherTimeouts
    private let wasLost: Bool
    private let retired: (BrokerConnection, _ isLost: Bool) -> Void
    private let multiplexer: EventLoopFuture<Multiplexer>
    private var state: State
    /// Succeeds when the broker is ready for topic lookups.
    let settled: EventLoopFuture<Void>
    private(set) var callCount = 0

    /// The HTTP/2 receive window. It mostly carries acknowledgements, of 30 bytes each.
    private static let windowSize = 4 << 20

    /// - Parameters:
    ///   - wasLost: whether the previous connection failed or was lost. If so, the broker has probably just started.
    ///   - retired: called once, when the connection must get no new calls, because the broker is lost or the connection is idle.
    init(
        _ address: ServerAddress, tls: ReloadingDialler?, _ meters: BrokerMeters, on loop: any EventLoop, _ patience: PublisherTimeouts,
        wasLost: Bool, retired: @escaping (BrokerConnection, _ isLost: Bool) -> Void
    ) {
        self.address = address
        self.loop = loop
        self.patience = patience
        self.tls = tls
        self.meters = meters
        self.wasLost = wasLost
        self.retired = retired
        let made = loop.makePromise(of: Multiplexer.self)
        state = .connecting(made)
        multiplexer = made.futureResult
        settled = made.futureResult.flatMap { _ in loop.scheduleTask(in: wasLost ? patience.settling : .zero) {}.futureResult }
        loop.assumeIsolated().scheduleTask(in: wasLost ? patience.again : .zero) { self.connect() }
    }

    // MARK: - Connecting

    private func connect() {
        let own = NIOLoopBound(self, eventLoop: loop)
        ClientBootstrap(group: loop).connectTimeout(patience.connecting)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try own.value.addHandlers(to: channel) } }
            .connect(resolving: address.host, port: address.port, on: loop)
            .assumeIsolated().whenFailure { self.retire(because: "cannot connect: \(NetworkErrorText.cause($0))") }
    }

    private func addHandlers(to channel: any Channel) throws {
        try tls?.latest.get().secure(channel, host: address.host, secured: { _ in }, failed: { self.retire(because: Self.explain($0)) })
        let multiplexer = try channel.pipeline.syncOperations.configureHTTP2Pipeline(
            mode: .client, connectionConfiguration: Self.connection, streamConfiguration: Self.stream
        ) { $0.close() }
        let watch = ConnectionWatch(
            greetingTimeout: patience.answer, isNeeded: { self.callCount > 0 }, notify: { self.handle($0, multiplexer) })
        try channel.pipeline.syncOperations.addHandler(watch)
    }

    private func handle(_ event: ConnectionWatch.Event, _ multiplexer: Multiplexer) {
        switch event {
        case .greeted:
            guard case .connecting(let made) = state else { return }
            state = .open
            meters.connections.increment()
            if wasLost { meters.reconnections.increment() }
            made.succeed(multiplexer)
        case .idle: retire(because: "the connection was idle", isLost: false)
        case .unresponsive: retire(because: "no response within \(patience.answer.text)")
        case .lost(let error):
            let refusal = error.flatMap { TLSRefusal($0) }.map(Self.explain)
            retire(because: refusal ?? (tls == nil ? SecurityMismatch.brokerWantsTLS : SecurityMismatch.closedAfterHandshake))
        }
    }

    private static func explain(_ refusal: TLSRefusal) -> String {
        SecurityMismatch.explain(refusal, scheme: "SSL://", in: "seaweedmq.broker")
    }

    /// - Parameter reason: the error for waiting calls, if the connection has not opened. Calls that have begun report their own errors.
    private func retire(because reason: String, isLost: Bool = true) {
        if case .retired = state { return }
        let former = state
        state = .retired
        if isLost { meters.errors.increment() }
        retired(self, isLost)
        if case .connecting(let made) = former { made.fail(CallFailure(reason)) } else { meters.connections.decrement() }
    }

    private static var connection: NIOHTTP2Handler.ConnectionConfiguration {
        var configuration = NIOHTTP2Handler.ConnectionConfiguration()
        configuration.initialSettings = [
            HTTP2Setting(parameter: .enablePush, value: 0), HTTP2Setting(parameter: .initialWindowSize, value: windowSize),
            HTTP2Setting(parameter: .maxHeaderListSize, value: 16 << 10),
        ]
        configuration.targetWindowSize = windowSize
        // Go's gRPC sends a ping with each round of data, to estimate the bandwidth.
        configuration.controlFrameRateLimit.maximumCount = 100_000
        return configuration
    }

    private static var stream: NIOHTTP2Handler.StreamConfiguration {
        var configuration = NIOHTTP2Handler.StreamConfiguration()
        configuration.targetWindowSize = windowSize
        return configuration
    }

    // MARK: - Calls

    /// Starts a streaming call. Its events are delivered on the connection's event loop.
    func call(_ method: String, notify: @escaping (Call.Event) -> Void) -> Call {
        meters.streams.increment()
        return start(method) { [meters] event in
            if case .ended(let failure) = event {
                meters.streams.decrement()
                if failure != nil { meters.errors.increment() }
            }
            notify(event)
        }
    }

    private func start(_ method: String, notify: @escaping (Call.Event) -> Void) -> Call {
        callCount += 1
        let scheme = tls == nil ? "http" : "https"
        let call = Call(method, scheme: scheme, authority: address.description, notify: notify) { [self] in callCount -= 1 }
        let bound = NIOLoopBound(call, eventLoop: loop)
        multiplexer.flatMap { multiplexer in
            multiplexer.createStreamChannel { channel in
                channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(bound.value) }
            }
        }.assumeIsolated().whenFailure { call.fail(($0 as? CallFailure) ?? CallFailure("cannot start a call: \($0)")) }
        return call
    }

    /// Adds the broker's address to an error.
    func failure(_ error: any Error) -> CallFailure { CallFailure("the broker at \(address): \(error)") }

    /// Makes a unary call.
    func ask<Answer: Message>(_ method: String, _ request: any Message) -> EventLoopFuture<Answer> {
        let promise = loop.makePromise(of: Answer.self)
        var response: ByteBuffer?
        let call = start(method) { event in
            switch event {
            case .message(let message): response = message
            case .pause: break
            case .ended(let failure?): promise.fail(failure)
            case .ended(nil):
                do { promise.succeed(try Answer(answer: response ?? ByteBuffer())) } catch { promise.fail(error) }
            }
        }
        do {
            call.send(try request.framed())
            call.finish()
        } catch { call.fail(CallFailure("\(error)")) }
        let timer = loop.assumeIsolated().scheduleTask(in: patience.answer) { [patience] in
            call.fail(CallFailure("no response within \(patience.answer.text)"))
        }
        promise.futureResult.whenComplete { _ in timer.cancel() }
        return promise.futureResult
    }
}

extension Message {
    init(answer: ByteBuffer) throws(CallFailure) {
        do { try self.init(serializedBytes: Array(buffer: answer)) } catch { throw CallFailure("its response cannot be decoded") }
    }

    /// The serialized message with its gRPC prefix.
    func framed() throws -> ByteBuffer {
        let bytes: [UInt8] = try serializedBytes()
        var buffer = ByteBuffer()
        buffer.reserveCapacity(5 + bytes.count)
        buffer.writeMessageHead(length: bytes.count)
        buffer.writeBytes(bytes)
        return buffer
    }
}
