import Authentication
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol

extension ListenerSettings {
    private static let plainUsers = "plain.sasl.jaas.config"
    /// The SASL settings that can be set per listener.
    static let ofLogin: Set<String> = ofTokens.union([
        plainUsers, BrokerConfigs.saslEnabledMechanisms.name, BrokerConfigs.connectionsMaxReauth.name, "scram-sha-256.sasl.jaas.config",
        "scram-sha-512.sasl.jaas.config", BrokerConfigs.saslServerMaxReceiveSize.name,
        BrokerConfigs.connectionFailedAuthenticationDelay.name,
    ]).union(LoginMechanism.all.map(sessionKey))

    /// The session lifetime of one mechanism.
    private static func sessionKey(_ mechanism: LoginMechanism) -> String {
        "\(mechanism.name.lowercased()).\(BrokerConfigs.connectionsMaxReauth.name)"
    }

    /// Reads the authentication settings of a SASL listener.
    mutating func login(
        of listener: String, _ listen: Setting
    ) throws(ConfigurationError) -> (rules: SaslSettings, tokenKeys: TokenKeyOptions?) {
        let (mechanisms, setting) = try mechanisms(of: listener)
        var rules = SaslSettings(mechanisms)
        let users = settings[Self.key(Self.plainUsers, of: listener)]
        switch (users, mechanisms.contains(.plain)) {
        case (let users?, true): rules.passwords = try passwords(users)
        case (let users?, false): warnings.append("\(users.key) has no effect: PLAIN is not among sasl.enabled.mechanisms")
        case (nil, true):
            throw ConfigurationError(
                setting ?? listen,
                "PLAIN needs users with passwords for listener \(listener): \(Self.key(Self.plainUsers, of: listener))="
                    + "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"...\";")
        case (nil, false): break
        }
        let tokenKeys = mechanisms.contains(.oauthBearer) ? try tokenKeys(of: listener, setting ?? listen) : nil
        rules.tokens = tokenKeys?.tokens
        rules.sessionMax = try sessionMax(of: listener, mechanisms)
        rules.refusalDelay = try read(BrokerConfigs.connectionFailedAuthenticationDelay, of: listener)
        rules.frameBytesMax = try read(BrokerConfigs.saslServerMaxReceiveSize, of: listener)
        return (rules, tokenKeys)
    }

    /// A listener has one session lifetime. If its mechanisms have their own, the shortest applies to all. Nil if it is unlimited.
    private func sessionMax(of listener: String, _ mechanisms: [LoginMechanism]) throws(ConfigurationError) -> Duration? {
        let key = BrokerConfigs.connectionsMaxReauth
        var lifetimes: [Duration] = []
        for mechanism in mechanisms {
            guard let own = settings[Self.key(Self.sessionKey(mechanism), of: listener)] else {
                lifetimes.append(try read(key, of: listener))
                continue
            }
            do throws(ConfigProblem) {
                lifetimes.append(key.value(of: try BrokerConfigs.normalized(key.name, own.value)))
            } catch {
                throw ConfigurationError(own, error.message)
            }
        }
        return lifetimes.filter { $0 > .zero }.min()
    }

    /// The listener's own value of a setting, or else the value for all listeners, or else the default.
    func read<Value>(_ key: BrokerKey<Value>, of listener: String) throws(ConfigurationError) -> Value {
        key.value(of: try value(key.name, of: listener)?.value)
    }

    private mutating func mechanisms(of listener: String) throws(ConfigurationError) -> ([LoginMechanism], Setting?) {
        guard let (list, setting) = try value(BrokerConfigs.saslEnabledMechanisms.name, of: listener) else {
            return (BrokerConfigs.saslEnabledMechanisms.defaultValue.compactMap { LoginMechanism(name: $0) }, nil)
        }
        let names = ConfigKind.list(list)
        let mechanisms = names.compactMap { LoginMechanism(name: $0) }
        let known = LoginMechanism.all.map(\.name).joined(separator: ", ")
        guard !mechanisms.isEmpty else { throw ConfigurationError(setting, allowed: "at least one of \(known)") }
        if mechanisms.count < names.count { warnings.append("\(setting.key)=\(list): listener \(listener) supports only \(known)") }
        return (mechanisms, setting)
    }

    static func jaasOptions(_ setting: Setting) throws(ConfigurationError) -> NameTable<String> {
        do throws(JaasText.Problem) {
            return try JaasText.options(setting.value)
        } catch {
            throw ConfigurationError(setting, "\(setting.key) \(error)")
        }
    }

    private func passwords(_ setting: Setting) throws(ConfigurationError) -> PlainPasswords {
        let options = try Self.jaasOptions(setting)
        // Kafka uses `username` and `password` between brokers, so only the `user_` options define users.
        let users = options.inOrder.filter { $0.name.utf8.starts(with: "user_".utf8) && $0.name.utf8.count > 5 }
        guard !users.isEmpty else { throw ConfigurationError(setting, "\(setting.key) has no users: add user_alice=\"...\"") }
        return PlainPasswords(users: users.map { (String(decoding: $0.name.utf8.dropFirst(5), as: UTF8.self), $0.value) })
    }
}
