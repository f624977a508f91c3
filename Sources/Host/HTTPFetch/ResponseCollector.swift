import AsyncHTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization

/// Collects one response. Unlike the HTTP client's own accumulator, it keeps what it has received when the request fails.
final class ResponseCollector: HTTPClientResponseDelegate, Sendable {
    private let bytesMax: Int
    private let received = Mutex<HTTPCall.Response?>(nil)

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func didReceiveHead(task: HTTPClient.Task<HTTPCall.Response>, _ head: HTTPResponseHead) -> EventLoopFuture<Void> {
        let location = head.headers.first(name: "Location")
        received.withLock { $0 = HTTPCall.Response(status: Int(head.status.code), body: ByteBuffer(), location: location) }
        return admit(bytes: head.headers.first(name: "Content-Length").flatMap { Int($0) } ?? 0, on: task.eventLoop)
    }

    func didReceiveBodyPart(task: HTTPClient.Task<HTTPCall.Response>, _ part: ByteBuffer) -> EventLoopFuture<Void> {
        let bytes: Int = received.withLock { response in
            response?.body.writeImmutableBuffer(part)
            return response?.body.readableBytes ?? 0
        }
        return admit(bytes: bytes, on: task.eventLoop)
    }

    func didFinishRequest(task: HTTPClient.Task<HTTPCall.Response>) throws -> HTTPCall.Response {
        guard let response = received.withLock({ $0 }) else { throw HTTPCall.Failure.closed }
        return response
    }

    /// The HTTP client reports an unclean TLS shutdown only for a body that has no length, and so ends with the connection. Many small
    /// servers close without `close_notify`, so such a body counts as complete.
    /// - Throws: `error`, if it is any other.
    func response(endedBy error: any Error) throws -> HTTPCall.Response {
        guard case NIOSSLError.uncleanShutdown = error, let response = received.withLock({ $0 }), response.body.readableBytes <= bytesMax
        else { throw error }
        return response
    }

    private func admit(bytes: Int, on loop: any EventLoop) -> EventLoopFuture<Void> {
        bytes <= bytesMax ? loop.makeSucceededVoidFuture() : loop.makeFailedFuture(HTTPCall.Failure.tooLarge(bytesMax: bytesMax))
    }
}
