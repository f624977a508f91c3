import Environment

/// What Kafka's `controller.quorum.voters` means for the connections between nodes.
enum KafkaQuorum {
    /// The same as `peers`: mutual TLS, or plaintext on one machine.
    case asPeers
    /// This node is the only voter, so it opens no port for other nodes.
    case alone
    /// The nodes use plaintext, because Kafka's brokers and controllers do, or because they did with 0.2.0.
    case plaintext(warning: String)

    static let voters = "controller.quorum.voters"

    /// Kafka's list of voters; nil unless it names the peers and `peer-security` is not set.
    static func voters(in settings: [String: Setting]) -> Setting? {
        guard let peers = settings[OwnKey.peers.rawValue], settings[OwnKey.peerSecurity.rawValue] == nil else { return nil }
        return peers.key == voters ? peers : nil
    }

    /// - Parameter areLocal: whether all nodes are on this machine.
    /// - Throws: if Kafka protects the connections between nodes in a way that Martlet cannot.
    init(_ listeners: ListenerSettings, peers: PeerList, node: NodeID, areLocal: Bool) throws(ConfigurationError) {
        self = .asPeers
        let settings = listeners.settings
        guard let voters = Self.voters(in: settings) else { return }
        let certificate = try listeners.source(.tlsCertificate, of: "PEERS")?.setting
        let canUseTLS = try listeners.source(.tlsCA, of: "PEERS") != nil && certificate != nil
        let declared = try DeclaredListeners(settings)
        let between = declared.controllers.first.map { [$0, declared.interBroker] } ?? []
        let protected = between.first { declared.securityProtocol(of: $0) != "PLAINTEXT" }
        // A node that 0.2.0 ran with these settings must keep its protocol during a rolling upgrade.
        if !voters.wasIgnoredBefore, canUseTLS || (certificate == nil && areLocal) {
            guard !canUseTLS, let protected else { return }
            self = .plaintext(
                warning: "nodes on this machine use plaintext between them, unlike Kafka's listener \(protected): "
                    + "every local user has full access unless you set tls.certificate, tls.key and tls.ca")
            return
        }
        if peers.peers.map(\.node) == [node], settings[OwnKey.peerListen.rawValue] == nil, settings[OwnKey.peerAdvertised.rawValue] == nil {
            self = .alone
            return
        }
        // A key store in Kafka's variables may be meant for clients alone. Martlet's own certificate is for peers too.
        if let certificate, ListenerSettings.isOwn(certificate.key) || (canUseTLS && !certificate.wasIgnoredBefore) { return }
        guard !between.isEmpty else { return }
        guard let protected else {
            self = .plaintext(
                warning: "nodes use plaintext between them, as Kafka's listeners \(between.joined(separator: " and ")) do: "
                    + "anyone who reaches the port for peers has full access")
            return
        }
        guard !canUseTLS else { return }
        throw ConfigurationError(
            voters,
            "Kafka's nodes use \(declared.securityProtocol(of: protected)) between them (listener \(protected)), and Martlet's use mutual TLS: "
                + "set tls.certificate, tls.key and tls.ca (scripts/certs creates them), or set peer-security=plaintext on a trusted network"
        )
    }
}
