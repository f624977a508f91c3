import NIOCore
import NIOSSL
import NIOTLS

/// Follows a TLS handler in the pipeline. Reports the handshake's result, and hides routine TLS shutdown errors from later handlers.
/// Confined to its loop.
final class HandshakeWatch: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let handler: NIOSSLHandler
    /// May refuse the peer by throwing.
    private let secured: (CertificateDetails?) throws -> Void
    private let failed: (any Error, CertificateDetails?) -> Void
    /// Whether later handlers learn that the peer closed without close_notify. HTTP needs that for a body that has no length.
    var reportsUncleanShutdown = false
    private var isDone = false
    private var hasFailed = false

    init(
        _ handler: NIOSSLHandler, secured: @escaping (CertificateDetails?) throws -> Void,
        failed: @escaping (any Error, CertificateDetails?) -> Void
    ) {
        self.handler = handler
        self.secured = secured
        self.failed = failed
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if !isDone, !hasFailed, case .handshakeCompleted? = event as? TLSUserEvent {
            do {
                let details = peer
                // Such a client would otherwise count as one without a certificate.
                guard details != nil || handler.peerCertificate == nil else {
                    throw TLSProblem("its certificate cannot be decoded: issue it again, with names of the type UTF8String")
                }
                try secured(details)
                isDone = true
            } catch {
                fail(error)
                // No handler will serve this connection, so it must end as soon as the peer closes its side.
                _ = context.channel.setOption(.allowRemoteHalfClosure, value: false)
                context.close(promise: nil)
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if !isDone { return fail(error) }
        switch error {
        case NIOSSLError.uncleanShutdown where reportsUncleanShutdown: context.fireErrorCaught(error)
        // Most clients just close the socket.
        case NIOSSLError.uncleanShutdown, NIOSSLError.shutdownFailed: break
        default: context.fireErrorCaught(error)
        }
    }

    /// Reports only the first error. Later ones are its consequences.
    private func fail(_ error: any Error) {
        guard !hasFailed else { return }
        hasFailed = true
        failed(error, peer)
    }

    /// The peer's certificate, verified or not.
    private var peer: CertificateDetails? { handler.peerCertificate.flatMap(CertificateDetails.init) }
}
