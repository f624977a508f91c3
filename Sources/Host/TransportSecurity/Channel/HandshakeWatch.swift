import NIOCore
import NIOSSL
import NIOTLS

/// Follows a TLS handler in the pipeline. Reports the handshake's result, and hides routine TLS shutdown errors from later handlers.
/// Confined to its loop.
final class HandshakeWatch: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let handler: NIOSSLHandler
    private let verifier: ChainVerifier?
    /// May refuse the peer by throwing.
    private let secured: (CertificateDetails?) throws -> Void
    private let failed: (any Error, CertificateDetails?) -> Void
    /// Whether later handlers learn that the peer closed without close_notify. HTTP needs that for a body that has no length.
    var reportsUncleanShutdown = false
    private var isDone = false
    private var hasFailed = false

    init(
        _ handler: NIOSSLHandler, verifier: ChainVerifier? = nil, secured: @escaping (CertificateDetails?) throws -> Void,
        failed: @escaping (any Error, CertificateDetails?) -> Void
    ) {
        self.handler = handler
        self.verifier = verifier
        self.secured = secured
        self.failed = failed
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if !isDone, !hasFailed, case .handshakeCompleted? = event as? TLSUserEvent {
            do {
                try secured(admitPeer(on: context.channel))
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

    /// - Returns: the peer's certificate; nil if it has presented none.
    private func admitPeer(on channel: any Channel) throws -> CertificateDetails? {
        guard let der = try handler.peerCertificate?.toDERBytes() else { return nil }
        let path = verifier?.path(of: der)
        if let revocations = verifier?.revocations {
            guard let path else { throw TLSProblem("too many other peers have connected during its handshake") }
            try revocations.watch(channel, path: path)
        }
        // Such a client would otherwise count as one without a certificate.
        guard let details = path?.first?.details ?? CertificateDetails(der: der) else { throw ChainFault.undecodable }
        return details
    }

    /// Reports only the first error. Later ones are its consequences.
    private func fail(_ error: any Error) {
        guard !hasFailed else { return }
        hasFailed = true
        failed(verifier?.explain(error, of: handler) ?? error, peer)
    }

    /// The peer's certificate, verified or not.
    private var peer: CertificateDetails? { handler.peerCertificate.flatMap(CertificateDetails.init) }
}
