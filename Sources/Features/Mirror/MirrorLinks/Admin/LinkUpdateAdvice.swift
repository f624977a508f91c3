import ClusterMetadata

/// Words the `martlet mirror update` commands of remedies. An option replaces the link's list, so each command repeats the present one.
struct LinkUpdateAdvice {
    let link: String
    let settings: LinkSettings

    func adding(topics: [String]) -> String { command("--topics", settings.topics, adding: topics) }
    func excluding(topics: [String]) -> String { command("--exclude-topics", settings.excludedTopics, adding: topics) }
    func excluding(group: String) -> String { command("--exclude-groups", settings.excludedGroups, adding: [group]) }

    private func command(_ option: String, _ patterns: [String], adding names: [String]) -> String {
        "`martlet mirror update \(link) \(option) \(TopicsOption.adding(names, to: patterns))`"
    }
}
