import ClusterMetadata

/// Every setting that `martlet serve` accepts, for `martlet settings` and docs/reference/configuration.md.
/// Validation uses the same definitions:
/// ``OwnKey``, ``LimitKeys`` and `BrokerConfigs`.
package enum SettingTable {
    package struct Section: Encodable {
        package var title: String
        package var settings: [SettingEntry]
    }

    package static func sections() -> [Section] {
        // A limit that can change at run time is listed with the broker settings.
        let limits = LimitKeys.all.filter { BrokerConfigs.definition($0.key) == nil }.sorted { $0.key < $1.key }.map { name, limit in
            SettingEntry(limit: name, limit)
        }
        var sections = [Section(title: "Martlet's own", settings: OwnKey.allCases.map(SettingEntry.init))]
        sections += BrokerConfigs.sections.map { section in
            Section(title: section.title, settings: section.configs.filter { OwnKey(kafka: $0.name) == nil }.map(SettingEntry.init))
        }
        sections.insert(Section(title: "Limits", settings: limits), at: sections.count - 1)
        return sections
    }

    /// The settings that each topic has. `martlet serve` does not accept them.
    package static var topics: Section { Section(title: "Topic settings", settings: TopicConfigs.all.map(SettingEntry.init(topic:))) }

    /// All valid keys of a configuration file, including Kafka's aliases, sorted.
    package static let names = Set(
        OwnKey.allCases.flatMap { [$0.rawValue] + $0.kafkaNames } + BrokerConfigs.all.map(\.name) + LimitKeys.all.keys
    )
    .sorted()
}
