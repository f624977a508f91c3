import ArgumentParser
import ClusterTools
import DisplayText
import KafkaProtocol
import PeerCalls

struct MirrorCommandGroup: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror", abstract: "Copy another cluster's topics with the same offsets, to migrate or as a standby.",
        discussion: """
            A link copies topics from a source, which is Kafka 2.8 or later, or Martlet. Send these commands to the cluster that copies.

            EXAMPLES
              martlet mirror create old --from kafka.example.com:9092 --command-config old.properties --topics 'orders.*'
              martlet mirror status old
              martlet mirror promote old --execute
            """,
        subcommands: [
            CreateMirror.self, ShowMirrorStatus.self, UpdateMirror.self, PromoteMirror.self, RevertMirror.self, ReverseMirror.self,
            MoveMirrorGroup.self, RecopyMirror.self, FenceMirrorSource.self, DeleteMirror.self,
        ], aliases: ["mirrors"])
}

/// Prints the results of the mirror commands.
struct MirrorOutput: ParsableArguments {
    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table
    @Flag(help: "The same as --output json.") var json = false

    private struct Printed: Encodable {
        var error: String?
        var isDryRun: Bool
        var message: String
        var topics: [String]
        var findings: [MirrorFinding]
    }

    var isJSON: Bool { json || output == .json }

    /// Performs the operation, and prints its reply.
    /// - Parameter next: how to carry out a dry run.
    /// - Throws: if the operation fails, or if a dry run finds that it would.
    func run(
        _ operation: MirrorOperation, on cluster: ConnectionOptions<some PropertiesFlag>, isDryRun: Bool = false,
        next: String = "add --execute"
    ) async throws {
        let reply = try await cluster.withClient { try await MirrorAdminClient($0).perform(operation) }
        try show(reply, isDryRun: isDryRun, next: next)
    }

    func show(_ reply: MirrorReply, isDryRun: Bool, next: String) throws {
        let error = reply.code.isNone ? nil : reply.code.name
        if isJSON {
            try Console.json(
                Printed(error: error, isDryRun: isDryRun, message: reply.message, topics: reply.topics, findings: reply.findings))
        } else {
            if error == nil { Console.line(reply.message) }
            for topic in reply.topics where error == nil { Console.line("  \(topic.plain())") }
            Self.print(reply.findings)
            if let error {
                Console.note("Error: \(reply.message.isEmpty ? reply.code.message : reply.message) (\(error))")
            } else if isDryRun {
                Console.note("this was a dry run, and nothing was changed: \(next)")
            }
        }
        if error != nil { throw ExitCode.failure }
    }

    static func print(_ findings: [MirrorFinding]) {
        for finding in findings {
            Console.line("\(finding.severity): \(finding.text.plain()) [\(finding.code.plain())]")
            if !finding.remedy.isEmpty { Console.line("   -> \(finding.remedy.plain())") }
        }
    }
}
