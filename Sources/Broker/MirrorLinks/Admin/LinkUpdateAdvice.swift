import ClusterMetadata

/// Words the `martlet mirror update` commands of remedies. An option replaces the link's list, so each command repeats the present one.
struct LinkUpdateAdvice {
    let link: String
    let settings: LinkSettings

    func adding(topics: [String]) -> String { command("--topics", settings.topics, adding: topics) }
    func excluding(topics: [String]) -> String { command("--exclude-topics", settings.excludedTopics, adding: topics) }
    func excluding(group: String) -> String { command("--exclude-groups", settings.excludedGroups, adding: [group]) }

    private func command(_ option: String, _ patterns: [String], adding names: [String]) -> String {
        let quoted: [String] = (patterns + names.map(Self.pattern)).map { pattern in
            "'" + pattern.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
        }
        return "`martlet mirror update \(link) \(quoted.map { "\(option) \($0)" }.joined(separator: " "))`"
    }

    /// A regular expression that matches only this name. A bare comma would separate two expressions.
    private static func pattern(matching name: String) -> String {
        name.map { (character: Character) -> String in
            if ".,".contains(character) { return "[\(character)]" }
            return "\\^$|?*+()[]{}".contains(character) ? "\\\(character)" : String(character)
        }.joined()
    }
}
