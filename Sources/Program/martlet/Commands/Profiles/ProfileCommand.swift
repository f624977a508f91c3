import ArgumentParser
import ClusterTools
import KafkaClient
import NodeConfig

struct ProfileCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "profile", abstract: "Save the connection options of clusters under names, and switch between them.",
        discussion: """
            The first of these that is given chooses a command's cluster: --profile or --command-config; --bootstrap; MARTLET_PROFILE \
            or MARTLET_BOOTSTRAP; the current profile. Flags override single settings of a profile, and variables do not. A command \
            that uses a profile without --profile names it on standard error.

            Profiles are in ~/.config/martlet, or in $XDG_CONFIG_HOME/martlet. Only their owner can read them.

            EXAMPLES
              martlet profile create prod --bootstrap SSL://broker1.example.com:9093 --tls-ca ca.pem --user alice
              martlet topics list --profile prod
              martlet profile use prod
              martlet profile list
            """,
        subcommands: [CreateProfile.self, ListProfiles.self, UseProfile.self, DeleteProfile.self], aliases: ["profiles"])
}

struct CreateProfile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Save connection options as a profile.",
        discussion: """
            The command saves the options and variables that another command would connect with. It does not connect, and does not \
            change the current profile. The profile holds the paths of certificates and of a --password-file. It holds any other \
            password itself, unless you give --no-password.

            EXAMPLES
              martlet profile create local --bootstrap 127.0.0.1:9092
              martlet profile create prod --command-config client.properties --bootstrap broker1.example.com:9093
              martlet profile create prod-admin --profile prod --user admin --no-password
            """)

    @OptionGroup var cluster: ClusterOptions

    @Argument(help: "The profile's name.") var name: String

    @Flag(help: "Do not save the SASL password. Commands then take it from $MARTLET_PASSWORD, or prompt for it.") var noPassword = false

    @Flag(help: "Replace the profile if it exists.") var replace = false

    func run() throws {
        let store = ProfileStore()
        guard try replace || !store.exists(name) else {
            throw CommandRefusal("profile \(name) already exists: give --replace to replace it")
        }
        var choice = cluster.choice()
        guard choice.bootstrap ?? choice.profile ?? choice.commandConfig ?? choice.environment["MARTLET_BOOTSTRAP"] != nil else {
            throw ValidationError("name the cluster with --bootstrap, --command-config or --profile")
        }
        // The new profile is not based on one that happens to be in use.
        choice.environment["MARTLET_PROFILE"] = ""
        let target = try choice.target()
        var properties = target.properties
        // Fail now, rather than at first use, if the files cannot be used.
        _ = try properties.dialler()
        let login = noPassword ? nil : try target.login(choice.environment)
        properties[.password] = properties[.passwordFile] == nil ? login?.password : nil
        properties.makePathsAbsolute()
        try store.write(properties, as: name)
        let user = properties.usesSASL ? properties[.user].map { ", user \($0)" } ?? "" : ""
        Console.line("profile \(name) saved: \(properties[.bootstrap] ?? ""), \(properties.securityProtocol)\(user)")
        if try store.current() != name {
            Console.note("use it with --profile \(name), or for all commands with `martlet profile use \(name)`")
        }
    }
}

struct ListProfiles: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the profiles. The current one is marked with *.",
        discussion: """
            EXAMPLES
              martlet profile list
              martlet profile list --output json
            """)

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var profile: String
        var current: Bool
        var file: String
        var bootstrap: String?
        var securityProtocol: String?
        var user: String?
        /// Why the profile cannot be used.
        var error: String?
    }

    func run() throws {
        let store = ProfileStore()
        let current = try store.current()
        let lines = try store.names().map { name in
            var line = Line(profile: name, current: name == current, file: try store.path(of: name))
            do {
                let properties = try store.read(name)
                line.bootstrap = properties[.bootstrap]
                line.securityProtocol = properties.securityProtocol
                line.user = properties[.user]
            } catch {
                line.error = ErrorText.message(for: error)
            }
            return line
        }
        switch output {
        case .json: try Console.json(lines)
        case .table where lines.isEmpty: Console.line("there are no profiles; `martlet profile create` saves one")
        case .table:
            Console.table(
                ["CURRENT", "PROFILE", "BOOTSTRAP", "PROTOCOL", "USER"],
                lines.map { [$0.current ? "*" : "", $0.profile, $0.bootstrap ?? "-", $0.securityProtocol ?? "-", $0.user ?? "-"] })
        }
        if current != nil { UseProfile.noteOverride() }
        let errors = lines.compactMap(\.error)
        for error in errors { Console.note(error) }
        if !errors.isEmpty { throw ExitCode.failure }
    }
}

struct UseProfile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "use", abstract: "Make a profile the current one, for all commands that name no cluster.",
        discussion: """
            The choice applies to all of this user's shells and scripts. MARTLET_PROFILE chooses a profile for one shell.

            EXAMPLES
              martlet profile use prod
              martlet profile use --none
            """)

    @Argument(help: "The profile's name.") var name: String?

    @Flag(name: .customLong("none"), help: "Use no profile.") var usesNone = false

    func validate() throws {
        guard (name == nil) == usesNone else { throw ValidationError("give either a profile's name or --none") }
    }

    func run() throws {
        let store = ProfileStore()
        let properties = try name.map(store.read)
        try store.setCurrent(name)
        Console.line(name.map { "the current profile is \($0) (\(properties?[.bootstrap] ?? "no address"))" } ?? Self.noCurrentProfile)
        Self.noteOverride()
    }

    static let noCurrentProfile = "no profile is current: commands connect to 127.0.0.1:9092 by default"

    static func noteOverride() {
        for name in ["MARTLET_PROFILE", "MARTLET_BOOTSTRAP"] {
            if let value = Variables.ofProcess[name] { Console.note("\(name)=\(value) takes precedence in this shell") }
        }
    }
}

struct DeleteProfile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "delete", abstract: "Delete a profile, with any password that it holds.",
        discussion: """
            EXAMPLES
              martlet profile delete prod
            """)

    @Argument(help: "The profile's name.") var name: String

    func run() throws {
        let store = ProfileStore()
        let wasCurrent = try store.current() == name
        try store.delete(name)
        if wasCurrent { try store.setCurrent(nil) }
        Console.line("profile \(name) deleted" + (wasCurrent ? "; \(UseProfile.noCurrentProfile)" : ""))
    }
}
