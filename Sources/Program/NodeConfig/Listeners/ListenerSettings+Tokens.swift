import Authentication
import ClusterMetadata
import Environment
import KafkaProtocol

extension ListenerSettings {
    private static let module = "oauthbearer.sasl.jaas.config"
    private static let validator = "oauthbearer.sasl.server.callback.handler.class"
    static let bearerTokenFile = BrokerConfigs.saslOAuthBearerJWKSEndpointTokenFile.name
    /// The OAUTHBEARER settings that can be set per listener.
    static let ofTokens = ofMechanism.union(withMechanism).union([bearerTokenFile, module, validator])
    /// Kafka's settings, which may also have the mechanism's name after the listener's. That form takes precedence.
    static let ofMechanism = Set(BrokerConfigs.all.map(\.name).filter { $0.hasPrefix("sasl.oauthbearer.") && $0 != bearerTokenFile })
    static let withMechanism: [String] = ofMechanism.map { "oauthbearer.\($0)" }

    /// Reads which tokens a listener accepts, and where their signing keys come from.
    /// - Parameter asked: the setting that enables OAUTHBEARER.
    mutating func tokenKeys(of listener: String, _ asked: Setting) throws(ConfigurationError) -> TokenKeyOptions {
        let own = Self.key("", of: listener)
        if let handler = settings["\(own)\(Self.validator)"],
            KafkaSecuritySettings.objection(to: "sasl.server.callback.handler.class", handler.value) != nil
        {
            throw ConfigurationError(
                handler, "\(handler.value) is not supported: remove the setting, and set sasl.oauthbearer.jwks.endpoint.url")
        }
        guard let (address, setting) = try value(BrokerConfigs.saslOAuthBearerJWKSEndpointURL.name, of: listener), !address.isEmpty else {
            throw ConfigurationError(
                asked,
                "OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url for listener \(listener): the URL where the identity provider publishes its keys"
            )
        }
        guard let place = TokenKeyOptions.place(address) else {
            throw ConfigurationError(setting, allowed: "an address like https://login.example.com/keys, or file:///etc/martlet/keys.json")
        }
        if case .server(let server, _, isSecure: false) = place, !server.host.isLoopbackHost {
            warnings.append(
                "\(setting.key)=\(setting.shownValue): anyone who can tamper with that connection can authenticate as any user; use https")
        }
        let least = try read(BrokerConfigs.saslOAuthBearerJWKSEndpointRetryBackoff, of: listener)
        let most = try read(BrokerConfigs.saslOAuthBearerJWKSEndpointRetryBackoffMax, of: listener)
        let module = try settings["\(own)\(Self.module)"].map { setting throws(ConfigurationError) in try Self.moduleOptions(setting) }
        return TokenKeyOptions(
            tokens: ProviderTokens(try tokenRules(of: listener)), place: place, address: setting.shownValue,
            authorities: module?[BrokerConfigs.sslTruststoreLocation.name],
            authoritiesPassword: module?[BrokerConfigs.sslTruststorePassword.name],
            bearerTokenFile: try bearerTokenFile(of: listener, for: place),
            refresh: try read(BrokerConfigs.saslOAuthBearerJWKSEndpointRefresh, of: listener),
            backoff: least...max(least, most))
    }

    private func bearerTokenFile(of listener: String, for place: TokenKeyOptions.Place) throws(ConfigurationError) -> String? {
        guard let (path, setting) = try value(Self.bearerTokenFile, of: listener), !path.isEmpty,
            case .server(let server, _, let isSecure) = place
        else { return nil }
        guard isSecure || server.host.isLoopbackHost else {
            throw ConfigurationError(setting, "\(setting.key) needs an https URL: the token would cross the network in plain text")
        }
        return path
    }

    private func tokenRules(of listener: String) throws(ConfigurationError) -> ProviderTokens.Rules {
        var rules = ProviderTokens.Rules()
        let issuer = try read(BrokerConfigs.saslOAuthBearerExpectedIssuer, of: listener)
        rules.issuer = issuer.isEmpty ? nil : issuer
        rules.audiences = try read(BrokerConfigs.saslOAuthBearerExpectedAudience, of: listener)
        rules.scopes = try read(BrokerConfigs.saslOAuthBearerExpectedScope, of: listener).split(separator: " ").map(String.init)
        rules.subjectClaim = try read(BrokerConfigs.saslOAuthBearerSubClaimName, of: listener)
        rules.scopeClaim = try read(BrokerConfigs.saslOAuthBearerScopeClaimName, of: listener)
        rules.clockSkew = try read(BrokerConfigs.saslOAuthBearerClockSkew, of: listener)
        return rules
    }

    /// Kafka configures the identity provider's CAs in the JAAS line of its login module.
    private static func moduleOptions(_ setting: Setting) throws(ConfigurationError) -> NameTable<String> {
        let options = try jaasOptions(setting)
        // The `unsecuredLogin` options only make the token with which Kafka's broker logs in elsewhere.
        if let unsigned = options.names.first(where: { $0.hasPrefix("unsecuredValidator") }) {
            throw ConfigurationError(setting, "\(setting.key): \(unsigned) is for unsigned tokens, which are not accepted")
        }
        return options
    }
}
