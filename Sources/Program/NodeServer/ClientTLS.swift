import ClientListeners
import Environment
import Gateway
import NIOCore
import NodeConfig
import Platform
import TransportSecurity

/// TLS for a client listener. A client's principal is derived from its certificate's name and the mapping rules.
struct ClientTLS: ConnectionSecurity {
    private var acceptor: TLSAcceptor
    private let makeAcceptor: @Sendable (HandshakeQueues) -> TLSAcceptor
    private let name: TLSOptions.ClientName
    private let rules: PrincipalRules
    private var listener: String
    private let audit: AuditLog?

    /// Sets up all TLS listeners, by name.
    /// - Throws: `PrincipalRules.Problem`.
    static func make(
        _ listeners: [ListenerOptions], tls: NodeTLS, cores: EventLoopCores, environment: MachineEnvironment, limits: ConnectionLimits,
        audit: AuditLog?
    ) throws -> [String: ClientTLS] {
        guard listeners.contains(where: { $0.security != .plaintext }) else { return [:] }
        let queues = HandshakeQueues(cores.pool.cores)
        var made: [String: ClientTLS] = [:]
        for listener in listeners {
            guard case .tls(let options) = listener.security else { continue }
            let own = tls[options]
            let make: @Sendable (HandshakeQueues) -> TLSAcceptor = { [name = listener.name, policy = options.policy] in
                TLSAcceptor(name: name, contexts: own, policy: policy, queues: $0, patience: limits.handshakeMax, environment: environment)
            }
            made[listener.name] = ClientTLS(
                acceptor: make(queues), makeAcceptor: make,
                name: options.clientName, rules: try PrincipalRules(options.clientRules), listener: listener.name, audit: audit)
        }
        return made
    }

    /// The same certificates and rules, for another port on other event loops.
    func moved(to loops: any EventLoopGroup, as listener: String) -> ClientTLS {
        var moved = self
        moved.listener = listener
        moved.acceptor = makeAcceptor(HandshakeQueues(loops))
        return moved
    }

    func secure(_ channel: any Channel, of client: SocketAddress?, secured: @escaping (Principal) throws -> Void) throws {
        func record(_ principal: Principal, refusal: String?) {
            let client = AuditEvent.Client("\(principal)", at: client?.ipAddress ?? "unknown", on: listener)
            audit?.record(AuditEvent(authentication: "TLS", of: client, refusal: refusal))
        }
        try acceptor.accept(channel, from: client) { certificate in
            let principal = try principal(certificate)
            if certificate != nil { record(principal, refusal: nil) }
            try secured(principal)
        } refused: { cause in
            record(.anonymous, refusal: cause)
        }
    }

    func principal(_ certificate: CertificateDetails?) throws(TLSProblem) -> Principal {
        guard let certificate else { return .anonymous }
        let text: String? =
            switch name {
            case .subject: certificate.subject
            case .host: certificate.hosts.first
            case .email: certificate.emails.first
            case .uri: certificate.uris.first
            }
        guard let text else {
            throw TLSProblem("its certificate (\(certificate.subject)) has no \(name.rawValue) name, which tls.principal requires")
        }
        guard let name = rules.apply(to: text) else {
            // [no_mapping_rule] A client's certificate matches no principal mapping rule. Remedy: Add a rule to
            // `ssl.principal.mapping.rules`, or end them with `DEFAULT`.
            throw TLSProblem("no rule of ssl.principal.mapping.rules matches its name, \(text) [no_mapping_rule]")
        }
        return Principal(name: name)
    }
}
