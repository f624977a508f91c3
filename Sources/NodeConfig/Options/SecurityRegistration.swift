import Authentication
import Authorization
import ClusterMetadata
import Gateway
import TransportSecurity

extension NodeSecurity {
    /// The settings under `sasl.oauthbearer.` that decide which tokens a listener accepts.
    private static let tokenSettings = ["jwks.endpoint.url", "expected.audience", "expected.issuer", "expected.scope", "sub.claim.name"]

    /// What a node with these options registers.
    init(_ options: ServeOptions, _ settings: ListenerSettings) throws(ConfigurationError) {
        let spansMachines = try options.peerAddresses().map { !$0.advertised.host.isLoopbackHost } ?? false
        var compared = ["group.reset.operation": options.node.settings["group.reset.operation"] ?? "read"]
        compared["delegation.token.secret.key"] = (options.node.settings["delegation.token.secret.key"] ?? "").isEmpty ? "unset" : "set"
        // A node that enforces ACLs differs from both in more than this setting.
        if options.node.authorization?.isTrial != false { compared["authorizer.trial"] = "\(options.node.authorization != nil)" }
        var listeners: [Listener] = []
        for listener in options.listeners {
            let prefix = "\(ListenerSettings.ownPrefix)\(listener.name.lowercased())."
            var protection: ListenerProtection = []
            if case .tls(let tls) = listener.security {
                protection = tls.policy.peerCertificate == .required && listener.login == nil ? [.tls, .clientCertificate] : .tls
                compared[prefix + "ssl.client.auth"] = "\(tls.policy.peerCertificate)"
                compared[prefix + "ssl.principal.mapping.rules"] = tls.clientRules
                compared[prefix + "tls.principal"] = tls.clientName.rawValue
            }
            if let login = listener.login {
                protection.insert(.sasl)
                compared[prefix + "sasl.enabled.mechanisms"] = login.mechanisms.map(\.name).sorted().joined(separator: ",")
            }
            for key in listener.tokenKeys == nil ? [] : Self.tokenSettings.map({ "sasl.oauthbearer." + $0 }) {
                compared[prefix + key] =
                    try settings.value(key, of: listener.name)?.value ?? BrokerConfigs.definition(key)?.defaultValue ?? ""
            }
            let isAdvertisedLocally = (listener.advertised ?? listener.address).host.isLoopbackHost
            let isLoopback = listener.address.host.isLoopbackHost && isAdvertisedLocally
            listeners.append(Listener(listener.name, protection, isLoopback: isLoopback, isShared: !(isLoopback && spansMachines)))
        }
        self.init(listeners: listeners, authorization: options.node.authorization, settings: compared)
    }
}
