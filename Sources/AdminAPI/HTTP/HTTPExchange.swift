import NIOCore
import NIOHTTP1

/// The asking end of a connection: one question, one answer. Confined to its loop.
final class HTTPExchange: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    /// Of an answer's body: a page of metrics, the largest that is asked for, has less.
    private static let bytesMax = 64 << 20

    private let path: String
    private let host: String
    private let bearerToken: String?
    private let answered: EventLoopPromise<HTTPAnswer>
    private var status = 0
    private var body = ByteBuffer()

    /// - Parameter answered: kept once; what comes after is of no interest.
    init(_ path: String, host: String, bearerToken: String? = nil, _ answered: EventLoopPromise<HTTPAnswer>) {
        self.path = path
        self.host = host
        self.bearerToken = bearerToken
        self.answered = answered
    }

    func channelActive(context: ChannelHandlerContext) {
        var headers = HTTPHeaders([("Host", host), ("Connection", "close")])
        if let bearerToken { headers.add(name: "Authorization", value: "Bearer \(bearerToken)") }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: headers)
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): status = Int(head.status.code)
        case .body(var bytes):
            guard body.readableBytes + bytes.readableBytes <= Self.bytesMax else {
                return answered.fail(HTTPAnswer.Missing("the response is larger than \(Self.bytesMax) bytes"))
            }
            body.writeBuffer(&bytes)
        case .end:
            var text = String(buffer: body)
            if text.hasSuffix("\n") { text.removeLast() }
            answered.succeed(HTTPAnswer(status: status, text: text))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { answered.fail(error) }

    func channelInactive(context: ChannelHandlerContext) {
        answered.fail(HTTPAnswer.Missing("the server closed the connection without a response"))
    }
}
