package import Authentication
package import Environment
import Foundation
package import TransportSecurity

/// The TLS and SASL settings for the source of a mirror, in a form that works on every node.
///
/// The command reads the files that a client's properties name, and sends their contents. A node never opens a path from these settings.
package struct SourceSettings: Sendable {
    private typealias Key = ClientProperties.Key

    /// The client credentials grant (RFC 6749, section 4.4), by librdkafka's names. A link outlives any single token.
    package enum OAuthKey: String, CaseIterable, Sendable {
        case endpoint = "sasl.oauthbearer.token.endpoint.url"
        case clientID = "sasl.oauthbearer.client.id"
        case secret = "sasl.oauthbearer.client.secret"
        case scope = "sasl.oauthbearer.scope"
        case extensions = "sasl.oauthbearer.extensions"

        /// The Java client's setting, its JAAS option, and Strimzi's.
        var otherNames: [String] {
            switch self {
            case .endpoint: ["oauth.token.endpoint.uri"]
            case .clientID: ["sasl.oauthbearer.client.credentials.client.id", "clientId", "oauth.client.id"]
            case .secret: ["sasl.oauthbearer.client.credentials.client.secret", "clientSecret", "oauth.client.secret"]
            case .scope: ["scope", "oauth.scope"]
            case .extensions: []
            }
        }
    }

    private static let protocolKey = "security.protocol"
    /// The names under which the contents of files are stored, in Base64.
    private static let files: [Key: String] = [
        .trustStore: "ssl.truststore.content", .keyStore: "ssl.keystore.content", .keyFile: "ssl.key.content",
    ]
    /// Enough for the CA bundle of an operating system.
    private static let fileBytesMax = 300 << 10

    package private(set) var properties = ClientProperties()
    package private(set) var oauth: [OAuthKey: String] = [:]

    /// Reads the files that a client's properties name.
    /// - Parameter usesTLS: turns TLS on, whatever the file says.
    package init(_ file: ClientPropertiesFile?, usesTLS: Bool) throws {
        if let file {
            properties = try file.properties()
            if mechanism == .oauthBearer { oauth = try file.oauthSettings() }
        }
        properties.usesTLS = properties.usesTLS || usesTLS
        if let file = properties[.passwordFile] { properties[.password] = try properties[.password] ?? PasswordText.read(file) }
        // While the settings still have the paths, an error names the file.
        _ = try properties.dialler()
        for key in Self.files.keys where properties.usesTLS {
            guard let file = properties[key] else { continue }
            let contents = try TLSFiles.contents(of: file)
            let bytes = try properties.convertedJavaStore(contents, of: key) ?? contents
            guard bytes.count <= Self.fileBytesMax else {
                throw ConfigurationError("\(file) is larger than \(Self.fileBytesMax >> 10) KiB: keep only the source's certificates in it")
            }
            properties.fileContents[key] = bytes
        }
        for key in Key.paths { properties[key] = nil }
        try checkSASL()
    }

    /// Reads what a link has stored.
    package init(_ security: SourceSecurity) throws(ConfigurationError) {
        let name = security.settings[Self.protocolKey] ?? "PLAINTEXT"
        properties.path = "the link"
        properties.usesSASL = name.hasPrefix("SASL_")
        properties.usesTLS = name.hasSuffix("SSL")
        guard properties.securityProtocol == name else { throw problem("\(Self.protocolKey) is not valid") }
        for key in storedKeys { properties[key] = security.settings[key.rawValue] }
        for key in OAuthKey.allCases { oauth[key] = security.settings[key.rawValue] }
        for (key, name) in Self.files {
            guard let text = security.settings[name] else { continue }
            guard let bytes = Data(base64Encoded: text) else { throw problem("\(name) is not Base64") }
            properties.fileContents[key] = Array(bytes)
        }
        try checkSASL()
    }

    /// What a link stores.
    package var security: SourceSecurity {
        var settings = [Self.protocolKey: properties.securityProtocol]
        for key in storedKeys { settings[key.rawValue] = properties[key] }
        for (key, value) in oauth { settings[key.rawValue] = value }
        for (key, name) in Self.files { settings[name] = properties.fileContents[key].map { Data($0).base64EncodedString() } }
        return SourceSecurity(settings)
    }

    /// Nil without SASL.
    package var mechanism: LoginMechanism? { properties[.mechanism].flatMap(LoginMechanism.init(name:)) }

    /// For the token endpoint. It trusts the source's CAs and the system's, because a provider is often public.
    package func providerDialler() throws -> TLSDialler {
        try properties.dialler()?.addingSystemAuthorities() ?? TLSDialler(authorities: nil)
    }

    private var storedKeys: [Key] {
        ((properties.usesSASL ? Key.ofSASL : []) + (properties.usesTLS ? Key.ofTLS : [])).filter { !Key.paths.contains($0) }
    }

    private func problem(_ why: String) -> ConfigurationError { ConfigurationError("\(properties.path ?? "the link"): \(why)") }

    private func checkSASL() throws(ConfigurationError) {
        guard properties.usesSASL else { return }
        switch mechanism {
        case nil:
            let known = LoginMechanism.all.map(\.name).joined(separator: ", ")
            throw problem("the SASL mechanism \(properties[.mechanism] ?? "") is not supported: set sasl.mechanism to one of \(known)")
        case .oauthBearer?:
            guard oauth[.endpoint] == nil ? properties[.password] != nil : oauth[.clientID] != nil && oauth[.secret] != nil else {
                throw problem(
                    "OAUTHBEARER needs \(OAuthKey.endpoint.rawValue): a provider's URL with a client id and secret, or file:TOKEN")
            }
        case .plain?, .scram?:
            guard properties[.user] != nil, properties[.password] != nil else {
                throw problem(
                    "it asks for SASL, but lacks the user or the password: set sasl.jaas.config, or sasl.username and sasl.password")
            }
        }
    }
}
