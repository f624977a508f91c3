package import Environment

/// Where a setting's value comes from. The raw values are those of DescribeConfigs (KIP-226).
package enum ConfigSource: Int8, Sendable {
    case topic = 1
    case node, clusterDefault, `static`, `default`
    case nodeLogger, clientMetrics, group
}

/// A setting's current value, and its synonyms in order of precedence.
package struct ConfigValue: Sendable {
    package struct Synonym: Hashable, Sendable {
        package var name: String
        package var value: String
        package var source: ConfigSource
    }

    package var definition: ConfigDefinition
    package var value: String?
    /// Where `value` comes from. A setting given in a coarser unit (hours for milliseconds) counts here, though no synonym names it.
    package var source: ConfigSource
    package var synonyms: [Synonym]
}

extension MetadataImage {
    /// A topic's settings as one node sees them, sorted by name. `own` are the values that the topic sets.
    package func describe(topicConfigs own: [String: String], node: NodeID, staticConfigs: [String: String]) -> [ConfigValue] {
        let settings = BrokerSettings(of: node, in: self, staticConfigs: staticConfigs)
        return TopicConfigs.all.filter { !$0.config.isListedOnlyWhenSet || own[$0.config.name] != nil }.map { definition in
            let name = definition.config.name
            var synonyms: [ConfigValue.Synonym] = []
            if let value = own[name] { synonyms.append(ConfigValue.Synonym(name: name, value: value, source: .topic)) }
            var coarser: ConfigSource?
            if let broker = definition.brokerName {
                coarser =
                    definition.coarser.lazy.compactMap { self.source(ofBroker: $0.name, node: node, staticConfigs: staticConfigs) }.first
                synonyms += self.synonyms(ofBroker: broker, node: node, staticConfigs: staticConfigs)
            }
            return ConfigValue(
                definition: definition.config, value: own[name] ?? settings.topicDefault(definition),
                source: synonyms.first?.source ?? coarser ?? .default, synonyms: synonyms)
        }
    }

    /// A node's settings, sorted by name.
    package func describe(brokerConfigsOf node: NodeID, staticConfigs: [String: String]) -> [ConfigValue] {
        let settings = BrokerSettings(of: node, in: self, staticConfigs: staticConfigs)
        let reported = BrokerConfigs.all.filter { !$0.isListedOnlyWhenSet || settings.explicitText($0.name) != nil }
        return reported.map { definition in
            let synonyms = self.synonyms(ofBroker: definition.name, node: node, staticConfigs: staticConfigs)
            return ConfigValue(
                definition: definition, value: synonyms.first?.value, source: synonyms.first?.source ?? .default, synonyms: synonyms)
        }
    }

    /// A group's settings, sorted by name. A group that sets none has the defaults.
    package func describe(groupConfigsOf group: String, node: NodeID, staticConfigs: [String: String]) -> [ConfigValue] {
        let own = groupConfigs[group] ?? [:]
        let all = GroupConfigs.all(in: self, node: node, staticConfigs: staticConfigs)
        return all.filter { !$0.isListedOnlyWhenSet || own[$0.name] != nil }.map { definition in
            let name = definition.name
            var synonyms: [ConfigValue.Synonym] = []
            if let value = own[name] { synonyms.append(ConfigValue.Synonym(name: name, value: value, source: .group)) }
            synonyms +=
                GroupConfigs.brokerName(of: name).map { self.synonyms(ofBroker: $0, node: node, staticConfigs: staticConfigs) }
                ?? [ConfigValue.Synonym(name: name, value: definition.defaultValue ?? "", source: .default)]
            return ConfigValue(
                definition: definition, value: synonyms.first?.value, source: synonyms.first?.source ?? .default, synonyms: synonyms)
        }
    }

    /// The cluster-wide dynamic defaults, sorted by name.
    package func describeClusterDefaults() -> [ConfigValue] {
        (brokerConfigs[Self.clusterDefaults] ?? [:]).sorted { $0.key < $1.key }.compactMap { name, value in
            BrokerConfigs.definition(name).map { definition in
                let synonym = ConfigValue.Synonym(name: name, value: value, source: .clusterDefault)
                return ConfigValue(definition: definition, value: value, source: .clusterDefault, synonyms: [synonym])
            }
        }
    }

    /// Where a broker setting is set; nil if it is not set.
    private func source(ofBroker name: String, node: NodeID, staticConfigs: [String: String]) -> ConfigSource? {
        if brokerConfigs[node]?[name] != nil { return .node }
        if brokerConfigs[Self.clusterDefaults]?[name] != nil { return .clusterDefault }
        return staticConfigs[name] == nil ? nil : .static
    }

    private func synonyms(ofBroker name: String, node: NodeID, staticConfigs: [String: String]) -> [ConfigValue.Synonym] {
        let levels: [(String?, ConfigSource)] = [
            (brokerConfigs[node]?[name], .node), (brokerConfigs[Self.clusterDefaults]?[name], .clusterDefault),
            (staticConfigs[name], .static), (BrokerConfigs.definition(name)?.defaultValue, .default),
        ]
        return levels.compactMap { value, source in value.map { ConfigValue.Synonym(name: name, value: $0, source: source) } }
    }
}
