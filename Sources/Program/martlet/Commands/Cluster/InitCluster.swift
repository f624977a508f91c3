import ArgumentParser
import ClusterTools
import Node
import NodeConfig
import TransportSecurity

struct InitCluster: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init", abstract: "Bootstrap a new cluster from nodes that are running with empty data directories.",
        discussion: """
            An empty node cannot tell whether it is new or has lost its disk, so it waits. Run this command once for a new cluster, on \
            any one node in peers. It waits until all nodes in peers are connected. It is safe to repeat, and refuses if the node finds \
            an existing cluster. Never run it for a node that replaces another, or that you add.

            It needs write access to the node's data directory, which it finds as martlet serve does, or else the node's admin.token.

            EXAMPLES
              martlet cluster init --data-dir /var/lib/martlet
              martlet cluster init --config /etc/martlet/martlet.yaml
              martlet cluster init --admin broker1.example.com:9095 --admin-token-file token
            """)

    @Option(help: ArgumentHelp("The node's data directory. Default: from the settings.", valueName: "directory"), completion: .directory)
    var dataDir: String?

    @Option(
        help: ArgumentHelp("The node's configuration file. Default: $MARTLET_CONFIG.", valueName: "file"), completion: .file())
    var config: String?

    @Option(help: ArgumentHelp("The node's admin address, with SSL:// for TLS. It replaces the data directory.", valueName: "host:port"))
    var admin: String?

    @Option(help: ArgumentHelp("The file that holds the node's admin.token.", valueName: "file"), completion: .file())
    var adminTokenFile: String?

    @Option(
        help: ArgumentHelp("The CA of the admin port's certificate. Default: the system's trusted CAs.", valueName: "file"),
        completion: .file())
    var tlsCa: String?

    @Option(help: ArgumentHelp("How long to wait for the nodes.", valueName: "seconds"))
    var timeout: Double = 60

    private static let interval: Duration = .milliseconds(100)
    /// After this long, the command says what it is waiting for.
    private static let silenceMax: Duration = .seconds(5)

    func validate() throws {
        guard timeout > 0, timeout <= 86_400 else {
            throw ValidationError("--timeout \(timeout): expected more than 0 and at most 86400 seconds")
        }
        guard [dataDir, config, admin].count(where: { $0 != nil }) <= 1 else {
            throw ValidationError("--data-dir, --config and --admin are alternatives: give only one of them")
        }
        guard (admin == nil) == (adminTokenFile == nil) else { throw ValidationError("--admin and --admin-token-file need each other") }
        guard tlsCa == nil || admin?.uppercased().hasPrefix(Self.tlsPrefix) == true else {
            throw ValidationError("--tls-ca needs --admin \(Self.tlsPrefix)HOST:PORT")
        }
    }

    func run() async throws {
        let node = try makeTarget()
        let began = ContinuousClock.now
        var status = try await node.request()
        let hadCluster = status.state == .bootstrapped
        var shown: String?
        while status.state == .waiting, ContinuousClock.now - began < .seconds(timeout) {
            if ContinuousClock.now - began > Self.silenceMax, shown != status.message {
                shown = status.message
                Console.note(status.message)
            }
            try await Task.sleep(for: Self.interval)
            status = try await node.request()
        }
        switch status.state {
        case .bootstrapped:
            Console.line(hadCluster ? "\(status.message) exists already; nothing was changed" : "bootstrapped \(status.message)")
        case .refused: throw CommandRefusal(status.message)
        case .waiting: throw CommandRefusal("timed out: \(status.message). The command is safe to repeat")
        }
    }

    private static let tlsPrefix = "SSL://"

    private func makeTarget() throws -> any InitTarget {
        if let admin, let adminTokenFile {
            let usesTLS = admin.uppercased().hasPrefix(Self.tlsPrefix)
            guard let address = HostPort(admin.dropFirst(usesTLS ? Self.tlsPrefix.count : 0)), address.port != 0 else {
                throw ValidationError("--admin \(admin): expected HOST:PORT or \(Self.tlsPrefix)HOST:PORT")
            }
            let tls = usesTLS ? try TLSDialler(authorities: tlsCa) : nil
            return AdminInitTarget(address: address, token: try AdminToken.read(adminTokenFile), tls: tls)
        }
        if let dataDir { return DirectoryInitTarget(directory: dataDir) }
        let running = config == nil ? try ContainerNode.options() : nil
        return DirectoryInitTarget(directory: try (running ?? ServeOptions.gather(config: config, flags: [])).dataDirectory)
    }
}
