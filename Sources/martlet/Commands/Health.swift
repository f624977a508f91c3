import AdminAPI
import ArgumentParser
import NodeConfig
import TransportSecurity

struct Health: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check whether the node on this machine is ready for clients.",
        discussion: """
            For the health checks of containers and service managers. Exits with status 0 if the node is ready. Otherwise it prints \
            the reason and exits with status 1. It finds the node's admin port from the environment and the configuration file, as \
            martlet serve does.

            EXAMPLES
              martlet health
              martlet health --admin 127.0.0.1:9105
              until martlet health; do sleep 1; done
            """)

    @Option(help: ArgumentHelp("The configuration file: YAML or Kafka's server.properties. Default: $MARTLET_CONFIG.", valueName: "file"))
    var config: String?

    @Option(help: ArgumentHelp("The node's admin address. Default: from the settings, else 127.0.0.1:9095.", valueName: "host:port"))
    var admin: String?

    @Option(help: ArgumentHelp("How long to wait for the response.", valueName: "seconds"))
    var timeout: Double = 3

    func validate() throws {
        guard timeout > 0, timeout <= 3600 else {
            throw ValidationError("--timeout \(timeout): expected more than 0 and at most 3600 seconds")
        }
    }

    func run() async throws {
        // Skip the check that the admin port is protected: that is the node's concern, not this command's.
        let flags = [(OwnKey.adminListen, admin), (.adminSecurity, admin.map { _ in "open" })].compactMap { key, value in
            value.map { Setting(key: key.rawValue, value: $0, source: .flag("--admin")) }
        }
        let options = try ServeOptions.gather(config: config, flags: flags).admin
        let address = options.listen.dialled
        let secure = try options.tls.map { try Self.secure($0, address.host) }
        let answer: HTTPAnswer
        do throws(HTTPAnswer.Missing) {
            answer = try await .get("/ready", host: address.host, port: Int(address.port), secure: secure, patience: .seconds(timeout))
        } catch {
            throw HTTPAnswer.Missing("the request to the admin port at \(address) failed: \(error)")
        }
        Console.line(answer.text)
        if !answer.isGood { throw ExitCode.failure }
    }

    /// Health is not secret, so the server's certificate is not verified. If the node requires a client certificate, present the node's
    /// own.
    private static func secure(_ tls: TLSOptions, _ host: String) throws(TLSProblem) -> HTTPAnswer.Secure {
        let dialler = try TLSDialler.trustingAnybody(as: tls.policy.peerCertificate == .none ? nil : tls.files)
        return { channel, failed in try dialler.secure(channel, host: host, secured: { _ in }, failed: failed) }
    }
}

extension HostPort {
    /// The address at which this machine reaches the listener. A wildcard address becomes the loopback address.
    var dialled: HostPort {
        switch host {
        case "0.0.0.0": HostPort(host: "127.0.0.1", port: port)
        case "::", "0:0:0:0:0:0:0:0": HostPort(host: "::1", port: port)
        default: self
        }
    }
}
