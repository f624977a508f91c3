import ClusterMetadata
import DisplayText
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Mirror

/// Decides how the settings of a group follow the source, until the group moves.
struct GroupSettingsPlan: Sendable {
    struct Setting: Sendable {
        var value: String
        /// False for a value that the source's brokers supply.
        var isOwn: Bool
    }

    /// These decide when a member, its records or its state are given up, so they are copied even if they are only the source's defaults.
    private static let essential: Set<String> = [
        ShareDeliveryConfigs.lockMilliseconds.name, ShareDeliveryConfigs.deliveryCountLimit.name, ShareMemberConfigs.sessionTimeout.name,
        BrokerConfigs.groupConsumerSessionTimeout.name, StreamsConfigs.sessionTimeout.name,
        StreamsConfigs.groupName(of: StreamsConfigs.standbyReplicas),
    ]

    let link: String
    let group: String
    /// Nil if the source has only settings under that name.
    let kind: SourceGroup.Kind?
    let settings: [String: Setting]
    /// Martlet omits some settings unless they are set.
    var isSourceMartlet = false
    let node: NodeID
    var staticConfigs: [String: String] = [:]
    var limits = MetadataLimits()
    /// Whether this cluster has an authorizer.
    var checksAcls = false
    /// Whether the source has the group's dead-letter topic, and the link does not exclude it. The group then waits for its mirror.
    var hasDeadLetterTopic = false

    /// Whether a client of the group could notice the setting.
    private func matters(_ name: String) -> Bool {
        // This one only chooses the coordinator's thread.
        guard !name.hasSuffix(".assignor.offload.enable") else { return false }
        if name.hasPrefix("consumer.") { return kind == .consumer || kind == nil }
        return kind == (name.hasPrefix("streams.") ? .streams : .share) || kind == nil
    }

    /// - Returns: what is not copied, and why; nil if nothing that matters.
    func decide(in image: MetadataImage) -> MetadataDecision<String?> {
        guard image.mirrors.link(link) != nil, !image.mirrors.hasMoved(group, from: link) else { return MetadataDecision([], nil) }
        let current = image.groupConfigs[group] ?? [:]
        var wanted = current
        // A group that the source does not have may be a new one, which its owner has configured here.
        if kind != nil { wanted = isSourceMartlet ? [:] : current.filter { settings[$0.key] == nil } }
        var problems: [String] = []
        for (name, setting) in settings.sorted(by: { $0.key < $1.key }) {
            guard setting.isOwn || kind != nil && matters(name) && Self.essential.contains(name) else { continue }
            guard let definition = GroupConfigs.definition(name, in: image, node: node, staticConfigs: staticConfigs) else {
                if matters(name) { problems.append("Martlet does not support \(name)=\(setting.value), so delete it on the source") }
                continue
            }
            guard setting.isOwn || setting.value != definition.defaultValue else { continue }
            do throws(ConfigProblem) {
                wanted[name] = try definition.normalized(setting.value)
            } catch {
                if matters(name) { problems.append("\(error.answer). Change it on the source, or widen its bounds here") }
            }
        }
        if let problem = settleDeadLetters(in: &wanted, after: current, image), matters(ShareDeliveryConfigs.deadLetterTopic.name) {
            problems.append(problem)
        }
        let owner = ShareDeliveryConfigs.deadLetterOwner.name
        var names = Set(wanted.keys).union(current.keys).filter { wanted[$0] != current[$0] }
        // A change of the dead-letter settings drops an owner that it does not name.
        if !names.isEmpty, wanted[owner] != nil { names.insert(owner) }
        let operations = names.sorted().map { ConfigOperation(name: $0, verb: wanted[$0] == nil ? .delete : .set, value: wanted[$0]) }
        var commands: [MetadataCommand] = []
        if !operations.isEmpty {
            let alteration = ConfigAlteration(resource: .group(group), operations: operations, replacesAll: false)
            let decision = image.alterConfigs([alteration], node: node, staticConfigs: staticConfigs, limits: limits)
            if case let error?? = decision.value.first { problems.append(error.message ?? "\(error.kind)") }
            commands = decision.commands
        }
        return MetadataDecision(commands, problems.isEmpty ? nil : "its settings are not copied: \(Phrase.list(problems, shown: 3))")
    }

    /// Dead letters are written with the ACLs of their owner here, so the source's settings alone must not start or redirect them.
    /// - Returns: why the group's dead letters would not work.
    private func settleDeadLetters(in wanted: inout [String: String], after current: [String: String], _ image: MetadataImage) -> String? {
        typealias Keys = ShareDeliveryConfigs
        let topic = Keys.deadLetterTopic.value(in: wanted)
        let owner = Keys.deadLetterOwner.name
        let copies = Keys.deadLetterCopyEnable.value(in: wanted)
        let exposesMore = topic != Keys.deadLetterTopic.value(in: current) || copies && !Keys.deadLetterCopyEnable.value(in: current)
        let copiedOwner = image.mirrors.link(link)?.settings.copiesAcls == true && settings[owner]?.isOwn == true ? wanted[owner] : nil
        wanted[owner] = topic.isEmpty ? nil : copiedOwner ?? (exposesMore ? nil : current[owner])
        guard !topic.isEmpty, settings[Keys.deadLetterTopic.name]?.isOwn == true else { return nil }
        let broker = BrokerSettings(of: node, in: image, staticConfigs: staticConfigs)
        let problem: String
        if !topic.hasPrefix(broker[Keys.deadLetterPrefix]) {
            problem = "its dead-letter topic \(topic) lacks this cluster's \(Keys.deadLetterPrefix.name), so change that setting"
        } else if checksAcls, exposesMore, wanted[owner] == nil {
            let command = ShownName(group).command("martlet groups configure", options: "--dead-letter-topic \(topic)")
            problem = "its dead letters need a user of this cluster, so mirror \(topic), and run `\(command)` as that user"
        } else {
            let exists = hasDeadLetterTopic || image.topics[topic] != nil || broker[Keys.deadLetterAutoCreate]
            return exists ? nil : "its dead-letter topic \(topic) is missing, so create it here, or mirror it from the source"
        }
        for name in [Keys.deadLetterTopic.name, Keys.deadLetterCopyEnable.name, owner] { wanted[name] = current[name] }
        return problem
    }
}

/// Reads the settings of groups from the source, and stores them here.
struct GroupSettingsCopier {
    /// Kafka's resource type for a group's settings.
    private static let resourceType: Int8 = 32

    let source: LinkSource

    /// The groups that have settings on the source, even if they have never run.
    /// - Parameter done: gets none if the source has no such list, or withholds it. ``SourcePermissions`` reports the latter.
    static func list(on client: SourceClient, done: @escaping SourceGroups.Done<(names: [String], isDenied: Bool)>) {
        client.sendToAny(ListConfigResourcesRequest.with { $0.resourceTypes = [resourceType] }, versions: 1...1) { result in
            switch result {
            case .failure(let failure): done(failure.kind == .unsupported ? .success(([], false)) : .failure(failure))
            case .success(let response):
                guard [.none, .clusterAuthorizationFailed, .unsupportedVersion].contains(response.errorCode) else {
                    return done(.failure(SourceFailure(.unreachable, "the source lists no group settings: \(response.errorCode)")))
                }
                done(.success((response.configResources.map(\.resourceName), response.errorCode == .clusterAuthorizationFailed)))
            }
        }
    }

    /// - Parameters:
    ///   - isListed: whether the source lists the group as one with settings.
    ///   - done: gets the facts with the settings, once those are stored.
    func copy(_ facts: GroupFacts, isListed: Bool, isArrival: Bool, done: @escaping SourceGroups.Done<GroupFacts>) {
        let kind = facts.source.kind
        let dependsOnSettings = kind != nil && kind != .classic
        // Kafka 3 logs an error for each of these requests, and has only classic groups.
        guard dependsOnSettings || isListed || isArrival && kind == nil, follows(facts, isArrival: isArrival) else {
            return done(.success(facts))
        }
        var resource = DescribeConfigsRequest.DescribeConfigsResource()
        resource.resourceType = Self.resourceType
        resource.resourceName = facts.name
        resource.configurationKeys = nil
        source.client.sendToAny(DescribeConfigsRequest.with { $0.resources = [resource] }, versions: 1...4) { result in
            switch result {
            case .failure(let failure): done(.failure(failure))
            case .success(let response):
                let code = response.results.first?.errorCode ?? .unknownServerError
                guard !code.isNone else { return store(response.results[0], facts, done: done) }
                var facts = facts
                // A source that has no group settings calls the request invalid.
                if code != .invalidRequest, dependsOnSettings || isListed {
                    let advice = code == .groupAuthorizationFailed ? ". Allow the link's user DescribeConfigs on the group" : ""
                    facts.settingsProblem = "its settings cannot be read, because the source responds with \(code)\(advice)"
                }
                done(.success(facts))
            }
        }
    }

    /// Whether the source's settings count. They do not for a group that runs here, or that reads only other topics.
    private func follows(_ facts: GroupFacts, isArrival: Bool) -> Bool {
        let link = facts.link
        // Members may have joined here before their topic was mirrored.
        let runsHere = facts.hasLocalMembers && !(isArrival && facts.source.kind != nil)
        guard link.settings.importedNamespace == nil, !link.isReverting, !runsHere,
            !facts.image.mirrors.hasMoved(facts.name, from: link.name)
        else { return false }
        let topics: [String] = facts.source.offsets.keys.map(\.topic) + facts.watch.subscription + facts.source.shareTopics
        return isArrival || (topics.isEmpty ? link.addsTopics && !facts.existsLocally : topics.contains(where: facts.isHeld))
    }

    private func store(
        _ described: DescribeConfigsResponse.DescribeConfigsResult, _ facts: GroupFacts, done: @escaping SourceGroups.Done<GroupFacts>
    ) {
        var settings: [String: GroupSettingsPlan.Setting] = [:]
        for config in described.configs {
            settings[config.name] = config.value.map { .init(value: $0, isOwn: config.configSource == ConfigSource.group.rawValue) }
        }
        let deadLetters = settings[ShareDeliveryConfigs.deadLetterTopic.name]?.value ?? ""
        let context = source.context
        let plan = GroupSettingsPlan(
            link: source.name, group: facts.name, kind: facts.source.kind, settings: settings, isSourceMartlet: facts.link.isSourceMartlet,
            node: context.node.id, staticConfigs: context.node.staticConfigs, limits: context.node.limits.metadata,
            checksAcls: context.node.authorization(in: context.image) != nil,
            hasDeadLetterTopic: facts.catalog.contains(deadLetters) && LinkFilter(notExcludedBy: facts.link).includes(deadLetters))
        func finish(_ problem: String?) {
            var facts = facts
            facts.settings = plan.settings.mapValues(\.value)
            facts.settingsProblem = problem
            done(.success(facts))
        }
        let expected = plan.decide(in: context.image)
        guard !expected.commands.isEmpty else { return finish(expected.value) }
        let before = context.image.groupConfigs[facts.name] ?? [:]
        context.decide({ plan.decide(in: $0) }) { result in
            switch result {
            case .failure(let error): finish("its settings cannot be stored: \(error.message)")
            case .success(let problem):
                let after = context.image.groupConfigs[facts.name] ?? [:]
                let changed = Set(before.keys).union(after.keys).filter { before[$0] != after[$0] }.sorted()
                source.log(.info, "group \(facts.name) follows the source's \(Phrase.list(changed, shown: 20))")
                finish(problem)
            }
        }
    }
}
