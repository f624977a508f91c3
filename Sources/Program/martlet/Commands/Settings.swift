import ArgumentParser
import NodeConfig

struct Settings: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "List the settings of nodes and topics, with their descriptions, defaults and allowed values.",
        discussion: """
            EXAMPLES
              martlet settings
              martlet settings retention
              martlet settings --topic
              martlet settings max.connections --output json
            """)

    @Argument(help: "Only settings whose name or description contains all of these words.") var words: [String] = []

    @Flag(name: [.long, .customLong("topics")], help: "Only topic settings.") var topic = false

    @Flag(name: .customLong("all"), help: "Also list the settings that are only for tuning. A search and JSON always include them.")
    var listsAll = false

    @Option(name: .shortAndLong, help: "table or json.") var output: OutputFormat = .table

    func run() throws {
        var all = topic ? [] : SettingTable.sections()
        // Some node settings have the name of a topic setting. They come later, so that they win in a script that indexes by name.
        all.insert(SettingTable.topics, at: topic ? 0 : 1)
        let sections = all.compactMap { section in
            let found = section.settings.filter { isMeant($0) && !isHidden($0) }
            var matching = section
            matching.settings = found
            return found.isEmpty ? nil : matching
        }
        guard !sections.isEmpty else {
            let names = Set(SettingTable.topics.settings.map(\.name) + (topic ? [] : SettingTable.names)).sorted()
            let near = Spelling.suggestion(for: words.joined(separator: "."), among: names)
            throw ConfigurationError("no setting matches \(words.joined(separator: " "))\(near)")
        }
        switch output {
        case .json: try Console.json(sections)
        case .table: for section in sections { show(section) }
        }
        let hidden = all.flatMap(\.settings).count(where: isHidden)
        if hidden > 0 { Console.line("\(hidden) more settings are only for tuning. To list them: martlet settings --all") }
    }

    /// Programs read the JSON, so it stays complete.
    private func isHidden(_ setting: SettingEntry) -> Bool { setting.isTuning && !listsAll && words.isEmpty && output == .table }

    private func isMeant(_ setting: SettingEntry) -> Bool {
        let text = ([setting.name, setting.meaning] + setting.alsoCalled).joined(separator: " ").lowercased()
        return words.allSatisfy { text.contains($0.lowercased()) }
    }

    private func show(_ section: SettingTable.Section) {
        Console.lines([section.title.uppercased(), ""])
        for setting in section.settings {
            Console.line(setting.name + (setting.alsoCalled.isEmpty ? "" : " (Kafka: \(setting.alsoCalled.joined(separator: ", ")))"))
            Console.line("    \(setting.meaning)")
            let change =
                switch setting.changes {
                case .atStart: "a change needs a restart"
                case .live: "dynamic"
                case .ofNode: "dynamic only, per node"
                case .ofCluster: "dynamic only, for the whole cluster"
                case .ofTopic: "dynamic, per topic"
                }
            var facts = ["default: \(setting.standard ?? "none")", setting.allowed.map { "allowed: \($0)" }, change]
            if setting.isTuning { facts.append("only for tuning") }
            Console.line("    \(facts.compactMap { $0 }.joined(separator: "; "))")
            if setting.changes == .atStart || setting.changes == .live { Console.line("    \(setting.environment), \(setting.flag)") }
            if setting.changes == .ofTopic { Console.line("    martlet topics alter TOPIC \(setting.flag)") }
            Console.line("")
        }
    }
}
