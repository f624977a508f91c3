import ClusterMetadata
import Gateway
import TransportSecurity

extension ListenerSettings {
    /// TLS between nodes. It is always mutual, unless `peer-security` is plaintext. Its own settings have the prefix
    /// `listener.name.peers.`.
    ///
    /// - Parameter areLocal: whether all nodes are on this machine. Such nodes use plaintext if they have no certificates.
    mutating func peers(areLocal: Bool) throws(ConfigurationError) -> TLSOptions? {
        let name = "PEERS"
        if let security = settings[OwnKey.peerSecurity.rawValue] {
            switch security.value.lowercased() {
            case "plaintext": return nil
            case "tls", "ssl": break
            default: throw ConfigurationError(security, allowed: OwnKey.peerSecurity.allowed)
            }
        }
        guard let certificate = try source(.tlsCertificate, of: name)?.setting else {
            if let security = settings[OwnKey.peerSecurity.rawValue] {
                throw ConfigurationError(
                    security, "\(security.key)=\(security.value) needs tls.certificate, tls.key and tls.ca (scripts/certs creates them)")
            }
            if !areLocal, let peerSetting = settings[OwnKey.peers.rawValue] ?? settings[OwnKey.peerListen.rawValue] {
                throw ConfigurationError(
                    peerSetting,
                    "\(peerSetting.key)=\(peerSetting.value): nodes on different machines use TLS between them: set tls.certificate, tls.key and "
                        + "tls.ca (scripts/certs creates them), or set peer-security=plaintext on a trusted network")
            }
            return nil
        }
        guard try source(.tlsCA, of: name) != nil else {
            throw ConfigurationError(
                certificate,
                "nodes with a certificate use TLS between them, and need tls.ca to verify each other; or set peer-security to plaintext"
            )
        }
        var tls = try options(of: name, certificate)
        tls.policy.peerCertificate = .required
        return tls
    }

    func setting(_ key: String, of listener: String) -> Setting? {
        let ofMechanism = Self.ofMechanism.contains(key) ? settings[Self.key("oauthbearer.\(key)", of: listener)] : nil
        return ofMechanism ?? settings[Self.key(key, of: listener)] ?? settings[key]
    }

    /// One for each list of TLS versions that names a version before TLS 1.2.
    var oldVersionWarnings: [String] {
        settings.sorted { $0.key < $1.key }.filter { $0.key.hasSuffix(BrokerConfigs.sslEnabledProtocols.name) }.compactMap { _, setting in
            let old = ConfigKind.list(setting.value).filter { !["TLSv1.2", "TLSv1.3"].contains($0) }
            return old.isEmpty ? nil : "\(setting.key): only TLSv1.2 and TLSv1.3 are supported, not \(old.joined(separator: ", "))"
        }
    }

    /// One for each list of cipher suites that names some which only Java has.
    var suiteWarnings: [String] {
        settings.sorted { $0.key < $1.key }.filter { $0.key.hasSuffix(BrokerConfigs.sslCipherSuites.name) }.compactMap { _, setting in
            let skipped = ConfigKind.list(setting.value).filter(Self.isOnlyInJava)
            return skipped.isEmpty ? nil : "\(setting.key): these suites are never enabled: \(skipped.joined(separator: ", "))"
        }
    }

    /// The normalized value of a Kafka setting for this listener.
    func value(_ key: String, of listener: String) throws(ConfigurationError) -> (value: String, setting: Setting)? {
        guard let setting = setting(key, of: listener) else { return nil }
        do throws(ConfigProblem) {
            return (try BrokerConfigs.normalized(key, setting.value), setting)
        } catch {
            throw ConfigurationError(setting, error.message)
        }
    }

    func options(of listener: String, _ listen: Setting) throws(ConfigurationError) -> TLSOptions {
        guard let certificate = try source(.tlsCertificate, of: listener) else {
            throw ConfigurationError(
                listen,
                "listener \(listener) uses TLS and needs a certificate: set tls.certificate and tls.key to PEM files (scripts/certs creates them)"
            )
        }
        let key = try source(.tlsKey, of: listener) ?? certificate
        let authorities = try source(.tlsCA, of: listener)
        var options = TLSOptions(
            files: TLSFiles(
                certificate: certificate.name, key: key.name, keyPassword: setting(BrokerConfigs.sslKeyPassword.name, of: listener)?.value,
                authorities: authorities?.name))
        for case let source? in [certificate, key, authorities] { options.files.texts[source.name] = source.text }
        options.files.revocationLists = setting(OwnKey.tlsCRL.rawValue, of: listener)?.value
        options.files.storePassword = setting(BrokerConfigs.sslKeystorePassword.name, of: listener)?.value
        options.files.authoritiesPassword = setting(BrokerConfigs.sslTruststorePassword.name, of: listener)?.value
        // The content decides how a file is read: like Java, which opens a PKCS#12 store whose type is given as JKS.
        for key in [BrokerConfigs.sslKeystoreType.name, BrokerConfigs.sslTruststoreType.name] {
            guard let type = setting(key, of: listener), !["PEM", "PKCS12", "JKS", "JCEKS"].contains(type.value.uppercased()) else {
                continue
            }
            throw ConfigurationError(type, allowed: "PEM, PKCS12 or JKS")
        }
        options.policy = try policy(of: listener)
        options.inheritsClientAuth =
            options.policy.peerCertificate == .required && settings[Self.key(BrokerConfigs.sslClientAuth.name, of: listener)] == nil
        if options.policy.peerCertificate != .none, options.files.authorities == nil,
            let asked = setting(BrokerConfigs.sslClientAuth.name, of: listener)
        {
            throw ConfigurationError(
                asked,
                "\(asked.key)=\(asked.value) needs the CAs that issue clients' certificates: set tls.ca to a PEM file or a trust store")
        }
        if let name = setting(OwnKey.tlsPrincipal.rawValue, of: listener) {
            guard let known = TLSOptions.ClientName(rawValue: name.value) else {
                throw ConfigurationError(name, allowed: OwnKey.tlsPrincipal.allowed)
            }
            options.clientName = known
        }
        if let (rules, setting) = try value(BrokerConfigs.sslPrincipalMappingRules.name, of: listener) {
            do throws(PrincipalRules.Problem) {
                _ = try PrincipalRules(rules)
            } catch {
                throw ConfigurationError(setting, allowed: error.description)
            }
            options.clientRules = rules
        }
        return options
    }

    func policy(of listener: String) throws(ConfigurationError) -> TLSPolicy {
        var policy = TLSPolicy()
        let known: [String: TLSPolicy.Version] = ["TLSv1.2": .tls12, "TLSv1.3": .tls13]
        let versions = try read(BrokerConfigs.sslEnabledProtocols, of: listener).compactMap { known[$0] }
        if let oldest = versions.min(), let newest = versions.max() {
            policy.versions = oldest...newest
        } else if let (_, setting) = try value(BrokerConfigs.sslEnabledProtocols.name, of: listener) {
            throw ConfigurationError(setting, allowed: "TLSv1.2, TLSv1.3 or both")
        }
        if let (suites, setting) = try value(BrokerConfigs.sslCipherSuites.name, of: listener), !suites.isEmpty {
            try choose(ConfigKind.list(suites), setting, &policy)
        }
        policy.peerCertificate =
            switch try read(BrokerConfigs.sslClientAuth, of: listener) {
            case "required": .required
            case "requested": .requested
            default: .none
            }
        return policy
    }

    /// Java's list mixes the cipher suites of TLS 1.2 and 1.3. A version without any suite is disabled.
    private func choose(_ names: [String], _ setting: Setting, _ policy: inout TLSPolicy) throws(ConfigurationError) {
        let ofTLS13 = names.compactMap(TLS13Suite.init)
        let ofTLS12 = names.compactMap(CipherSuite.init)
        let supported = ofTLS13.count + ofTLS12.count
        guard supported > 0, supported + names.count(where: Self.isOnlyInJava) == names.count else {
            let all = CipherSuite.ofTLS13.sorted() + CipherSuite.allCases.map(\.rawValue)
            throw ConfigurationError(setting, allowed: "a list of \(all.joined(separator: ", "))")
        }
        let low: TLSPolicy.Version = ofTLS12.isEmpty ? .tls13 : policy.versions.lowerBound
        let high: TLSPolicy.Version = ofTLS13.isEmpty ? .tls12 : policy.versions.upperBound
        guard low <= high else {
            throw ConfigurationError(setting, "\(setting.key) and ssl.enabled.protocols have no TLS version in common")
        }
        policy.versions = low...high
        if !ofTLS12.isEmpty { policy.suites = ofTLS12 }
        for suite in ofTLS13 where !policy.tls13Suites.contains(suite) { policy.tls13Suites.append(suite) }
    }

    /// Whether a cipher suite is one of Java's that is never enabled here.
    private static func isOnlyInJava(_ suite: String) -> Bool {
        let pattern = #/TLS_(ECDHE?_(ECDSA|RSA)|DHE_(RSA|DSS)|RSA)_WITH_(AES_(128|256)_(GCM|CBC)|CHACHA20_POLY1305)_SHA(256|384)?/#
        return CipherSuite(rawValue: suite) == nil && (suite.wholeMatch(of: pattern) != nil || suite == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV")
    }
}
