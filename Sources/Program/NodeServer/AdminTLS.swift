import AdminAPI
import Environment
import NIOCore
import NodeConfig
import Platform
import TransportSecurity

/// TLS for the admin port. Certificates are reloaded when they change.
struct AdminTLS: Sendable {
    let watcher: TLSWatcher
    private let contexts: TLSContexts
    private let options: TLSOptions
    private let patience: Duration
    private let environment: any NodeEnvironment

    /// Reads the certificates.
    /// - Throws: `TLSProblem`.
    init(_ options: TLSOptions, patience: Duration, environment: any NodeEnvironment) throws(TLSProblem) {
        self.options = options
        self.patience = patience
        self.environment = environment
        contexts = try TLSContexts(options.files, [options.policy])
        watcher = TLSWatcher([contexts], environment: environment, lane: ThreadLane(name: "admin-certs"))
    }

    /// - Parameter loops: the admin server's event loops.
    func secure(_ loops: any EventLoopGroup) -> AdminServer.Secure {
        watcher.start(on: loops.next())
        Signals.onHangUp { watcher.forceReload() }
        let acceptor = TLSAcceptor(
            name: "the admin port", contexts: contexts, policy: options.policy, queues: HandshakeQueues(loops), patience: patience,
            environment: environment)
        return { channel, secured in try acceptor.accept(channel) { certificate in try secured(certificate != nil) } }
    }
}
