import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaProtocol
import Mirror
import NIOCore
import PeerCalls

/// Creates, updates and deletes links.
struct LinkSetup {
    private static let patternsMax = 1000
    /// Enough for a key and a bundle of certificates.
    private static let settingBytesMax = 900 << 10

    let admin: LinkAdmin

    private var context: LinkContext { admin.context }

    static func validate(_ name: String, _ settings: LinkSettings) throws(MirrorReply) {
        func require(_ condition: Bool, _ message: String) throws(MirrorReply) {
            if !condition { throw MirrorReply(.invalidRequest, message) }
        }
        try require(TopicName.problem(name) == nil, "a link's name has 1 to 249 ASCII letters, digits, '.', '_' and '-'")
        try require((1...100).contains(settings.bootstrap.count), "a link needs 1 to 100 addresses of its source")
        try require(!settings.topics.isEmpty, "a link needs at least one topic or regular expression")
        try require(settings.bytesPerSecond >= 0, "the rate limit cannot be negative")
        let patterns = settings.topics + settings.excludedTopics + settings.groups + settings.excludedGroups
        try require(patterns.count <= patternsMax, "a link has at most \(patternsMax) regular expressions")
        try require(settings.encodedValue().readableBytes <= settingBytesMax, "a link's settings have at most \(settingBytesMax) bytes")
        for pattern in patterns { _ = try LinkAdmin.filter([pattern]) }
    }

    /// Checks that the link can be added, or may replace its earlier self.
    static func admit(_ link: MirrorLink, to image: MetadataImage, limits: LinkLimits) throws(MirrorReply) {
        guard link.sourceClusterID != "\(image.clusterID)" else {
            throw MirrorReply(.invalidRequest, "the address leads to this cluster, or to one that was started from its backup")
        }
        if let known = image.mirrors.link(link.name) {
            if known.sourceClusterID == link.sourceClusterID { return }
            throw MirrorReply(.duplicateResource, "the link \(link.name) exists, and has another source")
        }
        // Each link would have its own idea of where a group runs.
        if let other = image.mirrors.links.first(where: { $0.sourceClusterID == link.sourceClusterID }) {
            throw MirrorReply(
                .duplicateResource, "the link \(other.name) has that source: add topics with `martlet mirror update \(other.name)`")
        }
        guard image.mirrors.links.count < limits.linksMax else {
            throw MirrorReply(.policyViolation, "a cluster has at most \(limits.linksMax) links")
        }
    }

    func create(_ name: String, _ settings: LinkSettings, isDryRun: Bool) throws(MirrorReply) {
        try Self.validate(name, settings)
        let client = context.connect(settings, clusterID: nil)
        func fail(_ reply: MirrorReply) {
            client.close()
            admin.respond(reply)
        }
        SourceTopics(client: client).list { result in
            let all: [SourceTopic]
            do throws(SourceFailure) { all = try result.get() } catch { return fail(MirrorReply(error)) }
            guard let cluster = client.clusterID else { return fail(MirrorReply(.unsupportedVersion, "the source has no cluster id")) }
            client.perform(.handOver(cluster: "", topics: [], step: .describe)) { reply in
                guard reply.code != .brokerNotAvailable else { return fail(reply) }
                let link = MirrorLink(
                    name: name, sourceClusterID: cluster, isSourceMartlet: reply.code != .unsupportedVersion, settings: settings)
                let names = Set(LinkFilter(topicsOf: link).select(all.map(\.name)))
                let matching = all.filter { $0.partitionCount > 0 && names.contains($0.name) }
                let permissions = SourcePermissions(client: client, link: name, settings: settings)
                // A topic that an earlier link has promoted may be fenced on the source.
                let image = context.image
                let copied = matching.map(\.name).filter { topic in
                    image.topics[topic].map { image.mirrors[$0.id]?.phase.followsSource == true } ?? true
                }
                permissions.check(topics: copied, needsWrite: settings.forwardsWrites, clients: .blocker) { denials in
                    findBlockers(of: link, client, topics: names, copied: copied) { blockers, acls in
                        client.close()
                        let denials = denials + (isDryRun ? AclReach(link: link, image: context.image).findings(for: acls) : [])
                        guard blockers.isEmpty else {
                            _ = admin.mayProceed("create the link", of: name, topics: [], blockers + denials, isDryRun: isDryRun)
                            return
                        }
                        add(link, matching: matching, denials: denials, isDryRun: isDryRun)
                    }
                }
            }
        }
    }

    /// What would do harm as soon as the link exists.
    private func findBlockers(
        of link: MirrorLink, _ client: SourceClient, topics: Set<String>, copied: [String],
        done: @escaping ([MirrorFinding], SourceAcls) -> Void
    ) {
        guard link.settings.importedNamespace == nil else { return done([], .noAuthorizer) }
        SourceAcls.read(from: client) { result in
            switch result {
            case .failure(let failure): done([SourceAcls.unreadable(failure)], .noAuthorizer)
            case .success(let acls):
                var exposure = context.exposure(of: link, topics: copied, source: acls)
                exposure?.severity = .blocker
                let blockers = exposure.map { [$0] } ?? []
                findSchemaConflicts(of: link, client, topics: topics) { done(blockers + $0, acls) }
            }
        }
    }

    /// Consumers would decode the very first copied record with the wrong schema, so a conflict cannot wait for the promotion. Subjects
    /// that are not named after these topics may have nothing to do with them, and block only the promotion.
    private func findSchemaConflicts(
        of link: MirrorLink, _ client: SourceClient, topics: Set<String>, done: @escaping ([MirrorFinding]) -> Void
    ) {
        guard link.isSourceMartlet, context.image.topics[RegistryTopic.name] != nil else { return done([]) }
        SourceSchemas(client: client, context: context).list { result in
            // The new link reports a list that cannot be read.
            guard case .success(let listing) = result else { return done([]) }
            let versions = listing.versions.filter { topics.contains(SchemaGap.topic(of: $0.subject) ?? "") }
            context.loadSchemas { SchemaGap.find(among: versions, unrelated: [], context) { done($0.conflicts(.blocker)) } }
        }
    }

    private func add(_ link: MirrorLink, matching: [SourceTopic], denials: [MirrorFinding], isDryRun: Bool) {
        let plan = TopicPlan(link: link.name, context)
        let limits = context.limits
        var topics: [SourceTopic] = []
        var findings: [MirrorFinding] = []
        var linked = context.image
        if linked.mirrors.link(link.name) == nil { linked.replay(.mirror(.setLink(link))) }
        for topic in matching {
            if case .skip(let finding) = plan.verdict(on: topic, in: linked) {
                findings.append(finding)
            } else {
                topics.append(topic)
            }
        }
        let others = denials + ImportRemedies.adapt(Self.unmatched(link.settings.topics, among: matching.map(\.name)), to: link)
        let size = "\(Phrase.count(topics.count, "topic")) with \(Phrase.count(topics.reduce(0) { $0 + $1.partitionCount }, "partition"))"
        admin.decide { image throws(MirrorReply) in
            try Self.admit(link, to: image, limits: limits)
            guard let known = image.mirrors.link(link.name) else { return isDryRun ? [] : [.mirror(.setLink(link))] }
            if known.settings == link.settings { return [] }
            throw MirrorReply(.duplicateResource, "the link \(link.name) exists: change it with `martlet mirror update \(link.name)`")
        } then: {
            let message = "\(isDryRun ? "would mirror" : "mirroring") \(size)"
            let names = topics.map(\.name)
            guard !isDryRun, let session = admin.host.session(link.name) else {
                return respond(message, topics: names, findings + others)
            }
            session.source.log(.info, "\(admin.principal) has created the link to cluster \(link.sourceClusterID)")
            refresh(session) { respond(message, topics: names, $0 + others) }
        }
    }

    private static func unmatched(_ patterns: [String], among topics: [String]) -> [MirrorFinding] {
        let unused = patterns.filter { LinkFilter(orNothing: [$0]).select(topics).isEmpty }
        let remedy = "An expression must match a whole name, as 'orders.*' does, and the link's user needs Describe on the topics"
        let text = "no mirrored topic matches \(Phrase.list(unused)) yet"
        return unused.isEmpty ? [] : [MirrorFinding(.noTopics, text, remedy: remedy)]
    }

    /// Copies topics, ACLs and quotas once. `done` gets what is not copied.
    private func refresh(_ session: LinkSession, done: @escaping ([MirrorFinding]) -> Void) {
        session.topicJob.runSoon {
            if let outage = session.topics.outage { return done([LinkFindings(link: session.source.name).unreachable(outage.reason)]) }
            session.groupJob.runSoon()
            session.accessJob.runSoon {
                session.checkSchemas(of: session.source.topics, .warning) { done(session.topics.findings + session.access.findings + $0) }
            }
        }
    }

    private func respond(_ message: String, topics: [String], _ findings: [MirrorFinding]) {
        let blocked = findings.count { $0.severity == .blocker }
        let text = blocked == 0 ? message : "\(message), with \(Phrase.count(blocked, "problem"))"
        admin.respond(MirrorReply(blocked == 0 ? .none : .policyViolation, text, topics: topics, findings: findings))
    }

    func update(_ link: MirrorLink, _ changes: LinkUpdate) throws(MirrorReply) {
        let settings = changes.applied(to: link.settings)
        try Self.validate(link.name, settings)
        let isNewAddress = !Set(settings.bootstrap).isSubset(of: link.settings.bootstrap)
        guard !isNewAddress || changes.security != nil || link.settings.security.settings.isEmpty else {
            throw MirrorReply(.invalidRequest, "stored credentials are not sent to a new address: add --command-config")
        }
        func commit() {
            admin.decide { image throws(MirrorReply) in
                guard var current = image.mirrors.link(link.name), current.settings == link.settings else {
                    throw MirrorReply(.requestTimedOut, "the link was changed meanwhile")
                }
                current.settings = settings
                current.addsTopics = current.addsTopics || changes.topics != nil
                return [.mirror(.setLink(current))]
            } then: {
                context.log(.info, link: link.name, "\(admin.principal) has updated the link")
                let session = admin.host.session(link.name)
                session?.topicJob.runSoon()
                session?.accessJob.runSoon()
                let mirrored = (session?.source.topics ?? []).filter(\.state.phase.followsSource).map(\.name)
                let kept = Set(mirrored).subtracting(session?.source.link.map { LinkFilter(topicsOf: $0).select(mirrored) } ?? []).sorted()
                let text = "these topics no longer match, but stay mirrors: \(Phrase.list(kept))"
                let note = MirrorFinding(.topicsKept, text, remedy: "Promote or delete them")
                let message = "updated the link \(link.name)"
                let notes: [MirrorFinding] = kept.isEmpty ? [] : [note]
                let changesTopics = changes.topics != nil || changes.excludedTopics != nil
                guard let session, changesTopics || changes.copiesAcls == true || changes.copiesQuotas == true else {
                    return respond(message, topics: [], notes)
                }
                refresh(session) { findings in
                    let unmatched = Self.unmatched(changes.topics ?? [], among: session.source.topics.map(\.name))
                    respond(message, topics: [], findings + ImportRemedies.adapt(unmatched, to: session.source.link) + notes)
                }
            }
        }
        let old = link.settings
        let isChecked = old.importedNamespace == nil && !context.openAccessLinks.contains(link.name)
        let opensMirrors = isChecked && (old.copiesAcls && !settings.copiesAcls || !old.forwardsWrites && settings.forwardsWrites)
        let matchesMore = !Set(settings.topics).isSubset(of: old.topics) || !Set(old.excludedTopics).isSubset(of: settings.excludedTopics)
        let addsTopics = isChecked && (link.addsTopics ? matchesMore : changes.topics != nil)
        guard changes.bootstrap != nil || changes.security != nil || opensMirrors || addsTopics else { return commit() }
        let client = context.connect(settings, clusterID: link.sourceClusterID)
        client.metadata(topics: addsTopics ? nil : []) { result in
            var updated = link
            updated.settings = settings
            var topics: [String]
            do throws(SourceFailure) {
                let names = try result.get().topics.compactMap { $0.isInternal ? nil : $0.name }
                topics = LinkFilter(topicsOf: updated).select(names).filter { addsTopics && context.image.topics[$0] == nil }.sorted()
            } catch {
                client.close()
                return admin.respond(MirrorReply(error))
            }
            if opensMirrors { topics += LinkedTopic.all(of: link.name, in: context.image).filter(\.state.phase.followsSource).map(\.name) }
            context.checkExposure(of: updated, topics: topics, through: client) { blocker in
                client.close()
                guard let blocker else { return commit() }
                _ = admin.mayProceed("update the link", of: link.name, topics: [], [blocker], isDryRun: false)
            }
        }
    }

    func delete(_ target: LinkTarget, deletesTopics: Bool, isDryRun: Bool) {
        let promoted = target.topics.filter { $0.state.phase == .promoted }
        context.progress(of: promoted) { delete(target, $0, deletesTopics: deletesTopics, isDryRun: isDryRun) }
    }

    private func delete(_ target: LinkTarget, _ progress: LinkProgress, deletesTopics: Bool, isDryRun: Bool) {
        let name = target.link.name
        let topics = target.topics
        let mirrors = topics.filter(\.state.phase.followsSource)
        var findings = LinkFindings(link: name, topics: topics, progress: progress).lateWrites
        func add(_ code: FindingCode, _ text: String, _ names: [String], _ remedy: String, as severity: MirrorFinding.Severity? = nil) {
            if !names.isEmpty { findings.append(MirrorFinding(code, "\(text): \(Phrase.list(names))", remedy: remedy, as: severity)) }
        }
        if !deletesTopics {
            add(.topicsMirrored, "some topics are still mirrors", mirrors.map(\.name), "Promote them, or add --delete-topics")
        } else if !context.gateway.cluster.allowsTopicDeletion {
            add(.topicsMirrored, "this cluster does not allow deleting topics", mirrors.map(\.name), "Promote them")
        }
        if deletesTopics { findings += mirrors.compactMap(\.deletionBlocker) }
        let busy = topics.filter { topic in
            let state = topic.state
            return [.yielding, .draining].contains(state.phase)
                || (state.phase.acceptsWrites && (state.attemptsLeft > 0 || state.groupRule == .all))
        }
        let force = TopicRemedy(link: name, topics: busy.map(\.name)).force
        add(.topicsBusy, "a cut-over is in progress", busy.map(\.name), "Wait, or run \(force)")
        let returning = topics.filter { $0.state.phase == .writingBack }
        add(.writeBackEnds, "new records are no longer copied to the source", returning.map(\.name), "")
        let places = context.image.mirrors.ledger(of: name).groups.sorted { $0.key < $1.key }
        let remaining = places.filter { $0.value == .remaining }
        let moved = mirrors.isEmpty ? [] : places.filter { $0.value != .remaining }
        add(.groupOnSource, "the offsets of some groups are no longer copied", remaining.map(\.key.text), "", as: .warning)
        let revert = "To copy them to the source, first run `martlet mirror revert \(name)`"
        add(
            .groupMoved, "some groups lose the offsets that they have committed here",
            deletesTopics ? moved.map(\.key.text) : [], revert)
        let subject =
            "the link \(name)" + (mirrors.isEmpty || !deletesTopics ? "" : " and \(Phrase.count(mirrors.count, "mirrored topic"))")
        guard admin.mayProceed("delete \(subject)", of: name, topics: mirrors.map(\.name), findings, isDryRun: isDryRun) else { return }
        admin.decide { image throws(MirrorReply) in
            let isProtected = mirrors.compactMap { image.topics[$0.name] }.contains(where: DeletionProtection.covers)
            guard !isProtected, LinkedTopic.all(of: name, in: image).map(\.state) == topics.map(\.state) else {
                throw MirrorReply(.requestTimedOut, "the link was changed meanwhile")
            }
            let ended = MirrorChange.setTopics(returning.map { ($0.record.id, $0.state.entering(.promoted)) })
            let deletions: [MetadataCommand] = mirrors.map { .deleteTopic(id: $0.record.id) }
            return deletions + [.mirror(ended), .mirror(.deleteLink(name))] + Self.withdrawConsent(of: name, in: image)
        } then: {
            let warnings = ImportRemedies.adapt(findings, to: target.link)
            admin.respond(MirrorReply(.none, "deleted \(subject)", topics: mirrors.map(\.name), findings: warnings))
        }
    }

    /// A later link of the same name must not inherit the consent.
    private static func withdrawConsent(of link: String, in image: MetadataImage) -> [MetadataCommand] {
        let key = BrokerConfigs.mirrorOpenAccessLinks
        let consents = key.value(in: image.brokerConfigs[MetadataImage.clusterDefaults] ?? [:])
        guard consents.contains(link) else { return [] }
        let others = consents.filter { $0 != link }.joined(separator: ",")
        return [
            .setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: key.name, value: others.isEmpty ? nil : others)])
        ]
    }
}

extension LinkUpdate {
    fileprivate func applied(to old: LinkSettings) -> LinkSettings {
        var new = old
        new.bootstrap = bootstrap ?? old.bootstrap
        new.security = security ?? old.security
        new.topics = topics ?? old.topics
        new.excludedTopics = excludedTopics ?? old.excludedTopics
        new.groups = groups ?? old.groups
        new.excludedGroups = excludedGroups ?? old.excludedGroups
        new.copiesAcls = copiesAcls ?? old.copiesAcls
        new.copiesQuotas = copiesQuotas ?? old.copiesQuotas
        new.forwardsWrites = forwardsWrites ?? old.forwardsWrites
        new.bytesPerSecond = bytesPerSecond ?? old.bytesPerSecond
        return new
    }
}
