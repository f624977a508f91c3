import NIOCore
import NIOEmbedded
import NIOSSL

/// A real TLS handshake between two contexts, in memory and on the calling thread.
enum MemoryHandshake {
    /// More round trips than any handshake needs.
    private static let roundsMax = 8

    /// - Parameter trustsAnyClient: whether the server accepts every issuer. The client must still prove that it has the key.
    /// - Throws: the first error of either side.
    static func run(client: NIOSSLContext, server: NIOSSLContext, trustsAnyClient: Bool = false) throws {
        let serverHandler =
            trustsAnyClient
            ? NIOSSLServerHandler(context: server, customVerificationCallback: { _, verdict in verdict.succeed(.certificateVerified) })
            : NIOSSLServerHandler(context: server)
        let handlers: [NIOSSLHandler] = [serverHandler, try NIOSSLClientHandler(context: client, serverHostname: nil)]
        let loop = EmbeddedEventLoop()
        var completed = 0
        var failure: (any Error)?
        let ends = handlers.map { handler in
            let watch = HandshakeWatch(handler, secured: { _ in completed += 1 }, failed: { error, _ in failure = failure ?? error })
            return EmbeddedChannel(handlers: [handler, watch], loop: loop)
        }
        defer {
            for end in ends { end.close(promise: nil) }
            // Each side waits for the other's close_notify until its timeout.
            loop.advanceTime(by: .minutes(1))
            loop.run()
        }
        // This only activates an embedded channel. No socket is opened.
        let address = try SocketAddress(ipAddress: "127.0.0.1", port: 0)
        for end in ends { end.connect(to: address, promise: nil) }
        for _ in 0..<roundsMax {
            for (sender, receiver) in zip(ends.reversed(), ends) {
                while failure == nil, let bytes = try sender.readOutbound(as: ByteBuffer.self) {
                    receiver.pipeline.fireChannelRead(bytes)
                    receiver.pipeline.fireChannelReadComplete()
                    loop.run()
                }
            }
            if let failure { throw failure }
            if completed == ends.count { return }
        }
        throw TLSProblem("the handshake does not finish")
    }
}
