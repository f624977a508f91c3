import ClusterMetadata
import Environment
import Node
import NodeConfig
import Synchronization
import TransportSecurity

/// The certificates of a node's listeners, admin port and peer connections.
///
/// All uses of the same files share one ``TLSContexts``, so a certificate that fails in one role is adopted in none. One that the other
/// nodes would reject is most likely wrong for clients too.
struct NodeTLS: Sendable {
    /// The node's registration, once the node exists. Advertised addresses can change at run time.
    private final class Registration: Sendable {
        let source = Mutex<(id: NodeID, metadata: MetadataCell)?>(nil)
    }

    let all: [TLSContexts]
    let revocations: Revocations?
    private let registration: Registration
    private let problems: [NodeProblem]

    /// Reads the certificates.
    init(_ options: ServeOptions, environment: any NodeEnvironment) throws(TLSProblem) {
        var uses: [(files: TLSFiles, role: TLSRole, listener: String?)] = []
        for listener in options.listeners {
            if case .tls(let tls) = listener.security { uses.append((tls.files, .listener(tls.policy), listener.name)) }
        }
        if let tls = options.admin.tls { uses.append((tls.files, .listener(tls.policy), nil)) }
        if let tls = options.peerTLS { uses.append((tls.files, .peer(tls.policy, options.node.id), nil)) }
        let registration = Registration()
        let id = options.node.id
        let listed = options.peers.others(than: id).map(\.node) + [id]
        let revocations = try Revocations(
            of: uses.map(\.files), accepts: options.acceptsRevocationLists, node: id, environment: environment
        ) {
            registration.source.withLock { $0 }?.metadata.current.shards?.replicas ?? listed
        }
        var all: [TLSContexts] = []
        for use in uses where !all.contains(where: { $0.files == use.files }) {
            let shared = uses.filter { $0.files == use.files }
            let listeners = shared.compactMap(\.listener)
            let hosts: @Sendable () -> [String] = {
                let record = registration.source.withLock { $0 }.flatMap { $0.metadata.current.nodes[$0.id] }
                return listeners.compactMap { record?.endpoint(listener: $0)?.host }
            }
            all.append(try TLSContexts(use.files, shared.map(\.role), revocations: revocations, hosts: hosts))
        }
        revocations?.start()
        self.revocations = revocations
        self.all = all
        self.registration = registration
        problems = options.listeners.compactMap(\.clientAuthProblem)
        try requireNodeName(options)
    }

    /// Kafka's key stores name hosts, and the other nodes would reject such a certificate for ever. Plaintext is no safe guess: a node
    /// of a cluster with TLS would then fall back to it after getting a wrong certificate.
    private func requireNodeName(_ options: ServeOptions) throws(TLSProblem) {
        let node = options.node.id
        guard options.isPeerTLSInferred, let tls = options.peerTLS, !options.peers.others(than: node).isEmpty else { return }
        let certificate = self[tls].ownCertificate
        guard !TLSPeers.certificate(certificate, names: node) else { return }
        // [no_node_name] A Kafka configuration has a key store whose certificate does not name the node. Remedy: Set
        // `peer-security=plaintext`, or give the nodes certificates that name them.
        throw TLSProblem(
            "nodes with a key store and a trust store use mutual TLS between them, but the certificate in \(tls.files.certificate) "
                + "(\(certificate.subject)) does not name \(TLSPeers.name(of: node)). If Kafka's brokers use PLAINTEXT between them, "
                + "set peer-security=plaintext on every node. For TLS, set listener.name.peers.tls.certificate, .tls.key and .tls.ca "
                + "(scripts/certs creates them) [no_node_name]")
    }

    subscript(options: TLSOptions) -> TLSContexts {
        guard let contexts = all.first(where: { $0.files == options.files }) else { violated("all TLS files are read at startup") }
        return contexts
    }

    /// Gives the node the expiry dates and problems, and checks new certificates against its advertised addresses from now on.
    func attach(to node: Node) {
        for (index, problem) in problems.enumerated() { node.problems.set("client-auth-\(index)", problem) }
        let id = node.configuration.id
        let metadata = node.gateway.metadata
        registration.source.withLock { $0 = (id, metadata) }
        node.gateway.health.certificates.setExpirySource { [all] in
            Dictionary(all.flatMap(\.ends).map { ($0.file, $0.end) }, uniquingKeysWith: min)
        }
    }
}
