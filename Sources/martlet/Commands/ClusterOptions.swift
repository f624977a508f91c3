import ArgumentParser
import Authentication
import Environment
import Foundation
import KafkaClient
import NodeConfig
import TransportSecurity

/// The connection options of every command that talks to a cluster.
struct ClusterOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Bootstrap servers, separated by commas; SSL://HOST:PORT for TLS. Default: $MARTLET_BOOTSTRAP, else "
                + "127.0.0.1:9092.", valueName: "host:port"))
    var bootstrap: String?

    @Option(
        help: ArgumentHelp(
            "The CAs that issue the nodes' certificates, a PEM file. Default: $MARTLET_TLS_CA, else the system's trusted CAs.",
            valueName: "file"))
    var tlsCa: String?

    @Option(help: ArgumentHelp("This client's certificate, a PEM file. Default: $MARTLET_TLS_CERTIFICATE.", valueName: "file"))
    var tlsCertificate: String?

    @Option(help: ArgumentHelp("The certificate's private key. Default: $MARTLET_TLS_KEY, else in the same file.", valueName: "file"))
    var tlsKey: String?

    @Option(help: ArgumentHelp("The user to authenticate as. Default: $MARTLET_USER, else no SASL authentication.", valueName: "name"))
    var user: String?

    @Option(
        help: ArgumentHelp(
            "A file with the user's password, or with the token for OAUTHBEARER. Default: $MARTLET_PASSWORD, else a prompt.",
            valueName: "file"))
    var passwordFile: String?

    @Option(help: ArgumentHelp("The SASL mechanism: \(LoginMechanism.all.map(\.name).joined(separator: ", ")).", valueName: "name"))
    var mechanism = LoginMechanism.scram(.sha512)

    @Option(help: ArgumentHelp("How long to try before giving up.", valueName: "seconds"))
    var timeout: Double = 30

    /// The name that Kafka's tools have for `--bootstrap`.
    @Option(help: .private) var bootstrapServer: String?

    /// An option of Kafka's tools, which is rejected with advice.
    @Option(help: .private) var commandConfig: String?

    func validate() throws {
        guard commandConfig == nil else {
            throw ValidationError(
                "--command-config is not supported: use --user, --password-file and --mechanism for SASL, "
                    + "and SSL://HOST:PORT, --tls-ca and --tls-certificate for TLS")
        }
        guard timeout > 0, timeout <= 86_400 else {
            throw ValidationError("--timeout \(timeout): expected more than 0 and at most 86400 seconds")
        }
        _ = try addresses()
    }

    /// The bootstrap servers.
    func addresses(environment: [String: String] = Variables.ofProcess) throws -> [BrokerAddress] {
        try nodes(environment).addresses
    }

    private func nodes(_ environment: [String: String]) throws -> Bootstrap {
        let (text, source) =
            if let bootstrap = bootstrap ?? bootstrapServer { (bootstrap, "--bootstrap") } else {
                (environment["MARTLET_BOOTSTRAP"] ?? NodeDefaults.clientAddress, "MARTLET_BOOTSTRAP")
            }
        guard let nodes = Bootstrap(text) else {
            throw ValidationError("\(source) \(text): expected HOST:PORT, for instance 127.0.0.1:9092, or SSL://HOST:PORT for TLS")
        }
        return nodes
    }

    /// The client's options. Reads the TLS files.
    func client(environment: [String: String] = Variables.ofProcess) throws -> ClientOptions {
        var options = ClientOptions()
        options.requestTimeout = .seconds(timeout)
        options.retryTimeout = .seconds(timeout)
        options.waits = { [timeout] in Console.note("\($0); trying again, for up to \(Int(timeout.rounded(.up))) s (--timeout)") }
        options.login = try login(environment)
        // `martlet serve` uses the same TLS variables, so they may be set although this client connects to a plaintext listener.
        guard try nodes(environment).speaksTLS || tlsCa != nil || tlsCertificate != nil else { return options }
        func variable(_ key: OwnKey) -> String? { environment[key.environmentName].flatMap { $0.isEmpty ? nil : $0 } }
        options.tls = try TLSDialler(
            authorities: tlsCa ?? variable(.tlsCA), certificate: tlsCertificate ?? variable(.tlsCertificate),
            key: tlsKey ?? (tlsCertificate == nil ? variable(.tlsKey) : nil))
        return options
    }

    private func login(_ environment: [String: String]) throws -> ClientLogin? {
        let isByToken = mechanism == .oauthBearer
        guard let user = user ?? environment["MARTLET_USER"] ?? (isByToken ? "the token's user" : nil), !user.isEmpty else { return nil }
        let password =
            if let passwordFile { try Password.read(passwordFile) } else {
                try environment["MARTLET_PASSWORD"] ?? Password.ask(isByToken ? "Token" : "Password for \(user)")
            }
        return ClientLogin(user: user, password: password, mechanism: mechanism)
    }

    /// Runs `body` with a client, which is closed afterwards.
    func withClient<Value>(_ body: (KafkaClient) async throws -> Value) async throws -> Value {
        let client = KafkaClient(bootstrap: try addresses(), options: try client())
        do {
            let value = try await body(client)
            await client.close()
            return value
        } catch {
            await client.close()
            throw error
        }
    }
}
