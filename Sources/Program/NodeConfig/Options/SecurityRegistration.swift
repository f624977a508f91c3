import Authentication
import Authorization
import ClusterMetadata
import Gateway
import TransportSecurity

extension NodeSecurity {
    /// The settings that decide which OAUTHBEARER tokens a listener accepts.
    private static let tokenSettings = [
        BrokerConfigs.saslOAuthBearerJWKSEndpointURL.definition, BrokerConfigs.saslOAuthBearerExpectedAudience.definition,
        BrokerConfigs.saslOAuthBearerExpectedIssuer.definition, BrokerConfigs.saslOAuthBearerExpectedScope.definition,
        BrokerConfigs.saslOAuthBearerSubClaimName.definition,
    ]

    /// What a node with these options registers.
    init(_ options: ServeOptions, _ settings: ListenerSettings) throws(ConfigurationError) {
        let spansMachines = try options.peerAddresses().map { !$0.advertised.host.isLoopbackHost } ?? false
        let reset = BrokerConfigs.groupResetOperation.definition
        let secret = BrokerConfigs.delegationTokenSecretKey
        let hasArchive = options.given.contains { $0.key == OwnKey.archive.rawValue && !$0.value.isEmpty }
        var compared = ClusterWideSettings.registration(
            servesRegistry: options.node.servesRegistry, hasArchive: hasArchive, staticConfigs: options.node.settings)
        compared[reset.name] = options.node.settings[reset.name] ?? reset.defaultValue
        compared[secret.name] = secret.value(in: options.node.settings).isEmpty ? "unset" : "set"
        // A node that enforces ACLs differs from both in more than this setting.
        if options.node.authorization?.isTrial != false {
            compared[BrokerConfigs.authorizerTrial.name] = "\(options.node.authorization != nil)"
        }
        var listeners: [Listener] = []
        for listener in options.listeners {
            let prefix = ListenerSettings.key("", of: listener.name)
            var protection: ListenerProtection = []
            if case .tls(let tls) = listener.security {
                protection = tls.policy.peerCertificate == .required && listener.login == nil ? [.tls, .clientCertificate] : .tls
                compared[prefix + BrokerConfigs.sslClientAuth.name] = "\(tls.policy.peerCertificate)"
                compared[prefix + BrokerConfigs.sslPrincipalMappingRules.name] = tls.clientRules
                compared[prefix + "tls.principal"] = tls.clientName.rawValue
            }
            if let login = listener.login {
                protection.insert(.sasl)
                compared[prefix + BrokerConfigs.saslEnabledMechanisms.name] = login.mechanisms.map(\.name).sorted().joined(separator: ",")
            }
            for key in listener.tokenKeys == nil ? [] : Self.tokenSettings {
                compared[prefix + key.name] = try settings.value(key.name, of: listener.name)?.value ?? key.defaultValue ?? ""
            }
            let isAdvertisedLocally = (listener.advertised ?? listener.address).host.isLoopbackHost
            let isLoopback = listener.address.host.isLoopbackHost && isAdvertisedLocally
            listeners.append(Listener(listener.name, protection, isLoopback: isLoopback, isShared: !(isLoopback && spansMachines)))
        }
        self.init(listeners: listeners, authorization: options.node.authorization, settings: compared)
    }
}
