public import Environment
public import NIOCore
import NIOSSL
import Synchronization

/// Mutual TLS between the nodes of a cluster. Either side must show a certificate of a CA that is trusted, and it must name the node: `node-3` for node 3, as
/// its common name or among its alternative names.
public final class TLSPeers: Sendable {
    private let contexts: TLSContexts
    private let policy: TLSPolicy
    private let environment: any NodeEnvironment
    private let lines = Mutex(RepeatedLines())

    /// - Parameter policy: one of those of `contexts`, which asks for the peer's certificate.
    public init(_ contexts: TLSContexts, policy: TLSPolicy, environment: any NodeEnvironment) {
        self.contexts = contexts
        self.policy = policy
        self.environment = environment
    }

    /// What a node's certificate is made out to.
    public static func name(of node: NodeID) -> String { "node-\(node)" }

    /// Puts TLS on a channel, before those handlers that speak for the node; on its loop.
    /// - Parameter isServer: the other side dialled.
    public func secure(_ channel: any Channel, isServer: Bool) throws {
        let context = contexts[policy]
        // The name is not that of a host: see ``objection(to:on:)``.
        let handler: NIOSSLHandler =
            isServer ? NIOSSLServerHandler(context: context) : try NIOSSLClientHandler(context: context, serverHostname: nil)
        let remote = channel.remoteAddress
        let watch = HandshakeWatch(handler) { peer in
            if let peer, self.environment.clock.wallTime > peer.notAfter {
                throw TLSProblem("its certificate (\(peer.subject)) expired on \(CertificateExpiry.text(peer.notAfter))")
            }
        } failed: { error, peer in
            self.tell(self.failure(error, peer), remote)
        }
        try channel.pipeline.syncOperations.addHandlers([handler, watch])
    }

    /// Why who is on a channel is not taken for a node; nil if its certificate names it. On the channel's loop, after the handshake.
    public func objection(to node: NodeID, on channel: any Channel) -> String? {
        guard let certificate = certificate(on: channel) else { return "it presented no certificate" }
        // The handshake checks only the usage for one direction, which a client's certificate passes when it connects.
        guard certificate.isForServers else {
            return "its certificate (\(certificate.subject)) is not a node certificate: its extended key usage lacks serverAuth"
        }
        let name = Self.name(of: node)
        let isNamed = certificate.hosts.contains(name) || certificate.subject.split(separator: ",").contains("CN=\(name)")
        return isNamed ? nil : "it identifies as node \(node), but its certificate (\(certificate.subject)) does not name \(name)"
    }

    private func certificate(on channel: any Channel) -> CertificateDetails? {
        let pipeline = channel.pipeline.syncOperations
        let shown: NIOSSLCertificate?
        do {
            shown = try pipeline.handler(type: NIOSSLServerHandler.self).peerCertificate
        } catch {
            // It was we who dialled.
            do { shown = try pipeline.handler(type: NIOSSLClientHandler.self).peerCertificate } catch { return nil }
        }
        return shown.flatMap(CertificateDetails.init)
    }

    private func failure(_ error: any Error, _ peer: CertificateDetails?) -> HandshakeFailure {
        guard error is TLSProblem || HandshakeFailure.word(error) != nil else { return .nodeLeft }
        return HandshakeFailure(error, alert: nil, peer: peer, own: contexts.ownCertificate, at: environment.clock.wallTime)
    }

    /// So often within a minute no node starts anew.
    private static let restartsMax = 5

    private func tell(_ failure: HandshakeFailure, _ remote: SocketAddress?) {
        let address = remote?.ipAddress ?? "unknown"
        guard let before = lines.withLock({ $0.pass("\(address) \(failure.cause)", at: environment.clock.now) }) else { return }
        let repeated = before == 0 ? "" : " (and \(before) more like it since the last line)"
        environment.log(
            failure.isNotable || before > Self.restartsMax ? .warning : .info,
            "node at \(address):\(remote?.port ?? 0): no TLS connection: \(failure.cause)\(repeated)")
    }
}
