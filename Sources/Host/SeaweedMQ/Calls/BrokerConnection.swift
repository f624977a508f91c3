import NIOCore
import NIOHTTP2
import NIOPosix
import NameResolution
import NetworkErrors
import SwiftProtobuf

/// An HTTP/2 connection that calls to a broker share. Confined to one event loop.
final class BrokerConnection {
    let address: ServerAddress
    private let loop: any EventLoop
    private let patience: PublisherTimeouts
    private let multiplexer: EventLoopFuture<NIOHTTP2Handler.StreamMultiplexer>
    /// Succeeds when the broker is ready for topic lookups.
    let settled: EventLoopFuture<Void>
    private(set) var callCount = 0

    /// The HTTP/2 receive window. It mostly carries acknowledgements, of 30 bytes each.
    private static let windowSize = 4 << 20

    /// - Parameters:
    ///   - wasLost: whether the previous connection failed or was lost. If so, the broker has probably just started.
    ///   - retired: called when the connection must get no new calls, because the broker is lost or the connection is idle.
    init(
        _ address: ServerAddress, on loop: any EventLoop, _ patience: PublisherTimeouts, wasLost: Bool,
        retired: @escaping (_ isLost: Bool) -> Void
    ) {
        (self.address, self.loop, self.patience) = (address, loop, patience)
        let made = loop.makePromise(of: NIOHTTP2Handler.StreamMultiplexer.self)
        multiplexer = made.futureResult
        settled = made.futureResult.flatMap { _ in loop.scheduleTask(in: wasLost ? patience.settling : .zero) {}.futureResult }
        let own = NIOLoopBound(self, eventLoop: loop)
        let retired = NIOLoopBound(retired, eventLoop: loop)
        loop.scheduleTask(in: wasLost ? patience.again : .zero) {
            ClientBootstrap(group: loop).connectTimeout(patience.connecting)
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        _ = try channel.pipeline.syncOperations.configureHTTP2Pipeline(
                            mode: .client, connectionConfiguration: Self.connection, streamConfiguration: Self.stream
                        ) { $0.close() }
                        let watch = ConnectionWatch(isNeeded: { own.value.callCount > 0 }, retire: { retired.value($0) })
                        try channel.pipeline.syncOperations.addHandler(watch)
                    }
                }
                .connect(resolving: address.host, port: address.port, on: loop)
                .flatMapThrowing { try $0.pipeline.syncOperations.handler(type: NIOHTTP2Handler.self).syncMultiplexer() }
                .flatMapErrorThrowing { throw CallFailure("cannot connect: \(NetworkErrorText.cause($0))") }
                .assumeIsolated().whenComplete { result in
                    if case .failure = result { retired.value(true) }
                    made.completeWith(result)
                }
        }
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

    /// Starts a call. Its events are delivered on the connection's event loop.
    func call(_ method: String, notify: @escaping (Call.Event) -> Void) -> Call {
        callCount += 1
        let call = Call(method, authority: address.description, notify: notify) { [self] in callCount -= 1 }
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
        let call = call(method) { event in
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
