import NIOCore
import NIOSSL
import NIOTLS

/// Whether a server and this node accept each other's certificates.
package enum ProbeOutcome: Hashable, Sendable {
    case accepted
    /// With the reason.
    case rejected(String)
    /// The connection ended or timed out without a verdict.
    case unknown
}

/// Completes a handshake on a new connection, and closes it without sending any data. Confined to its loop.
///
/// With TLS 1.3, the client's handshake ends before the server checks the client's certificate. The probe therefore waits for the response
/// to its close_notify: the server's own if it has accepted the certificate, and otherwise an alert.
final class HandshakeProbe: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private static let patience = TimeAmount.seconds(5)

    private let handler: NIOSSLHandler
    private let verifier: ChainVerifier?
    private let host: String
    /// The first result counts.
    private let outcome: EventLoopPromise<ProbeOutcome>
    private let verified: (NIOSSLCertificate) -> Void
    private var isHandshakeDone = false

    /// Call it on the loop of a connected channel.
    /// - Parameter verified: receives the server's certificate, once the server has proved that it has the key.
    static func run(
        _ handler: NIOSSLClientHandler, verifier: ChainVerifier?, on channel: any Channel, host: String,
        verified: @escaping (NIOSSLCertificate) -> Void = { _ in }
    ) -> EventLoopFuture<ProbeOutcome> {
        let outcome = channel.eventLoop.makePromise(of: ProbeOutcome.self)
        let timeout = channel.eventLoop.scheduleTask(in: patience) { outcome.succeed(.unknown) }
        do {
            try channel.pipeline.syncOperations.addHandlers([handler, HandshakeProbe(handler, verifier, host, outcome, verified)])
        } catch {
            // The server has closed the connection already.
            outcome.succeed(.unknown)
        }
        return outcome.futureResult.always { _ in
            timeout.cancel()
            channel.close(promise: nil)
        }
    }

    private init(
        _ handler: NIOSSLHandler, _ verifier: ChainVerifier?, _ host: String, _ outcome: EventLoopPromise<ProbeOutcome>,
        _ verified: @escaping (NIOSSLCertificate) -> Void
    ) {
        self.verified = verified
        self.handler = handler
        self.verifier = verifier
        self.host = host
        self.outcome = outcome
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event as? TLSUserEvent {
        case .handshakeCompleted?:
            isHandshakeDone = true
            if let certificate = handler.peerCertificate { verified(certificate) }
            context.close(promise: nil)
        case .shutdownCompleted?: outcome.succeed(.accepted)
        case nil: break
        }
    }

    /// An HTTP/2 server speaks first.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) { outcome.succeed(.accepted) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        let isAlert = HandshakeFailure.word(error)?.contains("ALERT") ?? false
        let refusal = TLSRefusal(verifier?.explain(error, of: handler) ?? error, dialled: host, peer)
        guard refusal != .leftEarly, isAlert || !isHandshakeDone else { return }
        outcome.succeed(.rejected(refusal.description))
    }

    func channelInactive(context: ChannelHandlerContext) { outcome.succeed(.unknown) }

    private var peer: CertificateDetails? { handler.peerCertificate.flatMap(CertificateDetails.init) }
}
