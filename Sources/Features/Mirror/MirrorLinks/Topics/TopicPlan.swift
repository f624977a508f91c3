import ClusterMetadata
import DisplayText
import Environment
import HashTreeCollections
import KafkaProtocol
import PeerCalls

/// A topic of the source.
struct SourceTopic: Sendable {
    struct Setting: Sendable {
        enum Origin: Sendable {
            case topic, broker, builtIn
        }

        var name: String
        var value: String
        var origin: Origin
    }

    var name: String
    var id: KafkaUUID
    /// Whether it belongs to the source cluster itself, so that no link can mirror it.
    var isInternal = false
    var partitionCount: Int
    /// Nil if they were not read in this round.
    var settings: [Setting]?
    /// The id that the mirror gets if it cannot have the source's.
    var spareID = KafkaUUID.zero
}

/// Decides how the mirrors of a link follow the source's topics.
struct TopicPlan: Sendable {
    enum Verdict: Equatable {
        case create, follow, ignore
        case skip(MirrorFinding)
    }

    let link: String
    let node: NodeID
    var staticConfigs: [String: String] = [:]
    var limits = MetadataLimits()
    var hasArchive = false
    var conditions = NodeConditions()

    /// - Parameter topic: one that the link's expressions match, or that it mirrors already.
    func verdict(on topic: SourceTopic, in image: MetadataImage) -> Verdict {
        func skip(_ code: FindingCode, _ reason: String, _ remedy: String) -> Verdict {
            .skip(MirrorFinding(code, "topic \(topic.name) is not copied: \(reason)", remedy: remedy))
        }
        if ImportLoops(image).isPublished(topic.name, inSourceOf: link) { return skip(.topicLocal, "this cluster publishes to it", "") }
        var commands: TopicRemedy { TopicRemedy(link: link, topics: [topic.name]) }
        var advice: LinkUpdateAdvice { LinkUpdateAdvice(link: link, settings: image.mirrors.link(link)?.settings ?? LinkSettings()) }
        guard let local = image.topics[topic.name] else {
            if image.mirrors.ledger(of: link).deletedTopics[topic.name] == topic.id {
                return skip(.topicDeleted, "it was deleted here", "To mirror it again, run \(commands.command("recopy"))")
            }
            if PendingRestore(in: image) != nil {
                return skip(.restorePending, "a restore is in progress", "Finish the restore")
            }
            guard image.mirrors.link(link)?.addsTopics == false else { return .create }
            return skip(.topicLate, "the link has been promoted", "To mirror it, run \(advice.adding(topics: [topic.name]))")
        }
        guard let state = image.mirrors[local.id], state.link == link else {
            // The source mirrors this cluster's topic, or an earlier link has moved it.
            if local.id == topic.id, image.mirrors[local.id] == nil || image.mirrors[local.id]?.link == "" {
                return skip(.topicLocal, "this cluster accepts its writes", "")
            }
            let remedy = "Keep it with \(advice.excluding(topics: [topic.name])), or replace it with \(commands.delete)"
            return skip(.topicExists, "this cluster has another topic of that name", remedy)
        }
        guard state.phase.followsSource else { return .ignore }
        guard state.sourceID.isZero || topic.id.isZero || state.sourceID == topic.id else {
            return skip(.topicRecreated, "it was deleted and created again on the source", commands.forRecreation)
        }
        return .follow
    }

    /// - Returns: the findings of each topic whose settings were read.
    func decide(_ topics: [SourceTopic], in image: MetadataImage) -> MetadataDecision<[String: [MirrorFinding]]> {
        var image = image
        var commands: [MetadataCommand] = []
        var findings = [String: [MirrorFinding]]()
        for topic in topics {
            var found: [MirrorFinding] = []
            let decided: [MetadataCommand] =
                switch verdict(on: topic, in: image) {
                case .create: create(topic, in: image, &found)
                case .follow: follow(topic, in: image, &found)
                case .ignore, .skip: []
                }
            for command in decided { image.replay(command) }
            commands += decided
            if topic.settings != nil || !found.isEmpty { findings[topic.name] = found }
        }
        return MetadataDecision(commands, findings)
    }

    private func create(_ topic: SourceTopic, in image: MetadataImage, _ findings: inout [MirrorFinding]) -> [MetadataCommand] {
        // With this cluster's default retention, the mirror could delete what it has just copied.
        guard let settings = topic.settings else { return [] }
        let configs = configs(from: settings, of: topic.name, in: image, &findings).sorted { $0.key < $1.key }
        // The archive still deletes the objects of an earlier mirror with that id.
        let isTaken = topic.id.isReserved || image.topicNames[topic.id] != nil || (hasArchive && image.mirrors.isRetired(topic.id))
        let wanted = TopicCreation(
            name: topic.name, id: isTaken ? topic.spareID : topic.id, partitions: Int32(clamping: topic.partitionCount),
            configs: configs.map { ConfigUpdate(name: $0.key, value: $0.value) })
        let defaults = image.topicDefaults(node: node, staticConfigs: staticConfigs, hasArchive: hasArchive)
        let decision = image.createTopics([wanted], defaults: defaults, limits: limits, conditions: conditions)
        if case .failure(let error)? = decision.value.first {
            findings.append(rejection("topic \(topic.name) is not copied", error))
            return []
        }
        var state = MirroredTopic(link: link, sourceID: topic.id, phase: .copying)
        state.adoption = image.mirrors.adoptions + 1
        return [.mirror(.setTopics([(wanted.id, state)]))] + decision.commands
    }

    private func follow(_ topic: SourceTopic, in image: MetadataImage, _ findings: inout [MirrorFinding]) -> [MetadataCommand] {
        guard let local = image.topics[topic.name] else { return [] }
        let unguarded = MirrorTable.unguarded(image)
        var commands: [MetadataCommand] = []
        if topic.partitionCount > local.partitions.count {
            let increase = PartitionIncrease(topic: topic.name, count: Int32(clamping: topic.partitionCount), assignments: nil)
            let decision = unguarded.createPartitions([increase], limits: limits, conditions: conditions)
            if case .failure(let error)? = decision.value.first {
                findings.append(rejection("the new partitions of \(topic.name) are not copied", error))
            }
            commands += decision.commands
        }
        guard let settings = topic.settings else { return commands }
        let wanted = configs(from: settings, of: topic.name, in: image, &findings)
        let names = Set(wanted.keys).union(local.configs.keys.filter(MirroredSettings.followsSource))
        let operations = names.filter { wanted[$0] != local.configs[$0] }.sorted().map {
            ConfigOperation(name: $0, verb: wanted[$0] == nil ? .delete : .set, value: wanted[$0])
        }
        guard !operations.isEmpty else { return commands }
        let alteration = ConfigAlteration(resource: .topic(topic.name), operations: operations, replacesAll: false)
        let decision = unguarded.alterConfigs(
            [alteration], node: node, staticConfigs: staticConfigs, hasArchive: hasArchive, limits: limits)
        if case let error?? = decision.value.first { findings.append(rejection("the settings of \(topic.name) are not copied", error)) }
        return commands + decision.commands
    }

    /// The topic's own settings, and those defaults of the source that differ from this cluster's.
    private func configs(
        from settings: [SourceTopic.Setting], of topic: String, in image: MetadataImage, _ findings: inout [MirrorFinding]
    ) -> [String: String] {
        let broker = BrokerSettings(of: node, in: image, staticConfigs: staticConfigs)
        var configs = [String: String]()
        var omitted: [String] = []
        findings += ImportFindings(link: link, topic: topic).findings(in: settings, image)
        for setting in settings where setting.origin != .builtIn || MirroredSettings.essential.contains(setting.name) {
            if setting.name == TopicConfigs.remoteStorageEnable.name, setting.value == "true", image.topics[topic]?.writesToArchive != true
            {
                let text = "topic \(topic) uses tiered storage on the source, but keeps all its records on the nodes' disks here"
                let remedy = "Run `" + ShownName(topic).command("martlet topics alter", options: "--config \(setting.name)=true") + "`"
                findings.append(MirrorFinding(.topicTiered, text, remedy: remedy))
            }
            guard MirroredSettings.followsSource(setting.name) else { continue }
            do {
                let value = try TopicConfigs.normalized(setting.name, setting.value)
                if setting.origin == .topic || value != broker.topicDefault(named: setting.name) { configs[setting.name] = value }
            } catch {
                if setting.origin == .topic { omitted.append("\(setting.name)=\(setting.value)") }
            }
        }
        if !omitted.isEmpty {
            let text = "topic \(topic) has settings or values that Martlet does not support: \(Phrase.list(omitted.sorted()))"
            let remedy = "Delete them on the source. If no application depends on them, add --ignore-clients once nothing else blocks"
            findings.append(MirrorFinding(.settingNotCopied, text, remedy: remedy))
        }
        return configs
    }

    private func rejection(_ text: String, _ error: OperationError) -> MirrorFinding {
        MirrorFinding(
            .topicRejected, "\(text): \(error.message ?? "\(error.kind)")",
            remedy: "Remove the cause; the link retries by itself")
    }
}
