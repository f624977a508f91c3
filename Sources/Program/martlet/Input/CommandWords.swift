import ArgumentParser
import NodeConfig

/// Checks the words that choose a command, before ArgumentParser reads them. It would report a mistyped one as an unknown option.
enum CommandWords {
    struct Unknown: Error, CustomStringConvertible { var description: String }

    /// What other tools call a subcommand.
    private static let synonyms: [Set<String>] = [
        ["list", "ls"], ["describe", "show", "get", "info", "status"], ["create", "add", "new", "set"], ["delete", "remove", "rm", "del"],
        ["alter", "alter-config", "add-partitions", "update", "edit", "configure", "config", "set"], ["serve", "start", "run", "server"],
        ["reset-offsets", "seek"], ["groups", "consumer-groups"], ["use", "select", "switch"],
    ]

    /// The arguments, with any connection options that precede a subcommand moved after it.
    static func arranged(_ arguments: [String], for root: any ParsableCommand.Type) throws(Unknown) -> [String] {
        var rest = arguments[...]
        var words: [String] = []
        var moved: [String] = []
        var command = root
        var path = [root._commandName]
        while !command.configuration.subcommands.isEmpty, let word = rest.first {
            if let next = command.configuration.subcommands.first(where: { names(of: $0).contains(word) }) {
                command = next
                path = path + [next._commandName]
                words.append(rest.removeFirst())
            } else if word == "help", words.isEmpty {
                words.append(rest.removeFirst())
            } else if ClusterOptions.names.contains(String(word.prefix { $0 != "=" })) {
                let count = word.contains("=") ? 1 : 2
                moved += rest.prefix(count)
                rest = rest.dropFirst(count)
            } else if word.hasPrefix("-") {
                // Kafka's tools choose the action with a flag, as in --list, and that can be anywhere.
                let actions = command.configuration.subcommands.map { "--" + $0._commandName }
                guard let action = rest.first(where: actions.contains), action != "--version", !words.isEmpty else { break }
                throw Unknown(
                    description: "\(action) is a subcommand here: see `\(path.joined(separator: " ")) \(action.dropFirst(2)) --help`")
            } else {
                throw unknown(word, below: command, at: path, root: root)
            }
        }
        // Before the subcommand, as in a shell alias, the file is this cluster's and not the source's.
        if command == CreateMirror.self || command == UpdateMirror.self {
            moved = moved.map { $0.replacing("--\(CommandConfigFlag.name)", with: "--\(LocalConfigFlag.name)") }
        }
        return words + moved + positional(rest, at: path.dropFirst())
    }

    /// Kafka's tools name the topic with `--topic` and the group with `--group`. Here they are arguments, so the flag is removed.
    private static func positional(_ arguments: ArraySlice<String>, at path: ArraySlice<String>) -> [String] {
        // `groups import` has a --group of its own.
        guard path.count == 2, path.last != "import", let flag = path.first.flatMap({ ["topics": "--topic", "groups": "--group"][$0] })
        else { return Array(arguments) }
        var rest = arguments
        var kept: [String] = []
        while rest.first != "--", let word = rest.popFirst() {
            if word == flag, rest.first?.hasPrefix("-") == false { continue }
            kept.append(word.hasPrefix(flag + "=") && !word.hasPrefix(flag + "=-") ? String(word.dropFirst(flag.count + 1)) : word)
        }
        return kept + rest
    }

    private static func names(of command: any ParsableCommand.Type) -> [String] { [command._commandName] + command.configuration.aliases }

    private static func unknown(
        _ word: String, below command: any ParsableCommand.Type, at path: [String], root: any ParsableCommand.Type
    ) -> Unknown {
        let prefix = path.joined(separator: " ")
        let shown = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
        let own = shown.map { $0._commandName }
        let similar = Spelling.near(word, among: shown.flatMap { names(of: $0) })
        var meant = shown.filter { names(of: $0).contains(where: similar.contains) }.map { "\(prefix) \($0._commandName)" }
        if meant.isEmpty { meant = Array(paths(to: word, below: root, at: root._commandName).prefix(4)) }
        let alike = own.filter { name in synonyms.contains { $0.contains(name) && $0.contains(word) } }.map { "\(prefix) \($0)" }
        if !alike.isEmpty { meant = alike }
        let advice =
            meant.isEmpty
            ? "expected one of \(own.joined(separator: ", "))" : "did you mean \(meant.map { "`\($0)`" }.joined(separator: " or "))?"
        return Unknown(description: "`\(prefix) \(word)` is not a command; \(advice)")
    }

    /// The commands of that name that are nearest to the root.
    private static func paths(to name: String, below command: any ParsableCommand.Type, at path: String) -> [String] {
        let subcommands = command.configuration.subcommands
        if subcommands.contains(where: { $0._commandName == name }) { return ["\(path) \(name)"] }
        return subcommands.flatMap { paths(to: name, below: $0, at: "\(path) \($0._commandName)") }
    }
}
