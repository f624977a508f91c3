import ArgumentParser
import HTTPFetch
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
        let running = config == nil && admin == nil ? try ContainerNode.options() : nil
        let options = try (running ?? ServeOptions.gather(config: config, flags: flags)).admin
        let address = options.listen.dialled
        // Readiness is no secret, so any certificate is accepted. A node that requires client certificates accepts its own.
        let tls = try options.tls.map { try TLSDialler.trustingAnybody(as: $0.policy.peerCertificate == .none ? nil : $0.files) }
        let response: HTTPCall.Response
        do throws(HTTPCall.Failure) {
            response = try await HTTPCall("/ready", host: address.host, port: Int(address.port), tls: tls, timeout: .seconds(timeout))
                .send()
        } catch {
            throw HTTPCall.Failure.other("the request to the admin port at \(address) failed: \(error)")
        }
        Console.document(response.text)
        if response.status != 200 { throw ExitCode.failure }
    }
}

extension HostPort {
    /// The address at which this machine reaches the listener. A wildcard address becomes 127.0.0.1, because IPv6 may be off.
    var dialled: HostPort { isOnAllAddresses ? HostPort(host: "127.0.0.1", port: port) : self }
}
