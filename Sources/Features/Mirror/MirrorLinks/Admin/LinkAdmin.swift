import ClusterMetadata
import Environment
import Gateway
import HashTreeCollections
import KafkaProtocol
import PeerCalls

/// One request of an administrator, on the controller. A request only records what is wanted, and then watches the link's jobs do it.
struct LinkAdmin {
    let host: LinkHost
    let principal: String
    let respond: (MirrorReply) -> Void
    private let deadline: Instant
    private var wasPostponed = false

    init(host: LinkHost, principal: String, respond: @escaping (MirrorReply) -> Void) {
        self.host = host
        self.principal = principal
        self.respond = respond
        deadline = host.context.now + host.context.limits.operationWaitMax
    }

    var context: LinkContext { host.context }

    func perform(_ operation: MirrorOperation) {
        guard context.isController else { return respond(MirrorReply(.notController, "the controller is changing")) }
        // A controller that has been deposed would report from old metadata.
        decide({ _ in [] }) {
            do throws(MirrorReply) { try dispatch(operation) } catch { respond(error) }
        }
    }

    private func dispatch(_ operation: MirrorOperation) throws(MirrorReply) {
        try ImportRules.check(operation, in: context.image)
        switch ImportRules.withFormat(operation, in: context.image) {
        case .status(let name, let withPartitions):
            let names = name.isEmpty ? context.image.mirrors.links.map(\.name) : [name]
            let targets = try names.map { name throws(MirrorReply) in try target(name) }
            let statuses = Collector<LinkStatus>(count: targets.count) { links in
                var reply = MirrorReply()
                reply.links = links
                respond(reply)
            }
            for (position, target) in targets.enumerated() {
                LinkStatus.gather(target.session, target.link, withPartitions: withPartitions) { statuses.set(position, $0) }
            }
        case .create(let name, let settings, let isDryRun): try LinkSetup(admin: self).create(name, settings, isDryRun: isDryRun)
        case .update(let name, let changes): try LinkSetup(admin: self).update(target(name).link, changes)
        case .delete(let name, let deletesTopics, let isDryRun):
            try LinkSetup(admin: self).delete(target(name), deletesTopics: deletesTopics, isDryRun: isDryRun)
        case .promote(let name, let topics, let options):
            try LinkPromotion(admin: self, target: target(name, topics)).promote(options) { postpone(operation, by: $0) }
        case .promoteDespiteDifferences(let name, let topics, let options):
            let promotion = LinkPromotion(admin: self, target: try target(name, topics), acceptsDifferences: true)
            try promotion.promote(options) { postpone(operation, by: $0) }
        case .reverse(let name, let topics, let bootstrap, let security, let isDryRun):
            try LinkReversal(admin: self).reverse(target(name, topics), bootstrap: bootstrap, security: security, isDryRun: isDryRun)
        case .yield(let name, let cluster, let settings, let topics, let isDryRun):
            try LinkReversal(admin: self).yield(topics, to: cluster, link: name, settings, isDryRun: isDryRun)
        case .handOver(let cluster, let topics, let step): LinkReversal(admin: self).handOver(topics, from: cluster, step)
        case .revert(let name, let cancels, let isDryRun):
            try LinkRemedies(admin: self, target: target(name)).revert(cancels: cancels, isDryRun: isDryRun)
        case .moveGroups(let name, let groups): try LinkRemedies(admin: self, target: target(name)).move(groups)
        case .recopy(let name, let topics, let isDryRun):
            try LinkRemedies(admin: self, target: target(name, topics, orDeleted: true)).recopy(isDryRun: isDryRun)
        case .fenceSource(let name, let topics, let isDryRun):
            try LinkRemedies(admin: self, target: target(name, topics)).fence(isDryRun: isDryRun)
        }
    }

    /// Starts the request again later, since the link may change meanwhile.
    /// - Returns: false if it has waited before, or would miss its deadline.
    private func postpone(_ operation: MirrorOperation, by delay: Duration) -> Bool {
        guard !wasPostponed, context.now + delay < deadline else { return false }
        var later = self
        later.wasPostponed = true
        context.after(delay) { [later] in later.perform(operation) }
        return true
    }

    static func filter(_ patterns: [String]) throws(MirrorReply) -> LinkFilter {
        do {
            return try LinkFilter(patterns.isEmpty ? [".*"] : patterns)
        } catch {
            throw MirrorReply(.invalidRequest, "invalid regular expression in \(Phrase.list(patterns)): \(error)")
        }
    }

    /// - Parameter orDeleted: whether a pattern may instead match a mirror that was deleted here.
    private func target(_ name: String, _ patterns: [String] = [], orDeleted: Bool = false) throws(MirrorReply) -> LinkTarget {
        guard let link = context.image.mirrors.link(name), let session = host.session(name) else {
            let names = context.image.mirrors.links.map(\.name)
            throw MirrorReply(
                .resourceNotFound, "there is no link '\(name)'" + (names.isEmpty ? "" : "; the links are \(Phrase.list(names))"))
        }
        let deleted: [String] = orDeleted ? context.image.mirrors.ledger(of: name).deletedTopics.keys.sorted() : []
        let all = session.source.topics.map(\.name) + deleted
        let filter = try Self.filter(patterns)
        for pattern in patterns where try Self.filter([pattern]).select(all).isEmpty {
            throw MirrorReply(.unknownTopicOrPartition, "'\(pattern)' matches no topic of the link \(name)")
        }
        return LinkTarget(session: session, link: link, filter: filter, isWhole: patterns.isEmpty)
    }

    /// Commits commands and continues, or responds with the error.
    func decide(_ commands: @escaping @Sendable (MetadataImage) throws(MirrorReply) -> [MetadataCommand], then: @escaping () -> Void) {
        context.decide { image -> MetadataDecision<MirrorReply?> in
            do throws(MirrorReply) { return MetadataDecision(try commands(image), nil) } catch { return MetadataDecision([], error) }
        } done: { result in
            switch result {
            case .failure(let error), .success(let error?): respond(error)
            case .success(nil): then()
            }
        }
    }

    /// Changes the newest states of some topics.
    func change(
        _ topics: [LinkedTopic], _ transition: @escaping @Sendable (LinkedTopic) -> TopicTransition, then: @escaping () -> Void
    ) {
        decide(
            { TopicTransition.changes(topics.current(in: $0).map(transition), in: $0).map(MetadataCommand.mirror) }, then: then)
    }

    /// Repeats a check that has not succeeded yet, or responds that the work continues.
    func retry(_ waitsFor: String, advice: String = "the nodes continue by themselves", _ check: @escaping () -> Void) {
        guard context.now < deadline else { return respond(MirrorReply(.requestTimedOut, "\(waitsFor); \(advice)")) }
        context.after(context.limits.pollInterval * 4, check)
    }

    /// Responds if a finding blocks the operation, or if this is a dry run.
    /// - Parameter action: what the operation does, as in "promote 3 topics".
    func mayProceed(_ action: String, of link: String, topics: [String], _ findings: [MirrorFinding], isDryRun: Bool) -> Bool {
        let blockers = findings.filter { $0.severity == .blocker }
        guard isDryRun || !blockers.isEmpty else {
            context.log(.info, link: link, "\(principal) has requested to \(action)")
            return true
        }
        let message = blockers.isEmpty ? "would \(action)" : "cannot \(action) because of \(Phrase.count(blockers.count, "problem"))"
        let ordered = ImportRemedies.adapt(blockers + findings.filter { $0.severity != .blocker }, to: context.image.mirrors.link(link))
        respond(MirrorReply(blockers.isEmpty ? .none : .policyViolation, message, topics: topics, findings: ordered))
        return false
    }
}

/// The link that a request names, and the topics that it selects.
struct LinkTarget {
    let session: LinkSession
    let link: MirrorLink
    let filter: LinkFilter
    let isWhole: Bool

    var source: LinkSource { session.source }

    var topics: [LinkedTopic] {
        let all = source.topics
        let names = Set(filter.select(all.map(\.name)))
        return all.filter { names.contains($0.name) }
    }
}

extension [LinkedTopic] {
    /// The same topics in another image, without the deleted ones.
    func current(in image: MetadataImage) -> [LinkedTopic] { compactMap { LinkedTopic($0.record.id, in: image) } }
}

extension MirrorReply {
    /// POLICY_VIOLATION also reports a change that was made with problems. `mayProceed` words the reply that blocks one.
    var hasTakenEffect: Bool {
        code.isNone || code == .policyViolation && !message.hasPrefix("cannot ") && !(topics.isEmpty && findings.isEmpty)
    }
}
