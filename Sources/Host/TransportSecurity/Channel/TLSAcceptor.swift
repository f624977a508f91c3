public import Environment
package import NIOCore
import NIOSSL

/// Server-side TLS for accepted connections. Queues handshakes, uses the newest certificates, and logs failures.
public final class TLSAcceptor: Sendable {
    private let name: String
    private let contexts: TLSContexts
    private let policy: TLSPolicy
    private let queues: HandshakeQueues
    private let patience: TimeAmount
    private let environment: any NodeEnvironment
    private let lines = LogLimiter<String>(per: .seconds(60))

    /// - Parameters:
    ///   - name: the listener's name, for the log.
    ///   - policy: one of the policies of `contexts`.
    ///   - patience: the handshake timeout.
    public init(
        name: String, contexts: TLSContexts, policy: TLSPolicy, queues: HandshakeQueues, patience: Duration,
        environment: any NodeEnvironment
    ) {
        self.name = name
        self.contexts = contexts
        self.policy = policy
        self.queues = queues
        self.patience = .nanoseconds(patience.nanosecondsSaturating)
        self.environment = environment
    }

    /// Adds TLS to a newly accepted channel. Call it on the channel's loop.
    /// - Parameters:
    ///   - remote: the client's address, for the log. Behind a proxy it differs from the channel's.
    ///   - secured: called on the loop when the handshake is done, with the peer's certificate if it has shown one; adds the handlers that
    ///     serve the connection, or refuses it by throwing.
    ///   - refused: gets the cause of a failed handshake, unless the peer has only disconnected.
    package func accept(
        _ channel: any Channel, from remote: SocketAddress?, secured: @escaping (CertificateDetails?) throws -> Void,
        refused: @escaping (String) -> Void
    ) throws {
        guard let queue = queues[channel.eventLoop] else {
            violated("a connection must run on an event loop of the handshake queues' group")
        }
        func report(_ failure: HandshakeFailure) {
            logFailure(failure, remote)
            if failure.isNotable { refused(failure.cause) }
        }
        let gate = HandshakeGate(queue: queue, patience: patience) { gate in
            try self.begin(channel, behind: gate, secured: secured, failed: report)
        } failed: { failure in
            report(failure)
        }
        try channel.pipeline.syncOperations.addHandler(gate)
    }

    private func begin(
        _ channel: any Channel, behind gate: HandshakeGate, secured: @escaping (CertificateDetails?) throws -> Void,
        failed: @escaping (HandshakeFailure) -> Void
    ) throws {
        let context = contexts.context(for: policy)
        let handler = NIOSSLServerHandler(context: context.native)
        let watch = HandshakeWatch(handler, verifier: context.verifier) { peer in
            // A resumed session skips verification, and the certificate may have expired since.
            if let peer, self.environment.clock.wallTime > peer.notAfter {
                throw TLSProblem("its certificate (\(peer.subject)) expired on \(peer.notAfter.day)")
            }
            gate.open()
            try secured(peer)
        } failed: { error, peer in
            guard !gate.hasFailed else { return }
            let now = self.environment.clock.wallTime
            let isOver = gate.hasLeftEarly && gate.alert == nil
            failed(isOver ? .leftEarly : HandshakeFailure(error, alert: gate.alert, peer: peer, own: self.contexts.ownCertificate, at: now))
        }
        try channel.pipeline.syncOperations.addHandlers([handler, watch])
    }

    private func logFailure(_ failure: HandshakeFailure, _ remote: SocketAddress?) {
        let address = remote?.ipAddress ?? "unknown"
        guard let before = lines.admit("\(address) \(failure.cause)", at: environment.clock.now)?.omitted else { return }
        let repeated = before == 0 ? "" : " (and \(before) more like it since the last line)"
        environment.log(
            failure.isNotable ? .warning : .debug,
            "client \(address):\(remote?.port ?? 0) on \(name): no TLS connection: \(failure.cause)\(repeated)")
    }
}
