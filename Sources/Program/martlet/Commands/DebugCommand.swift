import ArgumentParser
import ClusterTools
import Foundation
import KafkaClient
import NodeConfig
import TransportSecurity

struct DebugCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "debug", abstract: "Collect information for troubleshooting.",
        discussion: """
            EXAMPLES
              martlet debug bundle
            """,
        subcommands: [CollectBundle.self])
}

struct CollectBundle: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bundle", abstract: "Collect the profiles, status, settings, metrics and recent log of every node into one file.",
        discussion: """
            It reads them from the nodes' admin ports. The settings include the dynamic ones of nodes, topics and groups. The file has \
            no records and no secrets, but it names hosts, topics, groups and users. If something is missing, the command still writes \
            the file, says what it lacks, and exits with status 1.

            EXAMPLES
              martlet debug bundle
              martlet debug bundle --admin host1:9095,host2:9095,host3:9095 --admin-token-file token --seconds 30
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(help: ArgumentHelp("The admin addresses of all nodes. Default: port 9095 of each node's host.", valueName: "host:port,..."))
    var admin: String?

    @Option(
        help: ArgumentHelp(
            "The file that holds the nodes' admin token. Repeat it if each address in --admin has its own.", valueName: "file"),
        completion: .file())
    var adminTokenFile: [String] = []

    @Flag(help: "The admin ports use TLS. The command trusts and presents the same certificates as for the bootstrap servers.")
    var adminTls = false

    @Option(help: "How long to profile, from 1 to 60.") var seconds = 10

    @Option(help: ArgumentHelp("The file to create. It must not exist.", valueName: "file"), completion: .file())
    var file = "martlet-bundle.tar.gz"

    func validate() throws {
        guard (1...60).contains(seconds) else { throw ValidationError("--seconds \(seconds): expected 1 to 60") }
        guard try [0, 1, addresses()?.count].contains(adminTokenFile.count) else {
            throw ValidationError("--admin-token-file: expected one file, or one for each address in --admin")
        }
    }

    func run() async throws {
        let access = DebugBundle.Access(
            tokens: try adminTokenFile.map { try AdminToken.read($0) }, tls: adminTls ? try dialler() : nil,
            timeout: .seconds(cluster.timeout))
        guard !FileManager.default.fileExists(atPath: file) else { throw ConfigurationError("\(file) exists: choose another --file") }
        var bundle = DebugBundle()
        do {
            bundle.add(try await cluster.withClient { try await $0.report() })
        } catch {
            // A cluster that serves no client may be the very problem, and its admin ports still respond.
            guard admin != nil else {
                Console.note("to collect from nodes that serve no client, list their admin ports in --admin")
                throw error
            }
            bundle.noteMissingReport(error)
        }
        await bundle.addNodes(at: try addresses() ?? bundle.defaultAddresses, seconds: seconds, access)
        try write(try bundle.finish())
        for problem in bundle.problems { Console.note(problem) }
        Console.line(bundle.problems.isEmpty ? "wrote \(file)" : "wrote \(file), which is incomplete")
        if !bundle.problems.isEmpty { throw ExitCode.failure }
    }

    private func addresses() throws -> [HostPort]? {
        try admin?.split(separator: ",", omittingEmptySubsequences: false).map { text in
            guard let address = HostPort(text) else { throw ValidationError("--admin: expected HOST:PORT, separated by commas") }
            return address
        }
    }

    private func dialler() throws -> TLSDialler? {
        var properties = try cluster.choice().target().properties
        properties.usesTLS = true
        return try properties.dialler()
    }

    /// Only the owner may read the file.
    private func write(_ bytes: [UInt8]) throws {
        let descriptor = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw ConfigurationError("\(file) cannot be created: \(String(cString: strerror(errno)))") }
        try FileHandle(fileDescriptor: descriptor, closeOnDealloc: true).write(contentsOf: bytes)
    }
}
