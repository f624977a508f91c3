import Environment

/// What Kafka's `controller.quorum.voters` means for the connections between nodes.
enum KafkaQuorum {
    /// The same as `peers`: mutual TLS, or plaintext on one machine.
    case asPeers
    /// This node is the only voter, so it opens no port for other nodes.
    case alone
    /// Kafka's brokers and controllers use plaintext between them, so the nodes do too.
    case plaintext(warning: String)

    static let voters = "controller.quorum.voters"

    /// - Parameter areLocal: whether all nodes are on this machine.
    /// - Throws: if Kafka protects the connections between nodes in a way that Martlet cannot.
    init(_ listeners: ListenerSettings, peers: PeerList, node: NodeID, areLocal: Bool) throws(ConfigurationError) {
        self = .asPeers
        let settings = listeners.settings
        guard let voters = settings[OwnKey.peers.rawValue], voters.key == Self.voters, settings[OwnKey.peerSecurity.rawValue] == nil
        else { return }
        let hasCertificate = listeners.setting(OwnKey.tlsCertificate.rawValue, of: "PEERS") != nil
        let worksAsPeers = hasCertificate ? listeners.setting(OwnKey.tlsCA.rawValue, of: "PEERS") != nil : areLocal
        // A node that 0.2.0 ran with these settings must keep its protocol during a rolling upgrade.
        if worksAsPeers, !voters.wasIgnoredBefore { return }
        if peers.peers.map(\.node) == [node], settings[OwnKey.peerListen.rawValue] == nil, settings[OwnKey.peerAdvertised.rawValue] == nil {
            self = .alone
            return
        }
        let declared = try DeclaredListeners(settings)
        guard let controller = declared.controllers.first else { return }
        guard let protected = [controller, declared.interBroker].first(where: { declared.securityProtocol(of: $0) != "PLAINTEXT" }) else {
            self = .plaintext(
                warning: "nodes use plaintext between them, as Kafka's listeners \(controller) and \(declared.interBroker) do: "
                    + "anyone who reaches the port for peers has full access")
            return
        }
        guard !worksAsPeers else { return }
        throw ConfigurationError(
            voters,
            "Kafka's nodes use \(declared.securityProtocol(of: protected)) between them (listener \(protected)), and Martlet's use mutual TLS: "
                + "set tls.certificate, tls.key and tls.ca (scripts/certs creates them), or set peer-security=plaintext on a trusted network"
        )
    }
}
