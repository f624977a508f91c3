import ArgumentParser
import ClusterTools
import KafkaClient
import NodeConfig
import NodeServer
import Platform

/// The root command.
@main
struct Martlet: AsyncParsableCommand {
    /// `packaging/stamp` overwrites the 32 bytes after the colon in the linked program, so that a new commit compiles nothing. They are
    /// read at run time because this target is not optimised.
    private static let stamp: StaticString = "martlet-commit:unknown                         "

    /// The commit that the program was built from; "unknown" after a plain `swift build`.
    static var commit: Substring { stamp.description.drop { $0 != ":" }.dropFirst().prefix { $0 != " " } }

    static let configuration = CommandConfiguration(
        commandName: "martlet",
        abstract: "A clustered Kafka-protocol server: no JVM, no ZooKeeper, one binary.",
        discussion: """
            Start a node:          martlet serve
            Create a topic:        martlet topics create orders --partitions 6
            Any Kafka client can then connect to 127.0.0.1:9092.
            """,
        version: "\(Release.version) (commit \(commit))",
        subcommands: [
            Serve.self, Settings.self, Health.self, Doctor.self, Cluster.self, Topics.self, Groups.self, TransactionsCommand.self,
            UsersCommand.self, AclsCommand.self, QuotasCommand.self, ArchiveCommand.self, MirrorCommandGroup.self,
            Produce.self, Consume.self, SchemasCommand.self,
            BenchCommand.self, KubernetesLabel.self, KubernetesRequest.self,
            Dump.self, DebugCommand.self, Simulate.self, ProfileCommand.self, VersionCommand.self,
        ])

    static func main() async {
        Signals.exitOnEarlyTermination()
        if !ProcessArguments.hide(from: SecretArguments.starts(in: CommandLine.arguments)) {
            Console.note("the secret arguments cannot be kept for `martlet health`: give them in a file or in environment variables")
        }
        if let script = KafkaScripts.script(at: CommandLine.arguments[0]) {
            exit(withError: ExitCode(await script.main(Array(CommandLine.arguments.dropFirst()))))
        }
        do {
            var command = try await asyncParseAsRoot(try CommandWords.arranged(Array(CommandLine.arguments.dropFirst()), for: self))
            if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
        } catch let failure as Console.Failure {
            failure.endProgram()
        } catch let error as CommandWords.Unknown {
            Console.note("Error: \(error)")
            exit(withError: ExitCode.validationFailure)
        } catch {
            let code = exitCode(for: error)
            if code == .success { exit(withError: error) }
            let text = ErrorText.isOfFoundation(error) ? "Error: \(ErrorText.message(for: error))" : fullMessage(for: error, columns: nil)
            // The client's errors quote names that clients chose, and are one line. Others, such as usage errors, may have several.
            if error is KafkaClientError { Console.note(text) } else if !text.isEmpty { Console.noteDocument(text) }
            exit(withError: code)
        }
    }
}
