public import Environment
public import NIOCore
import NIOSSL

/// Mutual TLS between nodes. Each side must present a certificate from a trusted CA. It must name the node (`node-3` for node 3) in its
/// common name or in a subject alternative name.
public final class TLSPeers: Sendable {
    private let contexts: TLSContexts
    private let policy: TLSPolicy
    private let environment: any NodeEnvironment
    private let lines = LogLimiter<String>(per: .seconds(60))

    /// - Parameter policy: a policy of `contexts` that requests the peer's certificate.
    public init(_ contexts: TLSContexts, policy: TLSPolicy, environment: any NodeEnvironment) {
        self.contexts = contexts
        self.policy = policy
        self.environment = environment
    }

    /// The name that a node's certificate must contain.
    public static func name(of node: NodeID) -> String { "node-\(node)" }

    /// Adds TLS to a channel. Call it on the channel's loop, before adding the peer protocol's handlers.
    /// - Parameter dialled: the node that this one has dialled; nil if the peer opened the connection.
    public func secure(_ channel: any Channel, dialled: NodeID?) throws {
        let context = contexts.context(for: policy)
        // The node's name takes the place of a host name. For an incoming connection, ``objection(to:on:)`` checks it.
        let handler: NIOSSLHandler =
            dialled == nil
            ? NIOSSLServerHandler(context: context.native) : try NIOSSLClientHandler(context: context.native, serverHostname: nil)
        let remote = channel.remoteAddress
        let watch = HandshakeWatch(handler, verifier: context.verifier) { peer in
            if let peer, self.environment.clock.wallTime > peer.notAfter {
                throw TLSProblem("its certificate (\(peer.subject)) expired on \(peer.notAfter.day)")
            }
            // The TLS handler has held back the greeting until now.
            if let dialled, let peer, !Self.certificate(peer, names: dialled) {
                throw TLSProblem(
                    "it was dialled as node \(dialled), but its certificate (\(peer.subject)) does not name \(Self.name(of: dialled))")
            }
            if let dialled, let certificate = handler.peerCertificate { context.note(certificate, of: dialled, isDialled: true) }
        } failed: { error, peer in
            self.logFailure(self.failure(error, peer), remote)
        }
        try channel.pipeline.syncOperations.addHandlers([handler, watch])
    }

    /// Why the peer is not accepted as `node`; nil if its certificate names that node. Call it on the channel's loop, after the handshake.
    public func objection(to node: NodeID, on channel: any Channel) -> String? {
        guard let shown = certificate(on: channel), let certificate = CertificateDetails(shown) else {
            return "it presented no certificate"
        }
        // The handshake checks only the usage for one direction, which a client's certificate passes when it connects.
        guard certificate.isForServers else {
            return
                "its certificate (\(certificate.subject)) is not a node certificate: its extended key usage lacks serverAuth [certificate_usage]"
        }
        guard Self.certificate(certificate, names: node) else {
            return "it identifies as node \(node), but its certificate (\(certificate.subject)) does not name \(Self.name(of: node))"
        }
        contexts.context(for: policy).note(shown, of: node, isDialled: false)
        return nil
    }

    package static func certificate(_ certificate: CertificateDetails, names node: NodeID) -> Bool {
        let name = name(of: node)
        return certificate.hosts.contains(name) || certificate.subject.split(separator: ",").contains("CN=\(name)")
    }

    /// Changes when a new connection may have another outcome: after a reload, and when the certificate's path expires.
    package var generation: Int { contexts.generation * 2 + (contexts.ends.contains { $0.end < TLSTrial.now } ? 1 : 0) }

    /// Tries a handshake with a node, and closes the channel. Call it on the loop of a connected channel.
    ///
    /// The name in the certificate is not checked: the address of a node that only dials may lead to another one.
    package func probe(_ node: NodeID, on channel: any Channel) throws -> EventLoopFuture<ProbeOutcome> {
        let context = contexts.context(for: policy)
        let handler = try NIOSSLClientHandler(context: context.native, serverHostname: nil)
        return HandshakeProbe.run(handler, verifier: context.verifier, on: channel, host: Self.name(of: node)) { certificate in
            context.note(certificate, of: node, isDialled: true)
        }
    }

    private func certificate(on channel: any Channel) -> NIOSSLCertificate? {
        let pipeline = channel.pipeline.syncOperations
        do {
            return try pipeline.handler(type: NIOSSLServerHandler.self).peerCertificate
        } catch {
            // This node opened the connection.
            do { return try pipeline.handler(type: NIOSSLClientHandler.self).peerCertificate } catch { return nil }
        }
    }

    private func failure(_ error: any Error, _ peer: CertificateDetails?) -> HandshakeFailure {
        guard error is TLSProblem || error is ChainFault || HandshakeFailure.word(error) != nil else { return .nodeLeft }
        return HandshakeFailure(error, alert: nil, peer: peer, own: contexts.ownCertificate, at: environment.clock.wallTime)
    }

    /// More disconnects than this within a minute are not explained by restarts, and cause a warning.
    private static let restartsMax = 5

    private func logFailure(_ failure: HandshakeFailure, _ remote: SocketAddress?) {
        let address = remote?.ipAddress ?? "unknown"
        guard let before = lines.admit("\(address) \(failure.cause)", at: environment.clock.now)?.omitted else { return }
        let repeated = before == 0 ? "" : " (and \(before) more like it since the last line)"
        environment.log(
            failure.isNotable || before > Self.restartsMax ? .warning : .info,
            "node at \(address):\(remote?.port ?? 0): no TLS connection: \(failure.cause)\(repeated)")
    }
}
