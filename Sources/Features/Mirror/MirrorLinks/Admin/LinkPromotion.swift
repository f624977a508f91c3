import ClusterMetadata
import Environment
import KafkaProtocol
import PeerCalls

/// Checks and requests the promotion of topics, and reports how it has ended.
struct LinkPromotion {
    let admin: LinkAdmin
    let target: LinkTarget
    /// Whether an import may differ from SeaweedMQ, and the source's ACLs, quotas and schemas may stay behind.
    var acceptsDifferences = false

    private var context: LinkContext { admin.context }
    private var name: String { target.link.name }

    /// - Parameter postpone: has the request repeated after a delay. It returns false if the request cannot wait.
    func promote(_ options: PromotionOptions, postpone: @escaping (Duration) -> Bool) throws(MirrorReply) {
        guard !target.topics.isEmpty else { throw MirrorReply(.unknownTopicOrPartition, "the link \(name) has no topics") }
        guard !options.isForced else {
            return target.session.schemas.findings(about: target.topics, .warning) { force(schemas: $0, isDryRun: options.isDryRun) }
        }
        guard options.isDryRun || target.topics.contains(where: Self.isIdleMirror) else { return resume() }
        checkWithImportEnds(clients: options.ignoresClients ? .warning : .blocker) { topics, checked in
            let findings = checked.map { ImportFindings.inPromotion($0, acceptsDifferences: acceptsDifferences) }
            if !options.isDryRun, Self.mayClearSoon(findings), postpone(context.limits.groupQuiet) { return }
            let names = topics.filter(\.state.phase.followsSource).map(\.name)
            let action = "promote \(Phrase.count(names.count, "topic"))"
            guard admin.mayProceed(action, of: name, topics: names, findings, isDryRun: options.isDryRun) else { return }
            admin.change(topics) { topic in
                TopicTransition(topic) { if Self.isIdleMirror(topic) { $0.attemptsLeft = PhaseRules.promotionAttempts } }
            } then: {
                awaitEnd(of: topics, findings)
            }
        }
    }

    /// A producer that has just moved looks like one that remains. Records that a SeaweedMQ broker has not flushed yet look like lost
    /// ones, so they are awaited even if the loss is accepted.
    private static func mayClearSoon(_ findings: [MirrorFinding]) -> Bool {
        let obstacles: [String] = findings.filter { $0.severity == .blocker || $0.code == FindingCode.brokerAhead.text }.map(\.code)
        return !obstacles.isEmpty && obstacles.allSatisfy([FindingCode.producerOnSource.text, FindingCode.brokerAhead.text].contains)
    }

    private func checkWithImportEnds(clients: MirrorFinding.Severity, done: @escaping ([LinkedTopic], [MirrorFinding]) -> Void) {
        check(clients: clients) { topics, findings in
            ImportEnds(context: context, target: target).check(after: findings) { done(topics, $0) }
        }
    }

    /// A repeated request waits for the first. It copies the transactional ids again unless this controller knows that they are here.
    private func resume() {
        let topics = target.topics
        let transactions = target.session.transactions
        let hasEnded = topics.allSatisfy { $0.state.phase == .promoted && $0.state.groupRule != .all && !$0.state.isReversed }
        guard hasEnded, !transactions.isCopied else { return awaitEnd(of: topics, []) }
        transactions.copy { isSettled in
            guard !isSettled else { return awaitEnd(of: topics, []) }
            admin.retry("promoted, but still copying the transactional ids", advice: "repeat the command") { resume() }
        }
    }

    private static func isIdleMirror(_ topic: LinkedTopic) -> Bool { topic.state.phase == .copying && topic.state.attemptsLeft == 0 }

    /// Brings topics, settings, ACLs and offsets up to date, and lists what stands in the way.
    func check(clients: MirrorFinding.Severity, done: @escaping ([LinkedTopic], [MirrorFinding]) -> Void) {
        let session = target.session
        guard target.topics.contains(where: \.state.phase.followsSource) else { return done(target.topics, []) }
        session.topics.urgent.formUnion(target.topics.map(\.name))
        session.topicJob.runSoon {
            guard context.isController else { return admin.respond(MirrorReply(.notController, "the controller is changing")) }
            if let outage = session.topics.outage { return done(target.topics, [LinkFindings(link: name).unreachable(outage.reason)]) }
            session.accessJob.runSoon {
                target.source.surveyGroups(refreshes: true) { groups in
                    let topics = target.topics
                    context.progress(of: topics) { progress in
                        let words = LinkFindings(
                            link: name, topics: topics, progress: progress, settings: target.link.settings,
                            inexactQueues: groups.inexactQueues)
                        var findings = words.obstacles(groups: groups, clients: clients, drainMax: context.limits.drainMax)
                        // After a reversal, the source forwards its producers' writes.
                        if clients != .note {
                            findings += words.directProducers(clients, quiet: context.limits.groupQuiet)
                            findings += words.recentTransactions(clients, quiet: context.limits.groupQuiet)
                        }
                        findings += words.partlyMirrored(groups.groups, clients == .blocker ? .blocker : .warning)
                        findings += target.isWhole ? session.topics.findings : topics.flatMap { session.topics.findings(of: $0.name) }
                        for index in findings.indices where clients == .blocker && findings[index].code == FindingCode.settingNotCopied.text
                        {
                            findings[index].severity = .blocker
                        }
                        findings += words.missingSchemas(in: context.image, .blocker)
                        if target.link.isReverting {
                            let remedy = "Run `martlet mirror revert \(name) --cancel`"
                            findings.append(
                                MirrorFinding(.linkReverting, "the link is going back to the source", remedy: remedy))
                        }
                        findings += session.access.findings
                        checkPermissions(topics, progress, clients: clients) { [findings] denials in
                            let access = OmittedAccess(
                                client: target.source.client, link: target.link, image: context.image,
                                severity: clients == .blocker && !acceptsDifferences ? .blocker : .warning)
                            access.check { omitted in
                                session.checkSchemas(of: topics, acceptsDifferences ? .warning : .blocker) {
                                    done(topics, findings + denials + omitted + $0)
                                }
                            }
                        }
                    }
                }
            }
        }
    }

    private func checkPermissions(
        _ topics: [LinkedTopic], _ progress: LinkProgress, clients: MirrorFinding.Severity, done: @escaping SourcePermissions.Done
    ) {
        let following = topics.filter(\.state.phase.followsSource)
        let severity: MirrorFinding.Severity = clients == .blocker ? .blocker : .warning
        let permissions = SourcePermissions(client: target.source.client, link: name, settings: target.link.settings)
        permissions.check(topics: following.map(\.name), needsWrite: false, clients: severity) { denials in
            guard progress.named(following).contains(where: { $0.report.transactionalProducers > 0 }) else { return done(denials) }
            permissions.checkTransactionalIDs(severity) { done(denials + $0) }
        }
    }

    private func force(schemas: [MirrorFinding], isDryRun: Bool) {
        let topics = target.topics
        context.progress(of: topics) { progress in
            let names = topics.filter { !$0.state.phase.acceptsWrites }.map(\.name)
            let words = LinkFindings(link: name, topics: topics, progress: progress)
            // Nothing blocks a forced promotion.
            var uncopied = target.session.access.findings.filter { $0.severity != .blocker }
            uncopied += target.session.topics.findings.filter {
                $0.code == FindingCode.schemasNotCopied.text || ImportFindings.isAcceptable($0)
            }
            uncopied += target.session.topics.findings.filter { $0.code == FindingCode.fileUnreadable.text }.map {
                MirrorFinding(.fileUnreadable, $0.text, as: .warning)
            }
            uncopied += schemas
            if schemas.isEmpty, target.session.topics.sourceNames.contains(RegistryTopic.name) {
                let text = "schemas that the source has registered in the last minute may be missing here"
                uncopied.append(MirrorFinding(.schemasMissing, text, remedy: "When the source is back, run `martlet schemas import`"))
            }
            let missing = words.missingSchemas(in: context.image, .warning) + uncopied
            let uncounted = words.leaderless.map {
                MirrorFinding(.partitionUnavailable, "\($0.text), so the loss may be larger", as: .warning)
            }
            var findings = words.losses + uncounted + missing
            let text = "clients that still reach the source keep using it, and groups resume here from the offsets that were copied last"
            findings.append(MirrorFinding(.sourceNotStopped, text, remedy: "If the source is up, promote without --force"))
            let action = "force the promotion of \(Phrase.count(names.count, "topic"))"
            guard admin.mayProceed(action, of: name, topics: names, findings, isDryRun: isDryRun) else { return }
            let offsets = UncopiedOffsets(context: context, topics: topics.filter(\.state.phase.followsSource).map(\.name))
            offsets.lowerOnAllNodes { lowered, isComplete in
                let unchecked: [MirrorFinding] = isComplete ? [] : [UncopiedOffsets.checkedLate]
                // The reply may be lost, and a repeated request cannot find this out.
                for finding in lowered + unchecked { context.log(.warning, link: name, finding.text) }
                admin.change(topics, PhaseRules.force) { awaitEnd(of: topics, lowered + unchecked + missing) }
            }
        }
    }

    private func awaitEnd(of requested: [LinkedTopic], _ findings: [MirrorFinding]) {
        func wait(for topics: [LinkedTopic], _ text: String) -> Bool {
            if !topics.isEmpty { admin.retry("\(text) \(Phrase.list(topics.map(\.name)))") { awaitEnd(of: requested, findings) } }
            return !topics.isEmpty
        }
        let topics = requested.current(in: context.image)
        if wait(for: topics.filter { $0.state.attemptsLeft > 0 || $0.state.phase == .draining }, "still promoting") { return }
        let promoted = topics.filter(\.state.phase.isPromoted)
        context.progress(of: promoted) { progress in
            if wait(for: promoted.filter { !progress.isWritable($0) }, "not all partitions accept writes yet in") { return }
            if wait(for: promoted.filter { $0.state.groupRule == .all }, "promoted, but still copying the final offsets of") { return }
            let forced: [String] = promoted.filter { $0.state.phase == .forced && !$0.state.isReversed }.map(\.name)
            UncopiedOffsets(context: context, topics: forced).lowerOnAllNodes { lowered, isComplete in
                guard isComplete else {
                    let text = "promoted, but not all groups' offsets are checked"
                    return admin.retry(text, advice: "repeat the command") { awaitEnd(of: requested, findings + lowered) }
                }
                respond(about: topics, LinkFindings(link: name, topics: promoted, progress: progress).losses + findings + lowered)
            }
        }
    }

    private func respond(about topics: [LinkedTopic], _ findings: [MirrorFinding]) {
        let done = topics.filter(\.state.phase.acceptsWrites)
        let failed = topics.filter { !$0.state.phase.acceptsWrites }
        let rest = failed.isEmpty ? "" : ", but not \(Phrase.list(failed.map(\.name))), which lost no record"
        let uncopied: [MirrorFinding] = done.contains { $0.state.phase == .forced } ? [] : target.session.transactions.findings
        let others: [MirrorFinding] = uncopied + findings
        admin.respond(
            MirrorReply(
                failed.isEmpty && uncopied.isEmpty ? .none : .policyViolation, "promoted \(Phrase.count(done.count, "topic"))\(rest)",
                topics: done.map(\.name),
                findings: LinkFindings(link: name, topics: failed).history + others))
    }
}
