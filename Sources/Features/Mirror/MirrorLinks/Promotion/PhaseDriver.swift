import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Mirror
import PeerCalls

/// On the controller, takes topics through the phases in which their writes pause. All that it needs is in the metadata, so the next
/// controller continues where this one has stopped.
final class PhaseDriver {
    private let source: LinkSource
    private let aftercare: RecurringJob
    private var pauses = PauseClock()
    /// After a drain that failed, the held writes get this long to catch up.
    private var restUntil = Instant.origin
    /// Why a yielding topic has no answer yet.
    private var yieldDelay = ""
    /// A request to the other cluster can take long, and must not delay the end of a drain.
    private var isAskingMirror = false

    init(_ source: LinkSource, aftercare: RecurringJob) {
        self.source = source
        self.aftercare = aftercare
    }

    private var context: LinkContext { source.context }

    var findings: [MirrorFinding] {
        guard !pauses.isEmpty else { return [] }
        let stuck = source.topics.filter { $0.state.phase == .yielding && pause(of: $0) > timeLimit(of: $0) * 4 }.map(\.name)
        guard !stuck.isEmpty else { return [] }
        let text = "\(Phrase.list(stuck)) cannot accept writes until the reversal ends: \(yieldDelay)"
        let remedy = "Restore the other cluster. If it is lost, run \(TopicRemedy(link: source.name, topics: stuck).force)"
        return [MirrorFinding(.reversalStuck, text, remedy: remedy)]
    }

    func round(done: @escaping (Duration) -> Void) {
        let topics = source.topics
        let paused = topics.filter { $0.state.phase == .draining || $0.state.phase == .yielding }
        pauses.observe(paused, at: context.now, drainMax: context.limits.drainMax)
        guard context.isController else { return done(context.limits.topicInterval) }
        let isUrgent = paused.contains { pause(of: $0) < timeLimit(of: $0) * 4 }
        let queued = isUrgent ? [] : topics.filter { $0.state.attemptsLeft > 0 && !pauses.contains($0) }
        guard !paused.isEmpty || !queued.isEmpty else { return done(context.limits.topicInterval) }
        let again = { [limits = context.limits] in done(limits.pollInterval * (isUrgent ? 1 : 8)) }
        if !queued.isEmpty, context.now >= restUntil {
            return commit(
                queued.batch(of: context.limits.batchPartitions, weight: \.record.partitions.count).map(PhaseRules.begin), done: again)
        }
        context.progress(of: paused, timeout: context.limits.drainMax / 4) { [self] progress in
            askMirror(about: paused.filter { $0.state.phase == .yielding }, progress)
            let ended = paused.filter { $0.state.phase == .draining }.compactMap {
                PhaseRules.endDrain($0, progress, isOverdue: pause(of: $0) >= timeLimit(of: $0))
            }
            if ended.contains(where: { $0.next.phase == .copying }) { restUntil = context.now + context.limits.drainMax }
            commit(ended, done: again)
        }
    }

    private func pause(of topic: LinkedTopic) -> Duration { pauses.age(of: topic, at: context.now) }

    /// A topic that is larger than a batch gets more time, because it is promoted as a whole.
    private func timeLimit(of topic: LinkedTopic) -> Duration {
        context.limits.drainMax * (1 + (topic.record.partitions.count - 1) / context.limits.batchPartitions)
    }

    private func askMirror(about topics: [LinkedTopic], _ progress: LinkProgress) {
        let drained = topics.filter(progress.isDrained)
        let overdue = topics.filter { !progress.isDrained($0) && pause(of: $0) >= timeLimit(of: $0) }
        let requests = [(HandoverStep.promote, drained), (.cancel, overdue)].filter { !$0.1.isEmpty }
        guard !isAskingMirror, !requests.isEmpty else { return }
        isAskingMirror = true
        let decided = Collector<[TopicTransition]>(count: requests.count) { [self] in
            commit($0.flatMap { $0 }) { [self] in isAskingMirror = false }
        }
        for (position, (step, topics)) in requests.enumerated() {
            let asked = topics.map { topic in
                var handover = TopicHandover(topic)
                handover.serial = topic.state.mirrorSerial
                handover.failure = step == .cancel ? PhaseRules.delay(of: topic, progress) : ""
                return handover
            }
            source.handOver(asked, step) { [self] reply in
                yieldDelay =
                    !reply.code.isNone ? reply.message : step == .cancel ? asked[0].failure : "the other cluster is still promoting"
                let mirrors = reply.handoversByID
                let ended = topics.compactMap { PhaseRules.endYield($0, mirror: mirrors[$0.state.sourceID], isDrained: step == .promote) }
                decided.set(position, reply.code.isNone ? ended : [])
            }
        }
    }

    private func commit(_ transitions: [TopicTransition], done: @escaping () -> Void) {
        guard !transitions.isEmpty else { return done() }
        context.change({ TopicTransition.changes(transitions, in: $0) }) { [self] _ in
            let mirrors = context.image.mirrors
            for made in transitions where mirrors[made.topic.record.id] == made.next && pauses.contains(made.topic) {
                let result = made.next.failure.isEmpty ? "is \(made.next.phase.title)" : "is unchanged, because \(made.next.failure)"
                let time = pause(of: made.topic).milliseconds
                source.log(made.next.failure.isEmpty ? .info : .warning, "topic \(made.topic.name) \(result); writes paused for \(time) ms")
                aftercare.runSoon()
            }
            done()
        }
    }
}

extension LinkSource {
    /// Fails unless the reply comes from the link's source: any other cluster would report that the topics do not exist.
    func handOver(_ topics: [TopicHandover], _ step: HandoverStep, done: @escaping (MirrorReply) -> Void) {
        client.perform(.handOver(cluster: "\(context.image.clusterID)", topics: topics, step: step)) { [self] reply in
            guard reply.code.isNone, reply.message != client.options.clusterID else { return done(reply) }
            client.rotate()
            done(MirrorReply(.inconsistentClusterId, "the link's address leads to cluster \(reply.message)"))
        }
    }
}

extension MirrorReply {
    var handoversByID: [KafkaUUID: TopicHandover] { Dictionary(handovers.map { ($0.id, $0) }) { first, _ in first } }
}
