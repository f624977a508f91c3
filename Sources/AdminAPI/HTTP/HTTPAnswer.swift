import Environment
public import NIOCore
import NIOHTTP1
import NIOPosix
import NetworkErrors

/// What a server says to one question by HTTP: a node's own, or that of a provider of logins.
public struct HTTPAnswer: Hashable, Sendable {
    public var status: Int
    /// Without the end of the last line.
    public var text: String

    public var isGood: Bool { status == 200 }

    /// Why there is no answer.
    public struct Missing: Error, Hashable, CustomStringConvertible {
        public let description: String

        public init(_ description: String) { self.description = description }
    }

    /// Puts TLS on a channel that connects; `failed` is to be called if none comes about.
    public typealias Secure = @Sendable (any Channel, _ failed: @escaping (any Error) -> Void) throws -> Void

    /// - Parameters:
    ///   - secure: nil: HTTP without TLS.
    ///   - bearerToken: sent in the Authorization header. Redirects are not followed, so no other host receives it.
    ///   - patience: for everything, from the connection to the last byte.
    public static func get(
        _ path: String, host: String, port: Int, secure: Secure? = nil, bearerToken: String? = nil, patience: Duration
    ) async throws(Missing) -> HTTPAnswer {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answered = loop.makePromise(of: HTTPAnswer.self)
        // Usual ports are left out, as browsers do: some servers know their name only so.
        let plain = host.contains(":") ? "[\(host)]" : host
        let named = port == 80 || port == 443 ? plain : "\(plain):\(port)"
        let timer = loop.scheduleTask(in: .nanoseconds(patience.nanosecondsSaturating)) {
            answered.fail(Missing("no response within \(patience)"))
        }
        let connected = ClientBootstrap(group: loop)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try secure?(channel) { answered.fail($0) }
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    try channel.pipeline.syncOperations.addHandler(HTTPExchange(path, host: named, bearerToken: bearerToken, answered))
                }
            }
            .connect(host: host, port: port)
        connected.whenFailure { answered.fail($0) }
        defer {
            timer.cancel()
            connected.whenSuccess { $0.close(promise: nil) }
        }
        do {
            return try await answered.futureResult.get()
        } catch {
            let cause = (error as? Missing)?.description ?? NetworkErrorText.cause(error)
            throw Missing(cause)
        }
    }
}
