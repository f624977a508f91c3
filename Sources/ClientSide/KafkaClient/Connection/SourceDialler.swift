package import Environment
import KafkaProtocol
import NIOCore
import NIOPosix
import Synchronization

/// Connects a node to the sources of its mirrors. DNS, TLS and SASL run on NIO's shared threads, so they never delay a core.
package final class SourceDialler: SourceConnector {
    /// More than a cluster has links. The cache is emptied when it is reached.
    private static let cachedMax = 128

    private let makeOptions: @Sendable (SourceSecurity) throws -> ClientOptions
    /// A link's connections share one TLS context, one salted password and one token.
    private let cache = Mutex<[SourceSecurity: ClientOptions]>([:])

    package init(options: @escaping @Sendable (SourceSecurity) throws -> ClientOptions) { makeOptions = options }

    package func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection {
        SourcePipe(to: BrokerAddress(host: address.host, port: address.port), closed: closed) { [self] in
            var options = try options(for: security)
            options.answerBytesMax = responseBytesMax
            return options
        }
    }

    private func options(for security: SourceSecurity) throws -> ClientOptions {
        try cache.withLock { cache in
            if let options = cache[security] { return options }
            if cache.count >= Self.cachedMax { cache.removeAll() }
            let options = try makeOptions(security)
            cache[security] = options
            return options
        }
    }
}

/// A ``RequestPipe`` that accepts requests from another thread, even before it is connected.
private final class SourcePipe: SourceConnection {
    /// Its callbacks run in the order in which they were added, which keeps the requests in order.
    private let connected: EventLoopFuture<NIOLoopBound<RequestPipe>>
    /// Set at once, so that a request which the caller has abandoned is not sent when the connection opens late.
    private let isClosed = Atomic(false)
    private let responses = Atomic(0)

    init(
        to address: BrokerAddress, closed: @escaping @Sendable (SourceFailure) -> Void,
        options: @escaping @Sendable () throws -> ClientOptions
    ) {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let options = loop.submit(options)
        connected = options.flatMap { PipeConnector.connect(to: address, on: loop, options: $0) }
        connected.and(options).whenComplete { [self] result in
            switch result {
            case .failure(let error): closed(Self.failure(error))
            case .success(let (pipe, options)):
                let report = { [self] in
                    var error = pipe.value.failure ?? .closed(by: "\(address)", reason: "the connection is closed")
                    // A listener with SASL responds to ApiVersions, and disconnects at any other request.
                    if case .closed = error, options.login == nil, responses.load(ordering: .relaxed) <= 1 {
                        error = .closed(by: "\(address)", reason: "if it requires authentication, give credentials with --command-config")
                    }
                    closed(Self.failure(error))
                }
                if pipe.value.isOpen { pipe.value.closed = report } else { report() }
            }
        }
    }

    func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void) {
        connected.whenSuccess { [self] pipe in
            pipe.value.whenLoggedIn { [self] in
                guard !isClosed.load(ordering: .acquiring) else { return }
                pipe.value.sendFrame(frame) { [self] result in
                    // A failure ends the connection, which reports it once.
                    guard case .success(let bytes) = result else { return }
                    responses.add(1, ordering: .relaxed)
                    response(bytes)
                }
            }
        }
    }

    func close() {
        isClosed.store(true, ordering: .releasing)
        connected.whenSuccess { $0.value.close() }
    }

    private static func failure(_ error: any Error) -> SourceFailure {
        guard let error = error as? KafkaClientError else { return SourceFailure(.denied, "\(error)") }
        return switch error {
        case .refused(.illegalSaslState, let subject, _):
            SourceFailure(.denied, "\(subject): the listener does not use SASL: correct security.protocol")
        case .cannotConnect(_, .tls), .refused: SourceFailure(.denied, "\(error)")
        case .cannotConnect(_, .silent), .timedOut: SourceFailure(.timedOut, "\(error)")
        case .cannotConnect, .closed: SourceFailure(.unreachable, "\(error)")
        case .badAnswer(let address, let api, .invalidLength(let length)) where api != .apiVersions:
            SourceFailure(
                .invalidResponse, "\(address) announced a \(api) response of \(length) bytes, which is more than a mirror accepts")
        case .badAnswer: SourceFailure(.invalidResponse, "\(error)")
        case .unsupported, .unwritable, .invalid: SourceFailure(.unsupported, "\(error)")
        }
    }
}
