import ArgumentParser
import Authentication
import ClusterTools
import KafkaClient
import NodeConfig

/// The name of the option that takes a properties file for the cluster.
protocol PropertiesFlag: Sendable { static var name: String { get } }

enum CommandConfigFlag: PropertiesFlag { static let name = "command-config" }

/// For the commands in which `--command-config` describes the source of a mirror.
enum LocalConfigFlag: PropertiesFlag { static let name = "local-config" }

typealias ClusterOptions = ConnectionOptions<CommandConfigFlag>

/// The connection options of every command that talks to a cluster. ``ClusterChoice`` combines them with the variables and the profile.
struct ConnectionOptions<File: PropertiesFlag>: ParsableArguments {
    /// The names of the options. Each takes a value.
    static var names: Set<String> {
        [
            "-b", "--bootstrap", "--bootstrap-server", "--brokers", "--profile", "--\(File.name)", "--tls-ca", "--tls-certificate",
            "--tls-key", "--user",
            "--password-file", "--mechanism", "--timeout",
        ]
    }

    @Option(
        name: [.short, .long, .customLong("bootstrap-server"), .customLong("brokers")],
        help: ArgumentHelp(
            "Bootstrap servers, separated by commas; SSL://HOST:PORT for TLS. Default: $MARTLET_BOOTSTRAP, else the current profile, else "
                + "127.0.0.1:9092.", valueName: "host:port"))
    var bootstrap: String?

    @Option(
        help: ArgumentHelp("Connect with this profile's settings; see `martlet profile`. Default: $MARTLET_PROFILE.", valueName: "name"))
    var profile: String?

    @Option(
        name: .customLong(File.name),
        help: ArgumentHelp("Connect with the settings in a Kafka client's properties file. Other flags override them.", valueName: "file"),
        completion: .file())
    var commandConfig: String?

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

    @Option(
        help: ArgumentHelp(
            "The SASL mechanism: \(LoginMechanism.all.map(\.name).joined(separator: ", ")). Default: \(ClusterChoice.mechanism.name).",
            valueName: "name"))
    var mechanism: LoginMechanism?

    @Option(help: ArgumentHelp("How long to try before giving up.", valueName: "seconds"))
    var timeout: Double = 30

    func validate() throws {
        guard timeout > 0, timeout <= 86_400 else {
            throw ValidationError("--timeout \(timeout): expected more than 0 and at most 86400 seconds")
        }
        guard profile == nil || commandConfig == nil else { throw ValidationError("give either --profile or --\(File.name), not both") }
        if let bootstrap { _ = try Bootstrap(bootstrap, from: "--bootstrap") }
    }

    func choice(environment: [String: String] = Variables.ofProcess) -> ClusterChoice {
        ClusterChoice(
            bootstrap: bootstrap, profile: profile, commandConfig: commandConfig, tlsCA: tlsCa, tlsCertificate: tlsCertificate,
            tlsKey: tlsKey, user: user, passwordFile: passwordFile, mechanism: mechanism, environment: environment)
    }

    /// The bootstrap servers.
    func addresses(environment: [String: String] = Variables.ofProcess) throws -> [BrokerAddress] {
        try choice(environment: environment).target().addresses
    }

    /// The client's options. Reads the TLS files, and may prompt for a password.
    func client(environment: [String: String] = Variables.ofProcess) throws -> ClientOptions {
        let target = try choice(environment: environment).target()
        var options = ClientOptions()
        options.clientID = target.properties[.clientID] ?? options.clientID
        options.requestTimeout = .seconds(timeout)
        options.retryTimeout = .seconds(timeout)
        options.waits = { [timeout] in
            Console.note("\(target.explained($0)); trying again, for up to \(Int(timeout.rounded(.up))) s (--timeout)")
        }
        options.tls = try target.properties.dialler()
        options.login = try target.login(environment)
        return options
    }

    /// Like ``client(environment:)``, but also finds out which form of `MARTLET_PASSWORD` the cluster accepts.
    ///
    /// Spaces and quotes around it may be part of the password, or remains of a file for `docker run --env-file`.
    func settledClient() async throws -> ClientOptions {
        var options = try client()
        guard let password = options.login?.password, password == Variables.ofProcess[Variables.password],
            Variables.bare(password) != password
        else { return options }
        let client = KafkaClient(bootstrap: try addresses(), options: options)
        do throws(KafkaClientError) {
            _ = try await client.connection(to: .any)
        } catch {
            // The command reports any other error when it connects.
            if error.code == .saslAuthenticationFailed, let login = options.login {
                options.login = ClientLogin(user: login.user, password: Variables.bare(password), mechanism: login.mechanism)
            }
        }
        await client.close()
        return options
    }

    /// The options for a command that opens its own connections, after a check of the bootstrap servers.
    func checkedClient() async throws -> ClientOptions {
        var options = try await withClient { $0.options }
        // A benchmark opens thousands of connections at once.
        options.handshakeTimeout = nil
        return options
    }

    /// Runs `body` with a client, which is closed afterwards.
    ///
    /// - Parameter failingOver: whether to give up early on a node that returns no metadata. `body` must then retry its lookups.
    func withClient<Value>(failingOver: Bool = false, _ body: (KafkaClient) async throws -> Value) async throws -> Value {
        let target = try choice().target()
        var options = try await settledClient()
        options.handshakeTimeout = options.connectTimeout
        if failingOver { options.metadataTimeout = min(options.requestTimeout, max(.seconds(2), options.requestTimeout / 3)) }
        let client = KafkaClient(bootstrap: target.addresses, options: options)
        do {
            try await BootstrapCheck.run(client, bootstrap: target.addresses)
            let value = try await body(client)
            await client.close()
            return value
        } catch {
            await client.close()
            if case .closed? = error as? KafkaClientError, let reason = await RecoveryProbe.explain(target.addresses, options) {
                throw KafkaClientError.invalid(reason)
            }
            throw (error as? KafkaClientError).map(target.explained) ?? error
        }
    }
}
