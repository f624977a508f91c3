import AsyncHTTPClient
import Dispatch
import Environment
import Glibc
import NIOCore
import NIOHTTP1
import Synchronization

/// One HTTP request that is cancelled when it makes no progress.
///
/// The HTTP client's own timeouts cannot do this. Its write timeout pauses while the socket is full, and its read timeout begins when the
/// body is queued, not when it is sent.
final class WatchedTransfer: HTTPClientResponseDelegate {
    typealias Response = HTTPClient.Response

    struct Stalled: Error, CustomStringConvertible {
        let description: String
    }

    /// An upload makes progress whenever the socket has accepted a piece of this size. Larger pieces would save up to a tenth of the
    /// upload's CPU, but each must pass within the timeout, also on a link that starts fast and then slows down.
    private static let pieceBytes = 64 << 10

    private let request: HTTPClient.Request
    private let response: ResponseAccumulator
    private let lastProgress = Mutex(DispatchTime.now())

    init(_ request: HTTPClient.Request) {
        self.request = request
        response = ResponseAccumulator(request: request)
    }

    /// Blocks until the response has arrived.
    func run(on client: HTTPClient, stallMax: Duration) throws -> Response {
        let task = client.execute(request: request, delegate: self)
        let ended = DispatchSemaphore(value: 0)
        task.futureResult.whenComplete { _ in ended.signal() }
        var deadline: DispatchTime { lastProgress.withLock { $0 } + .milliseconds(Int(stallMax.milliseconds)) }
        while ended.wait(timeout: deadline) == .timedOut {
            guard DispatchTime.now() >= deadline else { continue }
            task.cancel()
            throw Stalled(description: "timeout: nothing was sent or received for \(stallMax.components.seconds) s")
        }
        return try task.wait()
    }

    // MARK: - Sending in pieces

    static func body(_ content: ByteBuffer) -> HTTPClient.Body {
        .stream(contentLength: Int64(content.readableBytes)) { write(content, to: $0) }
    }

    private static func write(_ content: ByteBuffer, to writer: HTTPClient.Body.StreamWriter) -> EventLoopFuture<Void> {
        var rest = content
        guard rest.readableBytes > pieceBytes, let piece = rest.readSlice(length: pieceBytes) else {
            return writer.write(.byteBuffer(content))
        }
        // A write may complete at once, so the next one is a new task. Otherwise the stack would grow with the object.
        return writer.write(.byteBuffer(piece)).flatMapWithEventLoop { [rest] _, loop in loop.flatSubmit { write(rest, to: writer) } }
    }

    /// Keeps the kernel from queueing megabytes, which a slow link would then send without any sign of progress. Bytes in flight do not
    /// count, so a fast link is not slowed. A kernel without the option only makes progress coarser.
    static func limitUnsentBytes(of channel: any Channel) -> EventLoopFuture<Void> {
        channel.setOption(.tcpOption(.init(rawValue: TCP_NOTSENT_LOWAT)), value: 2 * pieceBytes).recover { _ in }
    }

    // MARK: - HTTPClientResponseDelegate

    private func noteProgress() { lastProgress.withLock { $0 = .now() } }

    func didSendRequestPart(task: HTTPClient.Task<Response>, _ part: IOData) { noteProgress() }

    func didReceiveHead(task: HTTPClient.Task<Response>, _ head: HTTPResponseHead) -> EventLoopFuture<Void> {
        noteProgress()
        return response.didReceiveHead(task: task, head)
    }

    func didReceiveBodyPart(task: HTTPClient.Task<Response>, _ buffer: ByteBuffer) -> EventLoopFuture<Void> {
        noteProgress()
        return response.didReceiveBodyPart(task: task, buffer)
    }

    func didReceiveError(task: HTTPClient.Task<Response>, _ error: any Error) { response.didReceiveError(task: task, error) }

    func didFinishRequest(task: HTTPClient.Task<Response>) throws -> Response { try response.didFinishRequest(task: task) }
}
