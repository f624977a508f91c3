public import Environment
public import NIOCore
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
    /// - Parameter secured: called on the loop when the handshake is done, with the peer's certificate if it has shown one; adds the
    ///   handlers that serve the connection, or refuses it by throwing.
    public func accept(_ channel: any Channel, secured: @escaping (CertificateDetails?) throws -> Void) throws {
        try accept(channel, from: channel.remoteAddress, secured: secured)
    }

    /// - Parameter remote: the client's address, for the log. Behind a proxy it differs from the channel's.
    package func accept(_ channel: any Channel, from remote: SocketAddress?, secured: @escaping (CertificateDetails?) throws -> Void) throws
    {
        guard let queue = queues[channel.eventLoop] else {
            violated("a connection must run on an event loop of the handshake queues' group")
        }
        let gate = HandshakeGate(queue: queue, patience: patience) { gate in
            try self.begin(channel, from: remote, behind: gate, secured: secured)
        } failed: { failure in
            self.logFailure(failure, remote)
        }
        try channel.pipeline.syncOperations.addHandler(gate)
    }

    private func begin(
        _ channel: any Channel, from remote: SocketAddress?, behind gate: HandshakeGate,
        secured: @escaping (CertificateDetails?) throws -> Void
    ) throws {
        let handler = NIOSSLServerHandler(context: contexts[policy])
        let watch = HandshakeWatch(handler) { peer in
            // A resumed session skips verification, and the certificate may have expired since.
            if let peer, self.environment.clock.wallTime > peer.notAfter {
                throw TLSProblem("its certificate (\(peer.subject)) expired on \(CertificateExpiry.text(peer.notAfter))")
            }
            gate.open()
            try secured(peer)
        } failed: { error, peer in
            guard !gate.hasFailed else { return }
            let now = self.environment.clock.wallTime
            let isOver = gate.hasLeftEarly && gate.alert == nil
            self.logFailure(
                isOver ? .leftEarly : HandshakeFailure(error, alert: gate.alert, peer: peer, own: self.contexts.ownCertificate, at: now),
                remote)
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
