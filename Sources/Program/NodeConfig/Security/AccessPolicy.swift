import ClusterMetadata

/// A kind of port that a node listens on. ``AccessPolicy`` has a rule for each.
enum NodePort: CaseIterable {
    case clients, admin, registry, peers
}

/// Decides whether a node's settings leave a way around its protections.
///
/// A node without authentication and ACLs is open. Once it has either, every port must be protected too, unless the operator opens it in so
/// many words. The rules read only settings that DescribeConfigs reports, so `martlet cluster upgrade` can apply them to a running node.
package struct AccessPolicy {
    /// A reason why a node must not start.
    package struct Refusal: Hashable, CustomStringConvertible {
        package let text: String
        package let remedy: String

        package var description: String { "\(text): \(remedy)" }
    }

    private let settings: ListenerSettings
    private let listeners: DeclaredListeners
    private let hasPeerPort: Bool

    /// - Parameter settings: by canonical key.
    init(_ settings: [String: Setting], hasPeerPort: Bool) throws(ConfigurationError) {
        self.settings = ListenerSettings(settings)
        listeners = try DeclaredListeners(settings)
        self.hasPeerPort = hasPeerPort
    }

    /// - Parameter reported: the settings that a running node was started with; nil for a secret.
    package init(of node: Int32, reported: [String: String?]) throws(ConfigurationError) {
        var settings: [String: Setting] = [:]
        for (name, value) in reported where value != "" {
            settings[ListenerSettings.canonical(name)] = Setting(key: name, value: value ?? "[hidden]", source: .flag("node \(node)"))
        }
        let peers = ConfigKind.list(settings[OwnKey.peers.rawValue]?.value ?? "")
        try self.init(settings, hasPeerPort: peers.contains { $0.hasPrefix("\(node)@") })
    }

    /// Whether the node authenticates or authorizes its clients.
    var isProtected: Bool { hasAuthorizer || listeners.clients.contains(where: authenticates) }

    package var refusals: [Refusal] { ineffectiveProtections + (isProtected ? NodePort.allCases.compactMap(refusal) : []) }

    // MARK: Ports

    private func refusal(of port: NodePort) -> Refusal? {
        switch port {
        case .clients: proxyRefusal
        case .peers: peerRefusal
        // The port protects itself with a generated token: see `AdminOptions.generatesToken`.
        case .admin: nil
        case .registry: registryRefusal
        }
    }

    private var proxyRefusal: Refusal? {
        let trusted = BrokerConfigs.proxyProtocolTrustedAddresses.name
        guard let names = value(BrokerConfigs.proxyProtocolListeners.name), value(trusted) == nil else { return nil }
        return Refusal(
            text: "a client that reaches \(names) without the proxy could claim any address, and get the ACLs of that host",
            remedy: "list the proxies in \(trusted), or set it to * if only they can reach the listener")
    }

    private var peerRefusal: Refusal? {
        let hasCertificate = TLSSource.forms(of: OwnKey.tlsCertificate.rawValue).contains { settings.setting($0, of: "PEERS") != nil }
        // The port replaces Kafka's controller listener, so a Kafka configuration consents by declaring that listener as plaintext.
        let isPlaintextInKafka = listeners.controllers.first.map { listeners.securityProtocol(of: $0) == "PLAINTEXT" } ?? false
        guard hasPeerPort, !hasCertificate, !isPlaintextInKafka, value(OwnKey.peerSecurity.rawValue) == nil else { return nil }
        return Refusal(
            text: "any program on this machine could join the cluster as a node, and receive its users and records",
            remedy: "set peer-security=plaintext if you trust them all. Otherwise set tls.certificate, tls.key and tls.ca "
                + "(scripts/certs creates them), and restart all nodes together")
    }

    /// The registry has the security of a client listener. If only its loopback address protects that listener, the registry needs one too.
    private var registryRefusal: Refusal? {
        guard let address = value(OwnKey.registryListen.rawValue).flatMap({ HostPort($0) }), !address.host.isLoopbackHost else {
            return nil
        }
        let candidates = value(OwnKey.registryListener.rawValue).map { [$0.uppercased()] } ?? listeners.clients
        guard candidates.allSatisfy({ !authenticates($0) && listeners.isLoopback($0) }) else { return nil }
        return Refusal(
            text:
                "the schema registry on \(address) would give other machines the access of listener \(candidates.joined(separator: ", ")), "
                + "which is only for this machine",
            remedy: "name a listener with authentication in \(OwnKey.registryListener.rawValue), or bind the registry to 127.0.0.1")
    }

    // MARK: Protections that cannot take effect

    private var ineffectiveProtections: [Refusal] {
        var found: [Refusal] = []
        func refuse(_ key: String, without need: String, _ remedy: String) {
            found.append(Refusal(text: "\(key) protects nothing without \(need)", remedy: "\(remedy), or remove \(key)"))
        }
        if !hasAuthorizer, value(BrokerConfigs.superUsers.name) != nil {
            let authorizer = BrokerConfigs.authorizerClassName.name
            refuse(BrokerConfigs.superUsers.name, without: "an authorizer", "set \(authorizer)=\(AuthorizerClasses.standard)")
        }
        let clientAuth = BrokerConfigs.sslClientAuth.name
        if !listeners.usesTLS, value(clientAuth)?.lowercased() == "required" {
            let isForAdmin = value(OwnKey.adminListen.rawValue)?.uppercased().hasPrefix("SSL:") == true
            let remedy =
                isForAdmin
                ? "for the admin port, rename it to \(ListenerSettings.key(clientAuth, of: "ADMIN"))"
                : "add one to listen, for instance SSL://0.0.0.0:9093"
            refuse(clientAuth, without: "a TLS listener", remedy)
        }
        for name in listeners.clients where !listeners.usesTLS(name) {
            let key = ListenerSettings.key(clientAuth, of: name)
            if value(key)?.lowercased() == "required" { refuse(key, without: "TLS", "give listener \(name) the protocol SSL") }
        }
        if !(listeners.clients + listeners.controllers).contains(where: listeners.usesSASL) {
            let mechanisms = BrokerConfigs.saslEnabledMechanisms.name
            // GSSAPI is Kafka's default, which people copy from its log.
            let keys = [OwnKey.firstUserName.rawValue] + (value(mechanisms) == "GSSAPI" ? [] : [mechanisms])
            for key in keys where value(key) != nil {
                refuse(key, without: "a SASL listener", "add one to listen, for instance SASL_SSL://0.0.0.0:9093")
            }
        }
        return found
    }

    // MARK: Settings

    private var hasAuthorizer: Bool { value(BrokerConfigs.authorizerClassName.name) != nil }

    private func authenticates(_ listener: String) -> Bool {
        let clientAuth = settings.setting(BrokerConfigs.sslClientAuth.name, of: listener)?.value.lowercased()
        return listeners.usesSASL(listener) || listeners.usesTLS(listener) && clientAuth == "required"
    }

    /// Nil if the setting is missing or empty.
    private func value(_ key: String) -> String? { settings.settings[key].flatMap { $0.value.isEmpty ? nil : $0.value } }
}
