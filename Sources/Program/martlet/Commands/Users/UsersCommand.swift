import ArgumentParser
import Authentication
import ClusterTools
import KafkaClient

struct UsersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "users", abstract: "Manage SCRAM users and their passwords.",
        discussion: """
            Users authenticate on SASL_SSL and SASL_PLAINTEXT listeners. See docs/operate/security.md.

            EXAMPLES
              martlet users set alice
              martlet users set alice < password.txt
              martlet users list
              martlet users delete alice
            """,
        subcommands: [ListUsers.self, SetUser.self, DeleteUser.self], aliases: ["user"])
}

struct ListUsers: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the users and their SASL mechanisms.",
        discussion: """
            SASL/PLAIN users are defined in the nodes' settings and are not listed here.

            EXAMPLES
              martlet users list --output json
            """)

    @OptionGroup var cluster: ClusterOptions

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var user: String
        var mechanisms: [String]
    }

    func run() async throws {
        let users = try await cluster.withClient { client in try await client.users() }
        let lines = users.map { user in Line(user: user.name, mechanisms: user.mechanisms.map(\.mechanism.name)) }
        switch output {
        case .json: try Console.json(lines)
        case .table: Console.table(["USER", "MECHANISMS"], lines.map { [$0.user, $0.mechanisms.joined(separator: ", ")] })
        }
    }
}

struct SetUser: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Create a user, or change a user's password.",
        discussion: """
            The command prompts for the password, or reads the first line of standard input. Connections that are already \
            authenticated stay open.

            EXAMPLES
              martlet users set alice
              martlet users set alice --only SCRAM-SHA-256 --iterations 8192 < password.txt
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The user's name.") var name: String

    @Option(help: "Set the password for this mechanism only. Default: SCRAM-SHA-512 and SCRAM-SHA-256.") var only: ScramMechanism?

    @Option(help: "Hash iterations, 4096 to 16384. More iterations slow down both password guessing and authentication.") var iterations =
        UserAdmin.iterations

    func run() async throws {
        let password = try Password.ask("New password for \(name)")
        try await cluster.withClient { client in
            try await client.setPassword(password, of: name, only.map { [$0] } ?? UserAdmin.mechanisms, iterations: iterations)
        }
        Console.line("password set for \(name)")
    }
}

struct DeleteUser: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete a user.",
        discussion: """
            The user's existing connections stay open.

            EXAMPLES
              martlet users delete alice
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The user's name.") var name: String

    @OptionGroup var confirmation: Confirmation

    func run() async throws {
        try confirmation.require("Delete the user \(name) and its password?")
        try await cluster.withClient { client in
            let exists = confirmation.dryRun ? try await UserAdmin.user(name, client) != nil : try await UserAdmin.delete(name, client)
            guard exists else { throw ValidationError("there is no user \(name)") }
        }
        Console.line(confirmation.dryRun ? "\(name) would be deleted" : "\(name) deleted")
    }
}
