import ArgumentParser
import Authentication
import ClusterTools
import Environment
import NodeConfig
import Synchronization

/// Decides which cluster a command connects to, and how.
///
/// The first of these that is given chooses the cluster: `--profile` or `--command-config`; `--bootstrap`; `MARTLET_PROFILE` or
/// `MARTLET_BOOTSTRAP`; the current profile. Flags override single settings of a file. Variables never do, and a profile does not apply to
/// an address from elsewhere unless `--profile` names it, so that one cluster's credentials are not sent to another.
struct ClusterChoice: Hashable, Sendable {
    static let mechanism = LoginMechanism.scram(.sha512)

    /// A command asks more than once, but a pipe such as `--command-config <(...)` can be read only once, and the current profile can
    /// change.
    private static let decided = Mutex<[ClusterChoice: ClusterTarget]>([:])

    var bootstrap: String?
    var profile: String?
    var commandConfig: String?
    var tlsCA: String?
    var tlsCertificate: String?
    var tlsKey: String?
    var user: String?
    var passwordFile: String?
    var mechanism: LoginMechanism?
    var environment: [String: String]

    /// On first use, it says on standard error which cluster was chosen, unless the command line shows that.
    func target() throws -> ClusterTarget {
        if let target = Self.decided.withLock({ $0[self] }) { return target }
        let (target, notes) = try decide()
        for note in notes { Console.note(note) }
        Self.decided.withLock { $0[self] = target }
        return target
    }

    private func decide() throws -> (ClusterTarget, notes: [String]) {
        let store = ProfileStore(environment: environment)
        let variable = environment["MARTLET_BOOTSTRAP"]
        let implied = try impliedProfile(store)
        var notes: [String] = []
        var properties = ClientProperties()
        if let commandConfig {
            let file = try ClientPropertiesFile(path: commandConfig)
            properties = try file.properties()
            notes = file.warnings
        } else if let name = profile ?? implied {
            properties = try store.read(name)
        }

        let nodes: Bootstrap
        if let bootstrap {
            nodes = try Bootstrap(bootstrap, from: "--bootstrap")
        } else if let path = properties.path, let text = properties[.bootstrap] {
            nodes = try Bootstrap(text, from: "\(path): bootstrap.servers")
            if let implied { notes.append("using profile \(implied) (\(nodes))") }
            if let commandConfig, variable != nil { notes.append("using \(nodes) from \(commandConfig), not MARTLET_BOOTSTRAP") }
        } else if let variable, profile ?? implied == nil {
            nodes = try Bootstrap(variable, from: "MARTLET_BOOTSTRAP")
            if store.hasCurrent, environment["MARTLET_PROFILE"] == nil {
                notes.append("using \(nodes) from MARTLET_BOOTSTRAP, not the current profile")
            }
        } else if let path = properties.path {
            throw ValidationError("\(path) has no bootstrap.servers: give the cluster's address with --bootstrap")
        } else {
            nodes = try Bootstrap(NodeDefaults.clientAddress, from: "the default address")
        }
        properties[.bootstrap] = nodes.description
        // Nothing turns off the TLS that a file asks for, not even PLAINTEXT:// before the address.
        properties.usesTLS = properties.usesTLS || nodes.speaksTLS || tlsCA != nil || tlsCertificate != nil
        applyTLS(&properties)
        try applySASL(&properties)
        return (ClusterTarget(addresses: nodes.addresses, properties: properties), notes)
    }

    /// The profile that applies although the command line does not name it.
    private func impliedProfile(_ store: ProfileStore) throws -> String? {
        guard profile == nil, commandConfig == nil, bootstrap == nil else { return nil }
        let hasAddress = environment["MARTLET_BOOTSTRAP"] != nil
        guard let name = environment["MARTLET_PROFILE"] else { return hasAddress ? nil : try store.current() }
        guard !name.isEmpty else { return nil }
        guard !hasAddress else {
            throw ValidationError("both MARTLET_PROFILE and MARTLET_BOOTSTRAP are set: unset one, or choose with --profile or --bootstrap")
        }
        return name
    }

    private func applyTLS(_ properties: inout ClientProperties) {
        // `martlet serve` uses the same variables, so they do not turn TLS on.
        if properties.path == nil {
            func variable(_ key: OwnKey) -> String? { environment[key.environmentName].flatMap { $0.isEmpty ? nil : $0 } }
            properties[.trustStore] = variable(.tlsCA)
            properties[.keyStore] = variable(.tlsCertificate)
            properties[.keyFile] = variable(.tlsKey)
        }
        if let tlsCA {
            for key in [ClientProperties.Key.trustedCertificates, .trustStorePassword] { properties[key] = nil }
            properties[.trustStore] = tlsCA
        }
        if let tlsCertificate {
            for key in [ClientProperties.Key.certificateChain, .keyStorePassword, .keyFile, .keyText, .keyPassword] {
                properties[key] = nil
            }
            properties[.keyStore] = tlsCertificate
        }
        if let tlsKey {
            properties[.keyText] = nil
            properties[.keyFile] = tlsKey
        }
        // A key is of no use without its certificate.
        if properties[.keyStore] ?? properties[.certificateChain] == nil { properties[.keyFile] = nil }
    }

    private func applySASL(_ properties: inout ClientProperties) throws {
        let isRequired = properties.usesSASL
        if let user, let saved = properties[.user], user != saved {
            // The file's password is that of another user.
            for key in [ClientProperties.Key.password, .passwordFile] { properties[key] = nil }
        }
        if let passwordFile {
            properties[.password] = nil
            properties[.passwordFile] = passwordFile
        }
        properties[.user] = user ?? properties[.user] ?? (isRequired || properties.path == nil ? environment["MARTLET_USER"] : nil)
        properties[.mechanism] = mechanism?.name ?? properties[.mechanism] ?? Self.mechanism.name
        let path = properties.path ?? ""
        guard let mechanism = properties[.mechanism].flatMap(LoginMechanism.init(name:)) else {
            let name = properties[.mechanism] == "GSSAPI" ? "GSSAPI (Kerberos, and Kafka's default)" : properties[.mechanism] ?? ""
            let known = LoginMechanism.all.map(\.name).joined(separator: ", ")
            throw ConfigurationError("\(path): the SASL mechanism \(name) is not supported: set sasl.mechanism to one of \(known)")
        }
        properties.usesSASL = properties[.user].map { !$0.isEmpty } ?? (mechanism == .oauthBearer)
        guard properties.usesSASL || !isRequired else {
            throw ConfigurationError("\(path) asks for SASL, but names no user: set sasl.jaas.config, or give --user")
        }
    }
}
