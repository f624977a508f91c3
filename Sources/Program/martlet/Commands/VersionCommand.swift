import ArgumentParser

struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Show this program's version.",
        discussion: """
            `martlet cluster status` shows the versions of a cluster's nodes.

            EXAMPLES
              martlet version
            """)

    func run() { Console.line(Martlet.configuration.version) }
}
