import Authorization
import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls

/// What an administrator can do when a migration does not go as planned.
struct LinkRemedies {
    let admin: LinkAdmin
    let target: LinkTarget

    private var context: LinkContext { admin.context }
    private var name: String { target.link.name }

    // MARK: - Going back

    func revert(cancels: Bool, isDryRun: Bool) {
        let name = name
        let topics = target.topics.filter { !$0.state.isReversed }
        let promoted = topics.filter { $0.state.phase == .promoted || $0.state.phase == .writingBack }
        context.progress(of: promoted) { progress in
            let findings = cancels ? [] : obstacles(toReverting: topics, promoted: promoted, progress)
            let records = promoted.isEmpty ? "" : ", and the new records of \(Phrase.count(promoted.count, "promoted topic")),"
            let action = cancels ? "stop going back" : "copy the offsets of moved groups\(records) to the source"
            guard admin.mayProceed(action, of: name, topics: promoted.map(\.name), findings, isDryRun: isDryRun) else { return }
            admin.decide { image in
                guard var link = image.mirrors.link(name) else { return [] }
                link.isReverting = !cancels
                let transitions = topics.current(in: image).map { topic in
                    TopicTransition(topic) { state in
                        if state.phase == (cancels ? .writingBack : .promoted) {
                            state = state.entering(cancels ? .promoted : .writingBack)
                        }
                        guard !cancels, state.phase.followsSource else { return }
                        if state.phase == .draining { state = state.entering(.copying, because: "the link went back") }
                        state.attemptsLeft = 0
                        state.isReversed = false
                    }
                }
                return (TopicTransition.changes(transitions, in: image) + [.setLink(link)]).map(MetadataCommand.mirror)
            } then: {
                guard !cancels else { return admin.respond(MirrorReply(.none, "groups may move here again")) }
                removeFences(of: promoted) { awaitOffsets(promoted.map(\.name), findings, attemptsLeft: 5) }
            }
        }
    }

    private func obstacles(toReverting topics: [LinkedTopic], promoted: [LinkedTopic], _ progress: LinkProgress) -> [MirrorFinding] {
        guard !topics.isEmpty || target.topics.isEmpty else {
            return [
                MirrorFinding(
                    .linkReversed, "the link is reversed", remedy: "Run `martlet mirror reverse` on the other cluster")
            ]
        }
        let diverged = topics.filter { topic in
            topic.state.phase == .forced || (topic.state.phase == .promoted && progress.of(topic).contains { $0?.lateRecords ?? 0 > 0 })
        }
        guard diverged.isEmpty else {
            let text = "the source may have other records at the same offsets in \(Phrase.list(diverged.map(\.name)))"
            let reverse = TopicRemedy(link: name, topics: diverged.map(\.name)).command("reverse", "--address", "HOST:PORT")
            let remedy = target.link.isSourceMartlet ? "Run \(reverse) instead" : "Use scripts/copy-records, which maps offsets"
            return [MirrorFinding(.sourceDiverged, text, remedy: remedy)]
        }
        let text = "records written since the promotion keep their offsets on the source only up to the first transaction or compaction gap"
        let order = "Stop the producers here, and start them on the source once the status shows no lag. It names any partition that stops"
        return promoted.isEmpty ? [] : [MirrorFinding(.writeBack, text, remedy: order)]
    }

    private func awaitOffsets(_ topics: [String], _ findings: [MirrorFinding], attemptsLeft: Int) {
        target.source.surveyGroups(refreshes: true) { survey in
            let words = LinkFindings(link: name, settings: target.link.settings)
            let isComplete = survey.failure == nil && !survey.groups.contains(where: \.hasFailed)
            guard isComplete || attemptsLeft == 0 else {
                return admin.retry("still copying offsets") { awaitOffsets(topics, findings, attemptsLeft: attemptsLeft - 1) }
            }
            let open = (survey.failure.map { [words.groupsUnknown($0)] } ?? []) + survey.groups.compactMap(words.finding(about:))
            let message =
                isComplete ? "the source has the groups' offsets, and gets later ones too" : "some offsets are not copied back yet"
            admin.respond(MirrorReply(isComplete ? .none : .policyViolation, message, topics: topics, findings: open + findings))
        }
    }

    // MARK: - Fences

    func fence(isDryRun: Bool) throws(MirrorReply) {
        let names = target.topics.filter { [.promoted, .forced].contains($0.state.phase) && !$0.state.isReversed }.map(\.name)
        guard !names.isEmpty else { throw MirrorReply(.invalidRequest, "only promoted topics can be fenced, and none is selected") }
        let subject = "writes to \(Phrase.count(names.count, "topic")) on the source"
        let text = "super users can still write; where a topic without ACLs is open to everyone, this ACL also ends all reads of it"
        let findings = [MirrorFinding(.fenceLimits, text)]
        guard admin.mayProceed("deny \(subject)", of: name, topics: names, findings, isDryRun: isDryRun) else { return }
        var request = CreateAclsRequest()
        request.creations = names.map(AccessPlan.fence).map { rule in
            .with {
                $0.resourceType = rule.resource.type.rawValue
                $0.resourceName = rule.resource.name.text
                $0.principal = rule.principal.text
                $0.host = rule.host.text
                $0.operation = rule.operation.rawValue
                $0.permissionType = rule.permission.rawValue
            }
        }
        let client = target.source.client
        // After a failover the source's address may lead to this cluster, which the metadata shows.
        client.metadata(topics: []) { result in
            if case .failure(let failure) = result { return admin.respond(MirrorReply(failure)) }
            client.sendToAny(request) { result in
                switch result.map({ $0.results.first { !$0.errorCode.isNone }?.errorCode }) {
                case .failure(let failure): admin.respond(MirrorReply(failure))
                case .success(nil): admin.respond(MirrorReply(.none, "denied \(subject)", topics: names, findings: findings))
                case .success(let code?):
                    let need = "it needs an authorizer, and the link's user needs Alter on the cluster"
                    admin.respond(MirrorReply(code, "the source rejects the ACLs with \(code): \(need)"))
                }
            }
        }
    }

    /// Most sources have no fence, and may reject this request. A fence that stays shows as a problem of the partitions.
    private func removeFences(of topics: [LinkedTopic], then: @escaping () -> Void) {
        guard !topics.isEmpty else { return then() }
        var request = DeleteAclsRequest()
        request.filters = topics.map { AccessPlan.fence(of: $0.name) }.map { rule in
            .with {
                $0.resourceTypeFilter = rule.resource.type.rawValue
                $0.resourceNameFilter = rule.resource.name.text
                $0.principalFilter = rule.principal.text
                $0.hostFilter = rule.host.text
                $0.operation = rule.operation.rawValue
                $0.permissionType = rule.permission.rawValue
            }
        }
        target.source.client.sendToAny(request) { _ in then() }
    }

    // MARK: - Groups and partitions

    func move(_ groups: [String]) throws(MirrorReply) {
        guard !groups.isEmpty, groups.allSatisfy({ (1...Int(Int16.max)).contains($0.utf8.count) }) else {
            throw MirrorReply(.invalidGroupId, "name at least one valid group")
        }
        // While the source is down, the link may not know a group that exists.
        target.source.surveyGroups(refreshes: false) { survey in
            let unknown = Set(groups).subtracting(survey.groups.map(\.name)).sorted()
            let text = "the link has not seen \(Phrase.list(unknown))"
            let finding = MirrorFinding(.groupUnknown, text, remedy: "Check the name with `martlet mirror status \(name)`")
            place(groups, findings: unknown.isEmpty ? [] : [finding])
        }
    }

    private func place(_ groups: [String], findings: [MirrorFinding]) {
        let name = name
        admin.decide { image throws(MirrorReply) in
            guard image.mirrors.ledger(of: name).groups.count + groups.count <= GroupFollower.placesMax else {
                throw MirrorReply(.policyViolation, "at most \(GroupFollower.placesMax) groups can move")
            }
            return [.mirror(.placeGroups(link: name, groups, .moved(upTo: image.mirrors.adoptions)))]
        } then: {
            target.source.log(.warning, "\(admin.principal) has moved \(Phrase.list(groups)) without a check of the source")
            admin.respond(
                MirrorReply(.none, "\(Phrase.list(groups)) may start here, with the offsets that were copied last", findings: findings))
        }
    }

    func recopy(isDryRun: Bool) {
        let name = name
        let image = context.image
        let filter = target.filter
        let topics = target.topics
        let deleted = filter.select(image.mirrors.ledger(of: name).deletedTopics.keys.filter { image.topics[$0] == nil }.sorted())
        context.progress(of: topics) { progress in
            if let unknown = LinkFindings(link: name, topics: topics, progress: progress).leaderless.first {
                return admin.respond(MirrorReply(.requestTimedOut, "\(unknown.text): run `martlet cluster status`"))
            }
            let stopped = topics.filter { $0.state.phase == .copying && progress.of($0).contains { $0?.stage == .stopped } }
            let names = stopped.map(\.name) + deleted
            guard !names.isEmpty else { return admin.respond(MirrorReply(.none, "no partition has stopped, and no topic was deleted")) }
            var findings = progress.named(stopped).filter { $0.report.stage == .stopped }.map { place, report in
                report.mayBeDiscarded
                    ? MirrorFinding(.partitionDiscarded, "\(place) loses the records that the source no longer has")
                    : MirrorFinding(
                        .recordsUnsaved, "\(place) is still saving records that the source lacks", remedy: "Try again later")
            }
            findings += stopped.flatMap { target.session.topics.findings(of: $0.name) }.filter {
                [FindingCode.topicRecreated.text, FindingCode.topicMissing.text].contains($0.code)
            }
            .map { MirrorFinding(.blocker, $0.code, $0.text, remedy: $0.remedy) }
            findings += stopped.compactMap(\.deletionBlocker)
            guard admin.mayProceed("copy \(Phrase.list(names)) afresh", of: name, topics: names, findings, isDryRun: isDryRun) else {
                return
            }
            admin.decide({ _ in [.mirror(.forgetDeletedTopics(link: name, deleted))] }) {
                target.session.topicJob.runSoon()
                target.source.recopy(stopped, progress) { result in
                    switch result {
                    case .failure(let error): admin.respond(error)
                    case .success(let done) where done.count < stopped.count:
                        admin.respond(MirrorReply(.requestTimedOut, "some partitions have changed meanwhile, or have no leader"))
                    case .success:
                        admin.respond(MirrorReply(.none, "copying \(Phrase.list(names)) afresh", topics: names, findings: findings))
                    }
                }
            }
        }
    }
}

extension LinkedTopic {
    /// Nil unless the topic is protected from deletion.
    var deletionBlocker: MirrorFinding? {
        guard DeletionProtection.covers(record) else { return nil }
        return MirrorFinding(.topicProtected, "topic \(name) is protected from deletion", remedy: DeletionProtection.remedy(for: name))
    }
}
