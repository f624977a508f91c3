import ClusterMetadata
import Environment
import HashTreeCollections
import KafkaProtocol
import PeerCalls

/// On the controller, completes promotions and reversals after the writes have resumed.
struct PromotionAftercare {
    let source: LinkSource
    let transactions: TransactionCopier

    private var context: LinkContext { source.context }

    func round(done: @escaping (Duration) -> Void) {
        let topics = context.isController ? source.topics : []
        let promoted = topics.filter { !$0.state.phase.followsSource && $0.state.groupRule == .all }
        let pending = topics.filter { $0.state.groupRule == .pending }
        let failingBack = topics.filter { $0.state.isFailingBack && $0.state.phase == .copying }
        let pause = context.limits.offsetInterval / ((promoted + pending + failingBack).isEmpty ? 1 : 8)
        complete(promoted) { followGroups(of: pending) { discardOwnRecords(of: failingBack) { done(pause) } } }
    }

    /// The release of the groups ends a promotion, so the transactional ids are copied before it.
    private func complete(_ topics: [LinkedTopic], done: @escaping () -> Void) {
        guard topics.contains(where: { $0.state.phase == .promoted }) else { return releaseGroups(of: topics, done: done) }
        transactions.copy { isSettled in releaseGroups(of: isSettled ? topics : [], done: done) }
    }

    /// Copies all offsets a last time. After that only the groups that are still on the source depend on it.
    private func releaseGroups(of topics: [LinkedTopic], done: @escaping () -> Void) {
        guard !topics.isEmpty else { return done() }
        let link = source.name
        let names = Set(topics.map(\.name))
        context.progress(of: topics) { progress in
            let writable = topics.filter { progress.isWritable($0) || !$0.state.phase.isPromoted }
            guard !writable.isEmpty else { return done() }
            source.surveyGroups(refreshes: true) { survey in
                guard survey.failure == nil else { return done() }
                let concerned = Set(survey.groups.filter { $0.topics.isEmpty || !names.isDisjoint(with: $0.topics) }.map { Name($0.name) })
                let remaining = survey.remaining.filter { concerned.contains(Name($0)) }
                context.change { image in
                    let changes = TopicTransition.changes(writable.map { TopicTransition($0) { $0.groupRule = .remaining } }, in: image)
                    let unplaced = remaining.filter { image.mirrors.ledger(of: link).groups[Name($0)] == nil }
                    return changes.isEmpty ? [] : [.placeGroups(link: link, unplaced, .remaining)] + changes
                } done: { _ in
                    done()
                }
            }
        }
    }

    /// After a reversal, the source's offsets count only once it has copied those of this cluster.
    private func followGroups(of topics: [LinkedTopic], done: @escaping () -> Void) {
        guard !topics.isEmpty else { return done() }
        let link = source.name
        source.handOver(topics.map(TopicHandover.init), .describe) { reply in
            let mirrors = reply.handoversByID
            let ready = topics.filter { mirrors[$0.state.sourceID]?.hasFinalOffsets != false }
            guard reply.code.isNone, !ready.isEmpty else { return done() }
            context.change { image in
                let adoption = image.mirrors.adoptions + 1
                let changes = TopicTransition.changes(
                    ready.map {
                        TopicTransition($0) {
                            $0.groupRule = .all
                            $0.adoption = adoption
                        }
                    }, in: image)
                return changes.isEmpty ? [] : [.placeGroups(link: link, reply.remainingGroups, .moved(upTo: adoption))] + changes
            } done: { _ in
                done()
            }
        }
    }

    /// After a forced promotion of its mirror, a topic can have records that the mirror lacks. Its leaders save them first.
    /// It is also copied afresh if the other cluster has since deleted or compacted records that it needs.
    private func discardOwnRecords(of topics: [LinkedTopic], done: @escaping () -> Void) {
        guard !topics.isEmpty else { return done() }
        context.progress(of: topics) { progress in
            let verified = topics.filter { topic in
                progress.of(topic).allSatisfy { $0?.stage == .running && $0?.serial ?? 0 >= topic.state.mirroredSince }
            }
            let transitions = verified.map { TopicTransition($0) { $0.isFailingBack = false } }
            let stopped = topics.filter { progress.of($0).contains { $0?.mayBeDiscarded == true } }
            context.change({ TopicTransition.changes(transitions, in: $0) }) { _ in recopy(stopped, progress, done: done) }
        }
    }

    /// A partition also stops if the other cluster has deleted its topic. It is then the last copy, and must stay.
    private func recopy(_ topics: [LinkedTopic], _ progress: LinkProgress, done: @escaping () -> Void) {
        guard !topics.isEmpty else { return done() }
        source.handOver(topics.map(TopicHandover.init), .describe) { reply in
            let originals = reply.handoversByID
            source.recopy(topics.filter { originals[$0.state.sourceID]?.phase.acceptsWrites == true }, progress) { _ in done() }
        }
    }
}

extension LinkSource {
    /// - Parameter done: gets the topics of which partitions are copied afresh.
    func recopy(_ topics: [LinkedTopic], _ progress: LinkProgress, done: @escaping (Result<[String], MirrorReply>) -> Void) {
        guard !topics.isEmpty else { return done(.success([])) }
        context.decide { image -> MetadataDecision<[String]> in
            var image = image
            var decision = MetadataDecision([], [String]())
            for topic in topics {
                let commands = PhaseRules.recopy(topic, progress.of(topic), in: image).map(MetadataCommand.mirror)
                for command in commands { image.replay(command) }
                decision.commands += commands
                if !commands.isEmpty { decision.value.append(topic.name) }
            }
            return decision
        } done: { [self] result in
            if case .success(let names) = result, !names.isEmpty {
                log(.warning, "copies the stopped partitions of \(Phrase.list(names)) afresh")
            }
            done(result)
        }
    }
}
