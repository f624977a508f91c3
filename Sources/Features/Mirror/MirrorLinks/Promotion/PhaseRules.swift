import ClusterMetadata
import Environment
import PeerCalls

/// A change of a topic's state that takes effect only if the topic is still as its author saw it. A deposed controller, or a delayed
/// response, can therefore change nothing.
struct TopicTransition: Sendable {
    let topic: LinkedTopic
    let next: MirroredTopic

    init(_ topic: LinkedTopic, to next: MirroredTopic) {
        self.topic = topic
        self.next = next
    }

    init(_ topic: LinkedTopic, _ change: (inout MirroredTopic) -> Void) {
        var next = topic.state
        change(&next)
        self.init(topic, to: next)
    }

    func applies(to image: MetadataImage) -> Bool {
        image.mirrors[topic.record.id] == topic.state
            && image.topic(id: topic.record.id)?.partitions.map(\.group) == topic.record.partitions.map(\.group)
    }

    /// - Parameter transitions: of one link.
    static func changes(_ transitions: [TopicTransition], in image: MetadataImage) -> [MirrorChange] {
        let valid = transitions.filter { $0.next != $0.topic.state && $0.applies(to: image) }
        guard let first = valid.first else { return [] }
        let change = MirrorChange.setTopics(valid.map { ($0.topic.record.id, $0.next) })
        guard var link = image.mirrors.link(first.next.link),
            valid.contains(where: { $0.next.phase.followsSource != $0.topic.state.phase.followsSource })
        else { return [change] }
        var after = image
        after.replay(.mirror(change))
        let follows = LinkedTopic.all(of: link.name, in: after).contains(where: \.state.phase.followsSource)
        guard follows != link.addsTopics else { return [change] }
        link.addsTopics = follows
        return [change, .setLink(link)]
    }
}

/// The steps of a promotion and of a reversal.
enum PhaseRules {
    /// A leader election can make one drain too slow.
    static let promotionAttempts: UInt8 = 3
    /// A partition that is discarded can have further elections after its last report.
    private static let epochMargin: Int32 = 100

    /// Stops the writes of a topic whose turn it is.
    static func begin(_ topic: LinkedTopic) -> TopicTransition {
        var next = topic.state.entering(topic.state.phase.followsSource ? .draining : .yielding)
        next.attemptsLeft -= 1
        return TopicTransition(topic, to: next)
    }

    /// - Returns: nil while the drain continues.
    static func endDrain(_ topic: LinkedTopic, _ progress: LinkProgress, isOverdue: Bool) -> TopicTransition? {
        if progress.isDrained(topic) {
            var next = topic.state.entering(.promoted)
            next.attemptsLeft = 0
            next.isFailingBack = false
            return TopicTransition(topic, to: next)
        }
        guard isOverdue else { return nil }
        var next = topic.state.entering(.copying, because: delay(of: topic, progress))
        next.isReversed = false
        return TopicTransition(topic, to: next)
    }

    /// Why the topic is not drained.
    static func delay(of topic: LinkedTopic, _ progress: LinkProgress) -> String {
        for (index, report) in progress.of(topic).enumerated() where report?.stage != .drained || report?.serial != topic.state.serial {
            let place = "\(topic.name)-\(index)"
            guard let report else { return "\(place) had no leader" }
            if report.openTransactions > 0 { return "\(place) had an open transaction" }
            if let trouble = report.trouble { return "\(place): \(trouble)" }
            return report.lag > 0 ? "\(place) still lacked \(Phrase.count(report.lag, "record"))" : "\(place) was not drained in time"
        }
        return "it was not drained in time"
    }

    static func force(_ topic: LinkedTopic) -> TopicTransition {
        var next = topic.state
        if !next.phase.acceptsWrites { next = next.entering(next.phase == .yielding ? .local : .forced) }
        next.groupRule = .none
        next.attemptsLeft = 0
        next.isFailingBack = false
        return TopicTransition(topic, to: next)
    }

    /// The mirror's side of a reversal.
    /// - Parameter asked: the source's topic, with the serial that it expects here.
    static func handOver(_ topic: LinkedTopic, _ step: HandoverStep, asked: TopicHandover, isReverting: Bool) -> TopicTransition {
        TopicTransition(topic) { state in
            if step == .promote, state.phase.acceptsWrites || state.phase == .draining {
                if state.phase == .writingBack { state = state.entering(.promoted) }
                state.isReversed = true
            }
            guard step != .describe, state.phase == .copying, state.serial == asked.serial else { return }
            if step == .cancel {
                state = state.entering(.copying, because: "on the source, \(asked.failure)")
            } else if isReverting || Int(asked.partitionCount) != topic.record.partitions.count {
                state = state.entering(.copying, because: isReverting ? "the link is going back" : "the source has new partitions")
            } else {
                state = state.entering(.draining)
                state.isReversed = true
            }
            state.attemptsLeft = 0
        }
    }

    /// The source's side of a reversal. It accepts writes again only when the mirror can no longer be promoted at its request, and follows
    /// the mirror only when all of that one's partitions have stopped forwarding.
    /// - Parameter mirror: as the other cluster has described it since the topic began to yield; nil if it is deleted.
    static func endYield(_ topic: LinkedTopic, mirror: TopicHandover?, isDrained: Bool) -> TopicTransition? {
        func resume(_ reason: String) -> TopicTransition { TopicTransition(topic, to: topic.state.entering(.local, because: reason)) }
        guard let mirror else { return resume("its mirror was deleted") }
        switch mirror.phase {
        case .draining: return nil
        case .copying:
            return mirror.serial == topic.state.mirrorSerial
                ? nil : resume(mirror.failure.isEmpty ? "its mirror has changed" : mirror.failure)
        case .yielding: return resume("both clusters were asked to yield")
        case .promoted, .forced, .writingBack, .local:
            guard isDrained, !mirror.isBusy else { return nil }
            var next = topic.state.entering(.copying)
            next.mirroredSince = next.serial
            next.groupRule = .pending
            next.isFailingBack = true
            next.isReversed = false
            next.savedRecords = []
            return TopicTransition(topic, to: next)
        }
    }

    /// Discards the stopped partitions of a topic, except those whose own records are not saved yet.
    static func recopy(_ topic: LinkedTopic, _ reports: [PartitionProgress?], in image: MetadataImage) -> [MirrorChange] {
        guard topic.state.phase == .copying, TopicTransition(topic, to: topic.state).applies(to: image) else { return [] }
        var state = topic.state
        var replacements: [MirrorChange] = []
        for case (let index, let report?) in reports.enumerated() where report.mayBeDiscarded {
            var partition = topic.record.partitions[index]
            partition.group = RaftGroupID(image.nextGroup.rawValue + UInt64(replacements.count))
            replacements.append(.replacePartition(topic: topic.record.id, index: Int32(index), partition))
            state.epochMin = max(state.epochMin, min(report.leaderEpoch, .max / 2) + epochMargin)
            if let file = report.savedFile { state.savedRecords = state.savedRecords.suffix(99) + ["\(topic.name)-\(index): \(file)"] }
        }
        return replacements.isEmpty ? [] : [.setTopics([(topic.record.id, state)])] + replacements
    }
}

extension PartitionProgress {
    var mayBeDiscarded: Bool { stage == .stopped && (divergedAt == nil || savedFile != nil) }
}

extension TopicHandover {
    init(_ topic: LinkedTopic) {
        self.init()
        let state = topic.state
        name = topic.name
        id = topic.record.id
        sourceID = state.sourceID
        partitionCount = Int32(topic.record.partitions.count)
        phase = state.phase
        serial = state.serial
        failure = state.failure
        savedRecords = state.savedRecords
        isBusy = state.attemptsLeft > 0 || state.isFailingBack || state.groupRule == .pending
        hasFinalOffsets = state.groupRule == .remaining || state.groupRule == .none
    }
}
