package import SeaweedMQ
package import TransportSecurity

/// The SeaweedMQ servers to which topics with `seaweedmq.topic` are published, and the credentials for them.
package struct QueueOptions: Equatable {
    package struct Servers: Equatable {
        package let addresses: [ServerAddress]
        package let usesTLS: Bool
    }

    package let brokers: Servers
    package let filers: Servers
    /// A file with the CAs that issue the servers' certificates; nil for the system's trusted CAs.
    package let authorities: String?
    /// The client certificate and its key.
    package let identity: TLSFiles?
    package let checksHostName: Bool
    /// The file whose first line is the key that signs tokens for the filers.
    package let signingKeyFile: String?

    private static let tlsKeys: [OwnKey] = [.queueCA, .queueCertificate, .queueKey, .queueVerifyHostName]

    /// - Returns: nil if SeaweedMQ is not configured.
    static func read(_ settings: [Setting]) throws(ConfigurationError) -> QueueOptions? {
        func given(_ key: OwnKey) -> Setting? { settings.first { $0.key == key.rawValue && !$0.value.isEmpty } }
        func file(_ key: OwnKey) throws(ConfigurationError) -> String? {
            guard let setting = given(key) else { return nil }
            guard let problem = FileProblem(setting.value) else { return setting.value }
            throw ConfigurationError(setting, "\(setting.key)=\(setting.value) cannot be read: \(problem)")
        }
        guard let first = ([.queueBroker, .queueFiler, .queueSigningKeyFile] + tlsKeys).compactMap(given).first else { return nil }
        guard let brokerSetting = given(.queueBroker) else { throw missing(.queueBroker, for: first) }
        guard let filerSetting = given(.queueFiler) else { throw missing(.queueFiler, for: first) }
        let brokers = try servers(brokerSetting, .queueBroker, secure: "ssl://", plain: "plaintext://")
        let filers = try servers(filerSetting, .queueFiler, secure: "https://", plain: "http://")
        if !brokers.usesTLS, !filers.usesTLS, let unused = tlsKeys.compactMap(given).first {
            throw ConfigurationError(
                unused, "\(unused.key) is set, but no address uses TLS: write SSL:// in seaweedmq.broker, or https:// in seaweedmq.filer")
        }
        if let key = given(.queueKey), given(.queueCertificate) == nil { throw missing(.queueCertificate, for: key) }
        let verification = given(.queueVerifyHostName)
        if let verification, Bool(verification.value.lowercased()) == nil {
            throw ConfigurationError(verification, allowed: OwnKey.queueVerifyHostName.allowed)
        }
        let checksHostName = verification?.value.lowercased() != "false"
        // The system's CAs issue certificates to anybody, so only the host name identifies a server.
        if let verification, !checksHostName, given(.queueCA) == nil { throw missing(.queueCA, for: verification) }
        let key = try file(.queueKey)
        let identity = try file(.queueCertificate).map { TLSFiles(certificate: $0, key: key ?? $0) }
        return QueueOptions(
            brokers: brokers, filers: filers, authorities: try file(.queueCA), identity: identity, checksHostName: checksHostName,
            signingKeyFile: try file(.queueSigningKeyFile))
    }

    private static func missing(_ key: OwnKey, for setting: Setting) -> ConfigurationError {
        ConfigurationError(setting, "\(setting.key) is set, but \(key.rawValue) is not: both are needed")
    }

    /// - Parameter secure: the scheme of an address with TLS, in lower case. `plain` is the optional one without.
    private static func servers(_ setting: Setting, _ key: OwnKey, secure: String, plain: String) throws(ConfigurationError) -> Servers {
        var addresses: [ServerAddress] = []
        var securities: Set<Bool> = []
        for entry in setting.value.split(whereSeparator: { $0 == "," || $0.isWhitespace }) {
            let scheme = [secure, plain].first { entry.lowercased().hasPrefix($0) } ?? ""
            guard let address = ServerAddress(entry.dropFirst(scheme.count)) else {
                throw ConfigurationError(setting, allowed: key.allowed)
            }
            if !addresses.contains(address) { addresses.append(address) }
            securities.insert(scheme == secure)
        }
        guard let usesTLS = securities.first else { throw ConfigurationError(setting, allowed: key.allowed) }
        guard securities.count == 1 else { throw ConfigurationError(setting, "\(setting.key) mixes addresses with and without TLS") }
        return Servers(addresses: addresses, usesTLS: usesTLS)
    }
}
