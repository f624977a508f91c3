import Foundation
package import TransportSecurity

/// How a command connects to a cluster, in the terms of a Kafka client's properties file. ``ClientPropertiesFile`` reads and writes it.
package struct ClientProperties: Equatable, Sendable {
    package enum Key: String, CaseIterable, Sendable {
        case bootstrap = "bootstrap.servers"
        case clientID = "client.id"
        case mechanism = "sasl.mechanism"
        case user = "sasl.username"
        case password = "sasl.password"
        /// A file with the password, or with the token for OAUTHBEARER.
        case passwordFile = "martlet.password.file"
        case trustStore = "ssl.truststore.location"
        case trustStorePassword = "ssl.truststore.password"
        case trustedCertificates = "ssl.truststore.certificates"
        case keyStore = "ssl.keystore.location"
        case keyStorePassword = "ssl.keystore.password"
        case certificateChain = "ssl.keystore.certificate.chain"
        case keyText = "ssl.keystore.key"
        case keyFile = "ssl.key.location"
        case keyPassword = "ssl.key.password"
        case hostNameCheck = "ssl.endpoint.identification.algorithm"
        case tlsVersions = "ssl.enabled.protocols"
        case cipherSuites = "ssl.cipher.suites"

        static let secrets: [Key] = [.password, .trustStorePassword, .keyStorePassword, .keyText, .keyPassword]
        static let paths: [Key] = [.passwordFile, .trustStore, .keyStore, .keyFile]
        static let ofSASL: [Key] = [.mechanism, .user, .password, .passwordFile]
        static let ofTLS = allCases.filter { $0.rawValue.hasPrefix("ssl.") }
    }

    /// The file that the settings were read from; nil if they come from flags and variables alone.
    package var path: String?
    package var usesTLS = false
    package var usesSASL = false
    private var values: [Key: String] = [:]
    /// The contents of TLS files that were read on another machine.
    var fileContents: [Key: [UInt8]] = [:]

    package init() {}

    package subscript(key: Key) -> String? {
        get { values[key] }
        set { values[key] = newValue }
    }

    /// The value of `security.protocol`.
    package var securityProtocol: String { (usesSASL ? "SASL_" : "") + (usesTLS ? "SSL" : "PLAINTEXT") }

    package var hasSecrets: Bool { Key.secrets.contains { self[$0] != nil } }

    /// Makes the settings independent of the current directory.
    package mutating func makePathsAbsolute() {
        for key in Key.paths {
            if let path = self[key], !path.hasPrefix("/") { self[key] = FileManager.default.currentDirectoryPath + "/" + path }
        }
    }

    /// Nil for plaintext. Reads the TLS files.
    package func dialler() throws -> TLSDialler? {
        guard usesTLS else { return nil }
        var texts: [String: [UInt8]] = [:]
        // A PEM text goes by the name of its setting, which is what error messages then show.
        func name(ofText key: Key) -> String? {
            guard let text = fileContents[key] ?? self[key].map({ Array($0.utf8) }) else { return nil }
            let name = "\(key.rawValue) of \(path ?? "the client")"
            texts[name] = text
            return name
        }
        var authorities = self[.trustStore] ?? name(ofText: .trustStore) ?? name(ofText: .trustedCertificates)
        let key = self[.keyFile] ?? name(ofText: .keyFile) ?? name(ofText: .keyText)
        var identity: TLSFiles?
        if let certificate = self[.keyStore] ?? name(ofText: .keyStore) ?? name(ofText: .certificateChain) {
            identity = TLSFiles(certificate: certificate, key: key ?? certificate, keyPassword: self[.keyPassword])
            identity?.storePassword = self[.keyStorePassword]
        }
        for key in [Key.trustStore, .keyStore] {
            guard let file = self[key] else { continue }
            // A pipe can be read only once.
            let bytes = try texts[file] ?? TLSFiles.contents(of: file)
            texts[file] = bytes
            guard let text = try convertedJavaStore(bytes, of: key) else { continue }
            // One store can be both, so each use gets its own name.
            let name = "\(file) (\(key.rawValue))"
            texts[name] = text
            if key == .trustStore { authorities = name } else { identity = TLSFiles(certificate: name, key: name, keyPassword: nil) }
        }
        return try TLSDialler(
            authorities: authorities, password: self[.trustStorePassword], identity: identity, texts: texts, policy: try policy(),
            checksHostName: self[.hostNameCheck] != Self.noHostNameCheck)
    }

    /// The PEM text for the trust store or the key store; nil unless its bytes are a JKS store.
    func convertedJavaStore(_ bytes: [UInt8], of key: Key) throws -> [UInt8]? {
        guard key == .trustStore || key == .keyStore, let file = self[key], JavaKeyStore.isOne(bytes) else { return nil }
        let setting: Key = key == .trustStore ? .trustStorePassword : .keyStorePassword
        let store = try JavaKeyStore(bytes, path: file, password: self[setting], setting: setting.rawValue)
        return key == .trustStore ? try store.authorities() : try store.identity(keyPassword: self[.keyPassword])
    }

    static let noHostNameCheck = "none"

    /// A file gets the defaults of Kafka's clients, which is TLS 1.2 or later.
    func policy() throws(ConfigurationError) -> TLSPolicy? {
        guard let path else { return nil }
        var settings: [String: Setting] = [:]
        for key in [Key.tlsVersions, .cipherSuites] {
            settings[key.rawValue] = self[key].map { Setting(key: key.rawValue, value: $0, source: .file(path)) }
        }
        return try ListenerSettings(settings).policy(of: "client")
    }
}
