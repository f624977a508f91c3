import Environment
import Foundation
import KafkaProtocol
import TextCoding

/// A Kafka client's properties file, with the names of the Java client or of librdkafka.
///
/// Settings that do not concern the connection are ignored. A file that may ask for protection which would not be applied is rejected.
package struct ClientPropertiesFile {
    private typealias Key = ClientProperties.Key

    private static let protocolKey = "security.protocol"
    private static let jaasKey = "sasl.jaas.config"

    /// The names that librdkafka and kcat use.
    private static let otherNames: [Key: String] = [
        .bootstrap: "metadata.broker.list", .mechanism: "sasl.mechanisms", .trustStore: "ssl.ca.location",
        .trustedCertificates: "ssl.ca.pem", .keyStore: "ssl.certificate.location", .certificateChain: "ssl.certificate.pem",
        .keyText: "ssl.key.pem",
    ]

    /// TLS settings that can be ignored safely. A store's content shows its type, and the newest common version of TLS is always used.
    private static let harmless: Set<String> = [
        protocolKey, "ssl.keystore.type", "ssl.truststore.type", "ssl.protocol", "ssl.keymanager.algorithm", "ssl.trustmanager.algorithm",
        "ssl.secure.random.implementation", "ssl.client.auth",
    ]

    /// Settings that would change which records a command reads, and the flags that replace them.
    private static let replaced = [("isolation.level", "--isolation"), ("group.id", "--group")]

    private let path: String
    private var entries: [String: String] = [:]

    package init(path: String) throws(ConfigurationError) {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw ConfigurationError("\(path) cannot be read: \(error)")
        }
        try self.init(text: text, path: path)
    }

    package init(text: String, path: String) throws(ConfigurationError) {
        self.path = path
        for entry in PropertiesText.entries(text) {
            // The message does not quote the line, which may be part of a password.
            guard !entry.key.isEmpty, entry.key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }),
                entry.key.first != "-"
            else {
                throw problem("line \(entry.line) is not KEY=VALUE; a value that continues on the next line needs a \\ at the line's end")
            }
            entries[entry.key] = entry.value
        }
    }

    /// One for each setting that has no effect, although the user may rely on it.
    package var warnings: [String] {
        Self.replaced.filter { entries[$0.0] != nil }.map { "\(path): \($0.0) has no effect here; martlet consume takes \($0.1)" }
    }

    package func properties() throws(ConfigurationError) -> ClientProperties {
        var properties = ClientProperties()
        properties.path = path
        (properties.usesSASL, properties.usesTLS) = try securityProtocol()
        for key in Key.allCases where properties.usesSASL || !Key.ofSASL.contains(key) {
            let text = try value(entries[key.rawValue] == nil ? Self.otherNames[key] ?? key.rawValue : key.rawValue)
            // An empty value means unset, but a store's password can be empty.
            properties[key] = text == "" && ![.trustStorePassword, .keyStorePassword, .hostNameCheck].contains(key) ? nil : text
        }
        try readTLS(&properties)
        if properties.usesSASL { try readSASL(&properties) }
        return properties
    }

    private func problem(_ why: String) -> ConfigurationError { ConfigurationError("\(path): \(why)") }

    private func value(_ name: String) throws(ConfigurationError) -> String? {
        guard let value = entries[name] else { return nil }
        guard WrittenText.isReadable(value) else {
            throw problem("\(name) has characters that cannot be decoded: save the file as UTF-8, not in a Windows encoding")
        }
        guard entries["config.providers"] == nil || !value.contains("${") else {
            throw problem("\(name) refers to a configuration provider with ${...}, which only Java can load: write the value itself")
        }
        return value
    }

    private func securityProtocol() throws(ConfigurationError) -> (usesSASL: Bool, usesTLS: Bool) {
        let allowed = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"
        switch try value(Self.protocolKey)?.uppercased() {
        case "PLAINTEXT"?: return (false, false)
        case "SSL"?: return (false, true)
        case "SASL_PLAINTEXT"?: return (true, false)
        case "SASL_SSL"?: return (true, true)
        case let other?: throw problem("\(Self.protocolKey)=\(other) is not valid: expected \(allowed)")
        case nil:
            // Kafka's clients would connect in plaintext, which is not what the author of such a file meant.
            guard let name = entries.keys.sorted().first(where: isAboutSecurity) else { return (false, false) }
            throw problem("it has \(name), but no \(Self.protocolKey): set that to \(allowed)")
        }
    }

    private func isAboutSecurity(_ name: String) -> Bool {
        guard !name.contains("schema.registry") else { return false }
        let words = name.lowercased().split { "._-".contains($0) }
        return words.contains { ["security", "ssl", "sasl"].contains($0) } || !Spelling.near(name, among: [Self.protocolKey]).isEmpty
            || ["SSL", "SASL_SSL", "SASL_PLAINTEXT"].contains(entries[name]?.uppercased())
    }

    private func readTLS(_ properties: inout ClientProperties) throws(ConfigurationError) {
        switch properties[.hostNameCheck]?.lowercased() {
        case nil, "https"?: properties[.hostNameCheck] = nil
        case ""?, ClientProperties.noHostNameCheck?: properties[.hostNameCheck] = ClientProperties.noHostNameCheck
        case let other?: throw problem("\(Key.hostNameCheck.rawValue)=\(other) is not valid: expected https, or an empty value")
        }
        guard properties.usesTLS else { return }
        // With this value, librdkafka looks for the system's CAs.
        if entries["ssl.ca.location"] == "probe", properties[.trustStore] == "probe" { properties[.trustStore] = nil }
        let known = Key.ofTLS.map(\.rawValue) + Self.otherNames.values + Self.harmless
        for (name, value) in entries.sorted(by: { $0.key < $1.key }) where !value.isEmpty && !known.contains(name) {
            let near = Spelling.suggestion(for: name, among: known.filter { $0.hasPrefix("ssl.") })
            // A misspelt trust store would silently become the system's CAs.
            guard name.hasPrefix("ssl.") || name.hasPrefix("security.") || (name.contains("store") && !near.isEmpty) else { continue }
            throw problem(
                "\(name) is not supported, and a connection without it could be less secure\(near.isEmpty ? ": remove it" : near)")
        }
        for (file, text) in [(Key.trustStore, Key.trustedCertificates), (.keyStore, .certificateChain), (.keyFile, .keyText)]
        where properties[file] != nil && properties[text] != nil {
            throw problem("it has both \(file.rawValue) and \(text.rawValue): remove one")
        }
        if properties[.keyFile] ?? properties[.keyText] != nil, properties[.keyStore] ?? properties[.certificateChain] == nil {
            throw problem("it has a private key, but no certificate: set \(Key.certificateChain.rawValue) or ssl.certificate.location")
        }
        _ = try properties.policy()
    }

    private func readSASL(_ properties: inout ClientProperties) throws(ConfigurationError) {
        // Kafka's default. A flag can still replace it.
        properties[.mechanism] = properties[.mechanism]?.uppercased() ?? "GSSAPI"
        if let url = try value("sasl.oauthbearer.token.endpoint.url"), url.hasPrefix("file:"), properties[.mechanism] == "OAUTHBEARER" {
            properties[.passwordFile] = URL(string: url)?.path
        }
        guard let line = try value(Self.jaasKey), !line.isEmpty else { return }
        let options: [String?]
        do throws(JaasText.Problem) {
            let all = try JaasText.options(line)
            options = [all["username"], all["password"], all["tokenauth"]]
        } catch {
            throw problem("\(Self.jaasKey) \(error)")
        }
        guard options[2]?.lowercased() != "true" else {
            throw problem("\(Self.jaasKey) has a delegation token, which martlet commands do not support: use a user and a password")
        }
        // The line may have lost its end, as it does if a continuation lacks its backslash.
        guard line.contains(";") else {
            throw problem("\(Self.jaasKey) must end with a semicolon; a value that continues on the next line needs a \\ at the line's end")
        }
        properties[.user] = options[0] ?? properties[.user]
        properties[.password] = options[1] ?? properties[.password]
    }

    /// The settings with which the Java client, Strimzi's login module or librdkafka would request OAUTHBEARER tokens.
    func oauthSettings() throws(ConfigurationError) -> [SourceSettings.OAuthKey: String] {
        var all = NameTable<String>()
        if let line = try value(Self.jaasKey), !line.isEmpty {
            do throws(JaasText.Problem) { all = try JaasText.options(line) } catch { throw problem("\(Self.jaasKey) \(error)") }
        }
        var settings: [SourceSettings.OAuthKey: String] = [:]
        let prefix = "extension_"
        let extensions = all.inOrder.filter { $0.name.hasPrefix(prefix) }.map { "\($0.name.dropFirst(prefix.count))=\($0.value)" }
        if !extensions.isEmpty { settings[.extensions] = extensions.joined(separator: ",") }
        for key in SourceSettings.OAuthKey.allCases {
            for name in [key.rawValue] + key.otherNames where settings[key] == nil { settings[key] = try value(name) ?? all[name] }
        }
        if settings[.endpoint]?.hasPrefix("file:") == true { settings[.endpoint] = nil }
        return settings
    }

    /// The file that has these settings.
    package static func text(of properties: ClientProperties) -> String {
        var lines = [(protocolKey, properties.securityProtocol)]
        for key in Key.allCases where key != .user && key != .password {
            guard properties.usesTLS || !Key.ofTLS.contains(key), properties.usesSASL || !Key.ofSASL.contains(key) else { continue }
            if let value = properties[key] { lines.append((key.rawValue, value)) }
        }
        // Only the quotes of a JAAS line keep the spaces around a password.
        let options = [("username", properties[.user]), ("password", properties[.password])].compactMap { name, value in
            value.map { "\(name)=\(JaasText.quoted($0))" }
        }
        if properties.usesSASL, !options.isEmpty {
            let module =
                switch properties[.mechanism] {
                case "PLAIN"?: "plain.PlainLoginModule"
                case "OAUTHBEARER"?: "oauthbearer.OAuthBearerLoginModule"
                default: "scram.ScramLoginModule"
                }
            lines.append((jaasKey, "org.apache.kafka.common.security.\(module) required \(options.joined(separator: " "));"))
        }
        return lines.map { PropertiesText.line($0.0, $0.1) }.joined()
    }
}
