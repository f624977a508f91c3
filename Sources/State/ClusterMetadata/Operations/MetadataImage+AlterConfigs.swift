package import Environment

extension MetadataImage {
    /// Decides changes to settings. Each resource succeeds or fails independently.
    ///
    /// - Parameter node: the deciding node. Its settings supply the default of a list that is appended to, and the bounds of group
    ///   settings.
    /// - Parameter hasArchive: whether that node has tiered storage.
    /// - Returns: an error or nil for each resource, in request order.
    package func alterConfigs(
        _ wanted: [ConfigAlteration], node: NodeID, staticConfigs: [String: String], hasArchive: Bool = false, limits: MetadataLimits,
        validateOnly: Bool = false
    ) -> MetadataDecision<[OperationError?]> {
        decide(wanted, validateOnly: validateOnly) { (image, alteration) throws(OperationError) in
            try image.command(for: alteration, node, staticConfigs, hasArchive, limits)
        }.registeringAdvertisedAddresses(in: self)
    }

    /// - Returns: nil if nothing changes.
    private func command(
        for alteration: ConfigAlteration, _ node: NodeID, _ staticConfigs: [String: String], _ hasArchive: Bool, _ limits: MetadataLimits
    ) throws(OperationError) -> MetadataCommand? {
        let table = try table(of: alteration.resource, node, staticConfigs, hasArchive)
        // A tool that replaces all settings does not know Martlet's own. Keep those, or the request would reactivate a drained node.
        var configs = table.current.filter { name, _ in
            let update = table.definition(name)?.update
            return !alteration.replacesAll || update == .ofNode || update == .ofCluster
        }
        var seen: Set<String> = []
        for operation in alteration.operations {
            guard seen.insert(operation.name).inserted else {
                throw OperationError(.invalidRequest, "Error due to duplicate config keys")
            }
            if try StoreReload.isRequested(by: operation, staticConfigs: alteration.resource == .node(node) ? staticConfigs : nil) {
                continue
            }
            // A delete also works for an unknown setting, which another release may have stored.
            configs[operation.name] = try table.value(after: operation, limits)
        }
        ConfigOwner.assign(in: &configs, after: alteration, from: table.current)
        if case .topic = alteration.resource { PublishingSettings.assignFormat(in: &configs, from: table.current) }
        if let problem = table.problemTogether(configs) { throw table.refusal(problem) }
        try checkSize(of: configs, for: alteration.resource, current: table.current, limits)
        if case .node(let target) = alteration.resource { try checkRemoval(of: target, &configs) }
        try AdvertisedAddresses.check(configs, of: alteration.resource, in: self)
        if case .clusterDefaults = alteration.resource { try checkDowngrade(in: configs) }
        let names = Set(configs.keys).union(table.current.keys).sorted()
        let changes = names.filter { configs[$0] != table.current[$0] }.map { ConfigUpdate(name: $0, value: configs[$0]) }
        try mirrors.checkSettings(changes, of: alteration.resource, among: topics)
        return changes.isEmpty ? nil : table.command(changes)
    }

    private func table(
        of resource: ConfigTarget, _ node: NodeID, _ staticConfigs: [String: String], _ hasArchive: Bool
    ) throws(OperationError) -> ConfigTable {
        switch resource {
        case .topic(let name):
            guard !name.isEmpty else { throw OperationError(.invalidRequest, "Default topic resources are not allowed: specify a topic") }
            guard let topic = topics[name] else { throw OperationError(.unknownTopic, "The topic '\(name)' does not exist") }
            let fallback = BrokerSettings(of: node, in: self, staticConfigs: staticConfigs).topicDefault(named:)
            return ConfigTable(
                kind: "topic", current: topic.configs, definition: { TopicConfigs.definition($0)?.config }, fallback: fallback,
                problemTogether: { configs in
                    TopicConfigs.problem(together: configs, in: self, ofExisting: name, after: topic.configs)
                        ?? TopicConfigs.archiveProblem(
                            configs, after: topic.configs, hasArchive: hasArchive,
                            fallback: fallback)
                }, command: { .setTopicConfigs(topic: topic.id, $0) })
        case .node(let target):
            guard nodes[target] != nil || brokerConfigs[target] != nil && target.rawValue >= Self.clusterDefaults.rawValue else {
                throw OperationError(.invalidRequest, "there is no node \(target)")
            }
            return brokerTable(target, node, staticConfigs)
        case .clusterDefaults:
            return brokerTable(Self.clusterDefaults, node, staticConfigs)
        case .group(let group):
            guard !group.isEmpty else { throw OperationError(.invalidRequest, "groups have no default configuration: specify a group") }
            return ConfigTable(
                kind: "group", current: groupConfigs[group] ?? [:],
                definition: { name in GroupConfigs.definition(name, in: self, node: node, staticConfigs: staticConfigs) },
                fallback: { _ in nil },
                problemTogether: { configs in
                    GroupConfigs.problem(
                        together: configs, after: groupConfigs[group] ?? [:],
                        BrokerSettings(of: node, in: self, staticConfigs: staticConfigs))
                }, command: { .setGroupConfigs(group: group, $0) })
        }
    }

    private func brokerTable(_ target: NodeID, _ node: NodeID, _ staticConfigs: [String: String]) -> ConfigTable {
        ConfigTable(
            kind: "broker", isForAll: target == Self.clusterDefaults, current: brokerConfigs[target] ?? [:],
            definition: { BrokerConfigs.definition($0) ?? BrokerConfigs.definition(ofListenerKey: $0) },
            fallback: BrokerSettings(of: node, in: self, staticConfigs: staticConfigs).text,
            problemTogether: BrokerConfigs.problem(together:),
            command: { .setBrokerConfigs(node: target, $0) })
    }
}

/// The definitions of the settings of one type of resource, and the current values of one such resource.
private struct ConfigTable {
    /// Settings that a configuration file may have, but that AlterConfigs sets only for a node, or only for the cluster.
    private static let narrowed: [String: ConfigDefinition.Update] = [
        BrokerConfigs.cordonedLogDirs.name: .ofNode, BrokerConfigs.autoBalanceMode.name: .ofCluster,
    ]

    let kind: String
    /// Whether the resource is the cluster-wide defaults.
    var isForAll = false
    let current: [String: String]
    let definition: (String) -> ConfigDefinition?
    /// Returns the value of a setting that the resource does not set.
    let fallback: (String) -> String?
    let problemTogether: ([String: String]) -> ConfigProblem?
    let command: ([ConfigUpdate]) -> MetadataCommand

    /// Kafka reports an invalid value of a broker setting as an invalid request (KAFKA-13609).
    func refusal(_ problem: ConfigProblem) -> OperationError {
        OperationError(kind == "broker" ? .invalidRequest : .invalidConfig, problem.answer)
    }

    /// Why a setting cannot change here, and what to do instead; nil if it can.
    private func fixed(_ definition: ConfigDefinition) -> String? {
        switch Self.narrowed[definition.name] ?? definition.update {
        case .dynamic: nil
        case .ofNode: isForAll ? "\(definition.name) is a per-node setting: specify the node" : nil
        case .ofCluster: isForAll ? nil : "\(definition.name) is a setting of the whole cluster: do not specify a node"
        case .atStart:
            "Cannot update these configs dynamically: [\(definition.name)]. "
                + "Set it in the configuration of each node, and do a rolling restart"
                + (definition.name.hasSuffix("store.location") ? "; the file's content is reloaded as soon as it changes" : "")
        }
    }

    /// - Returns: nil if the setting goes back to its default.
    func value(after operation: ConfigOperation, _ limits: MetadataLimits) throws(OperationError) -> String? {
        guard operation.verb != .delete else { return nil }
        guard let definition = definition(operation.name) else {
            throw OperationError(.invalidConfig, "Unknown \(kind) config name: \(operation.name)")
        }
        if let problem = fixed(definition) { throw OperationError(.invalidRequest, problem) }
        guard let value = operation.value else { throw OperationError(.invalidRequest, "Null value not supported for : \(operation.name)") }
        try MetadataImage.checkSize(ofConfig: operation.name, value, limits)
        guard operation.verb != .set else { return try normalized(definition, value) }
        guard definition.kind == .list else {
            throw OperationError(
                .invalidConfig,
                "Can't \(operation.verb == .append ? "APPEND" : "SUBTRACT") to key \(operation.name) because its type is not LIST.")
        }
        var list = ConfigKind.list(current[operation.name] ?? fallback(operation.name) ?? "")
        let elements = ConfigKind.list(value)
        if operation.verb == .append {
            var known = Set(list)
            for element in elements where known.insert(element).inserted { list.append(element) }
            try MetadataImage.checkSize(ofConfig: operation.name, list.joined(separator: ","), limits)
        } else {
            list.removeAll(where: Set(elements).contains)
        }
        return try normalized(definition, list.joined(separator: ","))
    }

    private func normalized(_ definition: ConfigDefinition, _ value: String) throws(OperationError) -> String {
        if let bound = GroupConfigs.crossedBound(of: definition, by: value) { throw OperationError(.invalidConfig, bound) }
        do throws(ConfigProblem) {
            return try definition.normalized(value)
        } catch {
            throw refusal(error)
        }
    }
}
