import AdminAPI
import Environment
import NIOCore
import NodeConfig
import Platform
import TransportSecurity

/// TLS for the admin port.
struct AdminTLS: Sendable {
    let options: TLSOptions
    let contexts: TLSContexts
    let patience: Duration
    let environment: any NodeEnvironment

    /// - Parameter loops: the admin server's event loops.
    func secure(_ loops: any EventLoopGroup) -> AdminServer.Secure {
        let acceptor = TLSAcceptor(
            name: "the admin port", contexts: contexts, policy: options.policy, queues: HandshakeQueues(loops), patience: patience,
            environment: environment)
        return { channel, secured in
            try acceptor.accept(channel, from: channel.remoteAddress?.unmapped, secured: { try secured($0 != nil) }, refused: { _ in })
        }
    }
}
