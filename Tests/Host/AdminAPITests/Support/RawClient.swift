import NIOCore
import NIOPosix
import Synchronization

/// A client of the admin HTTP that sends and sees bytes, over a real socket.
final class RawClient: Sendable {
    private final class Reader: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer

        let take: @Sendable (String) -> Void

        init(_ take: @escaping @Sendable (String) -> Void) { self.take = take }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) { take(String(buffer: unwrapInboundIn(data))) }

        /// A connection that is reset has ended all the same.
        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
    }

    private let channel: any Channel
    private let text: Mutex<String>

    private init(_ channel: any Channel) {
        self.channel = channel
        text = Mutex("")
    }

    /// - Parameter reads: whether what comes is read at once; else only from ``read()`` on.
    static func connect(_ port: Int, reads: Bool = true) async throws -> RawClient {
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.autoRead, value: false).connect(host: "127.0.0.1", port: port).get()
        let client = RawClient(channel)
        try await channel.eventLoop.submit {
            try channel.pipeline.syncOperations.addHandler(Reader { piece in client.text.withLock { $0 += piece } })
        }.get()
        if reads { try await client.read() }
        return client
    }

    func read() async throws { try await channel.setOption(.autoRead, value: true).get() }

    func send(_ text: String) async throws { try await channel.writeAndFlush(ByteBuffer(string: text)) }

    /// All that has come, once it holds a text so many times.
    func received(_ wanted: String, times: Int = 1) async throws -> String {
        while true {
            let now = text.withLock { $0 }
            if now.ranges(of: wanted).count >= times { return now }
            try await Task.sleep(for: .milliseconds(2))
        }
    }

    /// All that has come until the other side closed.
    func receivedToTheEnd() async throws -> String {
        try await channel.closeFuture.get()
        return text.withLock { $0 }
    }

    var isOpen: Bool { channel.isActive }

    func close() async throws { try await channel.close().get() }
}
