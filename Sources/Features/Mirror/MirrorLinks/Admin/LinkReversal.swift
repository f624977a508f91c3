import ClusterMetadata
import Environment
import HashTreeCollections
import KafkaProtocol
import Mirror
import PeerCalls

/// The requests with which two Martlet clusters swap their roles. The README describes the sequence.
struct LinkReversal {
    let admin: LinkAdmin

    private var context: LinkContext { admin.context }

    // MARK: - On the mirror

    func reverse(_ target: LinkTarget, bootstrap: [SourceAddress], security: SourceSecurity, isDryRun: Bool) throws(MirrorReply) {
        let name = target.link.name
        guard !target.topics.isEmpty else { throw MirrorReply(.unknownTopicOrPartition, "the link \(name) has no topics") }
        var settings = target.link.settings
        // Two links that copy ACLs in opposite directions would bring deleted ones back.
        settings.bootstrap = bootstrap
        settings.security = security
        settings.copiesAcls = false
        settings.copiesQuotas = false
        LinkPromotion(admin: admin, target: target).check(clients: .note) { topics, findings in
            func send(isDryRun: Bool, then: @escaping () -> Void) {
                let operation = MirrorOperation.yield(
                    link: name, cluster: "\(context.image.clusterID)", settings: settings, topics: topics.map(TopicHandover.init),
                    isDryRun: isDryRun)
                target.source.client.perform(operation, timeout: context.limits.requestTimeout * 3) { reply in
                    guard !reply.code.isNone else { return then() }
                    let advice = reply.code == .unsupportedVersion ? "; go back with `martlet mirror revert \(name)`" : ""
                    admin.respond(MirrorReply(reply.code, "the source cannot become a mirror: \(reply.message)\(advice)"))
                }
            }
            var findings = findings
            if case let split = topics.filter({ $0.state.phase.acceptsWrites && !$0.state.isReversed }).map(\.name), !split.isEmpty {
                let text = "the source saves the records that only it has to files, and discards them: \(Phrase.list(split))"
                findings.append(MirrorFinding(.sourceDiscards, text))
            }
            send(isDryRun: true) {
                let action = "reverse \(Phrase.count(topics.count, "topic"))"
                guard admin.mayProceed(action, of: name, topics: topics.map(\.name), findings, isDryRun: isDryRun) else { return }
                send(isDryRun: false) { awaitSource(of: topics, target.source, findings) }
            }
        }
    }

    private func awaitSource(of topics: [LinkedTopic], _ source: LinkSource, _ findings: [MirrorFinding]) {
        source.handOver(topics.map(TopicHandover.init), .describe) { reply in
            let busy = reply.handovers.filter { $0.isBusy || $0.phase == .yielding }.map(\.name)
            guard reply.code.isNone, busy.isEmpty else {
                return admin.retry(busy.isEmpty ? reply.message : "still reversing \(Phrase.list(busy))") {
                    awaitSource(of: topics, source, findings)
                }
            }
            let reversed = reply.handovers.filter(\.phase.followsSource)
            let failures = reply.handovers.filter(\.phase.acceptsWrites).map {
                MirrorFinding(.promotionFailed, "\($0.name) is unchanged: \($0.failure)", remedy: "Run the command again", as: .blocker)
            }
            admin.respond(
                MirrorReply(
                    reversed.count == topics.count ? .none : .policyViolation,
                    "reversed \(Phrase.count(reversed.count, "topic")): this cluster accepts the writes, and the other one is its mirror",
                    topics: reversed.map(\.name), findings: failures + reversed.flatMap(\.savedRecords).map(LinkFindings.saved) + findings))
        }
    }

    /// The reply's message is this cluster's id.
    func handOver(_ asked: [TopicHandover], from cluster: String, _ step: HandoverStep) {
        let find: @Sendable (TopicHandover, MetadataImage) -> LinkedTopic? = { asked, image in
            guard let topic = LinkedTopic(asked.sourceID, in: image) else { return nil }
            return topic.state.link.isEmpty || image.mirrors.link(topic.state.link)?.sourceClusterID == cluster ? topic : nil
        }
        admin.decide { image in
            let transitions = asked.compactMap { asked in
                find(asked, image).map {
                    PhaseRules.handOver($0, step, asked: asked, isReverting: image.mirrors.link($0.state.link)?.isReverting == true)
                }
            }
            return TopicTransition.changes(transitions, in: image).map(MetadataCommand.mirror)
        } then: {
            let image = context.image
            let topics = asked.compactMap { find($0, image) }
            let isChecked = { (topic: LinkedTopic) in step == .promote && topic.state.phase.isPromoted && !topic.state.link.isEmpty }
            context.progress(of: topics.filter(isChecked), timeout: context.limits.drainMax / 4) { progress in
                var reply = MirrorReply(.none, "\(image.clusterID)")
                reply.handovers = topics.map { topic in
                    var handover = TopicHandover(topic)
                    if isChecked(topic) { handover.isBusy = !progress.isWritable(topic) }
                    return handover
                }
                if let topic = topics.first(where: { $0.state.groupRule == .remaining }) {
                    let places = image.mirrors.ledger(of: topic.state.link).groups
                    reply.remainingGroups = places.compactMap { $0.value == .remaining ? $0.key : nil }.sorted().map(\.text)
                }
                admin.respond(reply)
            }
        }
    }

    // MARK: - On the source

    func yield(_ mirrors: [TopicHandover], to cluster: String, link name: String, _ settings: LinkSettings, isDryRun: Bool)
        throws(MirrorReply)
    {
        let known = context.image.mirrors.links.first { $0.sourceClusterID == cluster }
        var link = known ?? MirrorLink(name: name, sourceClusterID: cluster, isSourceMartlet: true, settings: settings)
        if known == nil { link.addsTopics = false }
        if !settings.bootstrap.isEmpty {
            link.settings.bootstrap = settings.bootstrap
            link.settings.security = settings.security
        }
        guard !link.settings.bootstrap.isEmpty else { throw MirrorReply(.invalidRequest, "it needs this cluster's address: add --address") }
        try LinkSetup.validate(link.name, link.settings)
        link.isReverting = false
        let probe = LinkSource(name: link.name, context: context, client: context.connect(link.settings, clusterID: cluster))
        check(link, mirrors, through: probe) { [link, limits = context.limits] refusal in
            probe.client.close()
            if let refusal { return admin.respond(refusal) }
            admin.decide { image throws(MirrorReply) in
                guard image.mirrors.links.first(where: { $0.sourceClusterID == cluster }) == known else {
                    throw MirrorReply(.requestTimedOut, "its link was changed meanwhile")
                }
                try LinkSetup.admit(link, to: image, limits: limits)
                let states = try Self.queue(mirrors, link: link.name, in: image)
                return isDryRun ? [] : [.mirror(.setLink(link)), .mirror(.setTopics(states))]
            } then: {
                if !isDryRun { probe.log(.info, "\(admin.principal) has requested to yield \(Phrase.list(mirrors.map(\.name)))") }
                admin.respond(MirrorReply())
            }
        }
    }

    /// - Parameter done: gets the reason why this cluster must not become a mirror.
    private func check(_ link: MirrorLink, _ mirrors: [TopicHandover], through probe: LinkSource, done: @escaping (MirrorReply?) -> Void) {
        // Writes stop only if the promotion can be requested, so this tries a request that needs the same ACL.
        probe.handOver([], .cancel) { reply in
            guard reply.code.isNone else { return done(MirrorReply(reply.code, "it cannot use this cluster: \(reply.message)")) }
            let image = context.image
            let topics = mirrors.map(\.name).filter { name in
                image.topics[name].flatMap { image.mirrors[$0.id] }?.phase.acceptsWrites ?? true
            }
            context.checkExposure(of: link, topics: topics, through: probe.client) { blocker in
                guard let blocker else { return done(nil) }
                let consent = LinkExposure.consent(to: link.name, besides: context.openAccessLinks)
                let remedy = "Protect the topics there as they are here, or run `\(consent)` there"
                let isOpen = blocker.code == FindingCode.accessOpened.text
                done(MirrorReply(.policyViolation, "it reports that \(blocker.text)" + (isOpen ? ". \(remedy)" : "")))
            }
        }
    }

    private static func queue(
        _ mirrors: [TopicHandover], link: String, in image: MetadataImage
    ) throws(MirrorReply) -> [(id: KafkaUUID, state: MirroredTopic)] {
        var states: [(id: KafkaUUID, state: MirroredTopic)] = []
        for mirror in mirrors {
            func refusal(_ reason: String) -> MirrorReply { MirrorReply(.policyViolation, "its topic \(mirror.name) \(reason)") }
            guard let topic = image.topics[mirror.name], !TopicName.isInternal(topic.name),
                topic.id == mirror.sourceID || image.mirrors[topic.id]?.sourceID == mirror.id
            else { throw refusal("was deleted; leave it out with --topics") }
            guard topic.partitions.count <= mirror.partitionCount else { throw refusal("has more partitions than the one here") }
            guard PendingRestore(in: image)?.holds(topic) != true else { throw refusal("is being restored") }
            var state = image.mirrors[topic.id] ?? MirroredTopic(link: "", sourceID: mirror.id, phase: .local)
            guard state.link.isEmpty || state.link == link else { throw refusal("belongs to the link \(state.link); delete that first") }
            guard state.phase.acceptsWrites else { continue }
            if state.link.isEmpty { state.groupRule = .none }
            state.link = link
            state.sourceID = mirror.id
            state.mirrorSerial = mirror.serial
            state.attemptsLeft = 1
            states.append((topic.id, state))
        }
        return states
    }
}
