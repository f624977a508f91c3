import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import Mirror
import PeerCalls

/// Reads the topics of a source.
struct SourceTopics {
    let client: SourceClient

    /// In order of name. An internal topic has no partitions, and neither has one that the source cannot describe.
    func list(done: @escaping (Result<[SourceTopic], SourceFailure>) -> Void) {
        client.metadata(topics: nil) { result in
            done(
                result.map { response in
                    response.topics.compactMap { topic -> SourceTopic? in
                        guard let name = topic.name else { return nil }
                        let isInternal = topic.isInternal || SourceCatalog.isAlwaysInternal(name)
                        return SourceTopic(
                            name: name, id: topic.topicId, isInternal: isInternal, partitionCount: isInternal ? 0 : topic.partitions.count)
                    }.sorted { $0.name < $1.name }
                })
        }
    }

    /// - Parameter done: gets the topics, and a finding for each one whose settings the source withholds.
    func addSettings(
        to topics: [SourceTopic], done: @escaping (Result<([SourceTopic], [String: [MirrorFinding]]), SourceFailure>) -> Void
    ) {
        guard !topics.isEmpty else { return done(.success(([], [:]))) }
        var request = DescribeConfigsRequest()
        request.resources = topics.map { topic in
            .with {
                $0.resourceType = 2
                $0.resourceName = topic.name
                $0.configurationKeys = nil
            }
        }
        client.sendToAny(request, versions: 1...4) { result in
            done(
                result.map { response in
                    let results = Dictionary(response.results.map { ($0.resourceName, $0) }) { first, _ in first }
                    var topics = topics
                    var findings = [String: [MirrorFinding]]()
                    for (index, topic) in topics.enumerated() {
                        guard let found = results[topic.name], found.errorCode != .unknownTopicOrPartition else { continue }
                        guard found.errorCode.isNone else {
                            let text = "the settings of topic \(topic.name) cannot be read: the source responds with \(found.errorCode)"
                            let remedy = "On the source, allow the link's user Read and DescribeConfigs on the topic"
                            findings[topic.name] = [MirrorFinding(.topicDenied, text, remedy: remedy)]
                            continue
                        }
                        topics[index].settings = found.configs.compactMap { config in
                            // 1 is DYNAMIC_TOPIC_CONFIG, and 5 is DEFAULT_CONFIG.
                            let origin: SourceTopic.Setting.Origin =
                                config.configSource == 1 ? .topic : config.configSource == 5 ? .builtIn : .broker
                            return config.value.map { SourceTopic.Setting(name: config.name, value: $0, origin: origin) }
                        }
                    }
                    return (topics, findings)
                })
        }
    }
}

extension TopicPlan {
    init(link: String, _ context: LinkContext) {
        let node = context.node
        self.init(
            link: link, node: node.id, staticConfigs: node.staticConfigs, limits: node.limits.metadata,
            hasArchive: ClusterWideSettings(context.image).hasArchive(including: node.environment),
            conditions: context.gateway.cluster.conditions)
    }
}

/// On the controller, creates the mirrors of the source's topics, and keeps their partitions and settings up to date.
final class TopicFollower {
    /// A round reads the settings of this many mirrored topics, in turn.
    private static let settingsPerRound = 200
    /// Where an external registry keeps its schemas. The link cannot know whether the clients will keep using that registry.
    private static let externalSchemas = "_schemas"

    /// Nil while the source responds, and while no topic needs it.
    private(set) var outage: (reason: String, since: Instant)?
    /// The topics that match and are not created yet.
    private(set) var backlog: [String] = []
    /// All topics that the source has listed last.
    private(set) var sourceNames: Set<String> = []
    /// The topics whose settings the next round reads in any case.
    var urgent: Set<String> = []
    private let source: LinkSource
    private let access: AccessFollower
    private let accessJob: RecurringJob
    private var skipped: [String: [MirrorFinding]] = [:]
    private var decided: [String: [MirrorFinding]] = [:]
    private var cursor = ""

    init(_ source: LinkSource, access: AccessFollower, accessJob: RecurringJob) {
        self.source = source
        self.access = access
        self.accessJob = accessJob
    }

    private var context: LinkContext { source.context }

    var findings: [MirrorFinding] { Set(skipped.keys).union(decided.keys).sorted().flatMap(findings(of:)) }

    func findings(of topic: String) -> [MirrorFinding] { skipped[topic] ?? decided[topic] ?? [] }

    func round(done: @escaping (Duration) -> Void) {
        guard context.isController, let link = source.link else {
            outage = nil
            skipped = [:]
            decided = [:]
            backlog = []
            return done(context.limits.topicInterval)
        }
        let finish = { [self] (failure: String?) in
            let isNeeded = failure != nil && (link.addsTopics || source.topics.contains { !$0.state.phase.acceptsWrites })
            if let failure, isNeeded, outage == nil { source.log(.warning, "the source is unavailable: \(failure)") }
            outage = isNeeded ? failure.map { ($0, outage?.since ?? context.now) } : nil
            done(context.limits.topicInterval)
        }
        SourceTopics(client: source.client).list { [self] result in
            switch result {
            case .failure(let failure): finish("\(failure)")
            case .success(let all):
                sourceNames = Set(all.map(\.name))
                let (new, changed) = classify(all, link)
                withoutOwnMirrors(new, link) { [self] new in
                    backlog = new.map(\.name)
                    let topics = (new + changed)[...]
                    guard link.settings.copiesAcls, !new.isEmpty else { return apply(topics, done: finish) }
                    // A topic that arrived before its ACLs would be open to users whom they deny.
                    accessJob.runSoon { [self] in
                        guard access.lacksAcls, !context.openAccessLinks.contains(link.name) else { return apply(topics, done: finish) }
                        for topic in new {
                            let text = "topic \(topic.name) is not copied until the source's ACLs are"
                            let remedy = "See why they are not in `martlet mirror status \(link.name)`"
                            skipped[topic.name] = [MirrorFinding(.topicRejected, text, remedy: remedy)]
                        }
                        backlog = []
                        apply(changed[...], done: finish)
                    }
                }
            }
        }
    }

    private func classify(_ all: [SourceTopic], _ link: MirrorLink) -> (new: [SourceTopic], changed: [SourceTopic]) {
        let image = context.image
        let plan = TopicPlan(link: source.name, context)
        let mirrored = Set(source.topics.filter(\.state.phase.followsSource).map(\.name))
        let matching = Set(LinkFilter(topicsOf: link).select(all.map(\.name).filter { !mirrored.contains($0) }))
        var new: [SourceTopic] = []
        var followed: [SourceTopic] = []
        skipped = [:]
        for topic in all where topic.partitionCount > 0 && (mirrored.contains(topic.name) || matching.contains(topic.name)) {
            switch plan.verdict(on: topic, in: image) {
            case .create: new.append(topic)
            case .follow: followed.append(topic)
            case .skip(let finding): skipped[topic.name] = [finding]
            case .ignore: break
            }
        }
        for name in mirrored.subtracting(all.map(\.name)) {
            let text = "topic \(name) is deleted on the source, or hidden from the link's user"
            let commands = TopicRemedy(link: link.name, topics: [name])
            let remedy = "Delete it here too with \(commands.delete), or keep it with \(commands.force)"
            skipped[name] = [MirrorFinding(.topicMissing, text, remedy: remedy)]
        }
        for name in SourceCatalog(all).shadowedTopics(of: link, mirrors: source.topics, in: image) where skipped[name] == nil {
            let text = "topic \(name) was created here, and lacks the records of the source's topic of that name"
            let advice = LinkUpdateAdvice(link: link.name, settings: link.settings)
            let remedy =
                "Stop its clients here, save the records that you need, delete it here, and run \(advice.adding(topics: [name])). "
                + "If the two are unrelated, run \(advice.excluding(topics: [name]))"
            skipped[name] = [MirrorFinding(.topicOnBothSides, text, remedy: remedy, as: link.addsTopics ? .blocker : .warning)]
        }
        for topic in all where topic.name == Self.externalSchemas && link.addsTopics && !mirrored.contains(topic.name) {
            let remedy = "To use this cluster's registry, run `martlet schemas import` before consumers move"
            skipped[topic.name, default: []].append(
                MirrorFinding(.schemasNotCopied, "the source's schemas are not copied", remedy: remedy))
        }
        let current = Set((new + followed).map(\.name))
        decided = decided.filter { current.contains($0.key) }
        let turn = followed.lazy.map(\.name).drop { [cursor] in $0 <= cursor }.prefix(Self.settingsPerRound)
        let due = exchange(&urgent, with: []).union(turn)
        cursor = turn.last == followed.last?.name ? "" : turn.last ?? ""
        return (new, followed.filter { due.contains($0.name) || $0.partitionCount > image.topics[$0.name]?.partitions.count ?? 0 })
    }

    /// A topic that was deleted here can survive as a mirror in the source. Mirroring that would forward writes in a circle.
    private func withoutOwnMirrors(_ topics: [SourceTopic], _ link: MirrorLink, done: @escaping ([SourceTopic]) -> Void) {
        guard link.isSourceMartlet, !topics.isEmpty else { return done(topics) }
        let asked = topics.map { topic in
            var handover = TopicHandover()
            handover.sourceID = topic.id
            return handover
        }
        source.client.perform(.handOver(cluster: "\(context.image.clusterID)", topics: asked, step: .describe)) { reply in
            // A user who may not describe the source cannot have set up a reversal there either.
            guard [.none, .clusterAuthorizationFailed, .unsupportedVersion].contains(reply.code) else { return done([]) }
            let circular = Set(reply.handovers.filter { !$0.phase.acceptsWrites }.map(\.id))
            done(topics.filter { !circular.contains($0.id) })
        }
    }

    private func apply(_ topics: ArraySlice<SourceTopic>, done: @escaping (String?) -> Void) {
        let image = context.image
        var batch = topics.batch(of: context.limits.batchPartitions) { image.topics[$0.name] == nil ? $0.partitionCount : 1 }
        guard !batch.isEmpty else {
            backlog = []
            return done(nil)
        }
        let new = batch.map(\.name).filter { image.topics[$0] == nil }
        for index in batch.indices where image.topics[batch[index].name] == nil {
            batch[index].spareID = context.gateway.topicCreator.newTopicID()
        }
        SourceTopics(client: source.client).addSettings(to: batch) { [self] result in
            switch result {
            case .failure(let failure): done("\(failure)")
            case .success(let (described, withheld)):
                let plan = TopicPlan(link: source.name, context)
                let cluster = source.client.options.clusterID
                context.decide { image in
                    plan.decide(image.mirrors.link(plan.link)?.sourceClusterID == cluster ? described : [], in: image)
                } done: { [self] result in
                    switch result {
                    case .success(let findings): decided.merge(findings.merging(withheld, uniquingKeysWith: +)) { $1 }
                    case .failure(let error):
                        guard error.code != .notController, error.code != .requestTimedOut else { return done(nil) }
                        for name in new {
                            let text = "topic \(name) is not copied: \(error.message)"
                            decided[name] = [MirrorFinding(.topicRejected, text, remedy: "Free some disk space")]
                        }
                    }
                    let created = new.compactMap { context.image.topics[$0] }
                    if !created.isEmpty { source.log(.info, "mirrors \(Phrase.list(created.map(\.name)))") }
                    backlog.removeFirst(min(backlog.count, described.count))
                    // Waiting for the elections keeps a large source from starting all of them at once.
                    context.gateway.leaderWaits.whenLed(
                        created.flatMap { $0.partitions.map(\.group) }, within: context.limits.requestTimeout
                    ) {
                        [self] in apply(topics.dropFirst(described.count), done: done)
                    }
                }
            }
        }
    }
}

extension Collection {
    /// The first elements whose weights add up to at most `limit`, but at least one.
    func batch(of limit: Int, weight: (Element) -> Int) -> [Element] {
        var taken: [Element] = []
        var total = 0
        for element in self {
            total += weight(element)
            if total > limit, !taken.isEmpty { break }
            taken.append(element)
        }
        return taken
    }
}
