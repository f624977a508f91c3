import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Node

/// Copies the committed offsets of the groups that this core coordinates to SeaweedFS's Kafka gateway, for the topics that have
/// `seaweedmq.offsets.enable`. ``ReturningGroups`` is the other direction.
final class CommitPublisher: CoreService {
    /// The pause between two rounds.
    private static let interval: Duration = .seconds(2)
    private static let subject = JobSubject.named("committed offsets")

    private let context: CoreContext
    private let publisher: any RecordPublisher
    private let returning: ReturningGroups
    /// The names of the target topics, by Kafka topic; nil if they may have changed.
    private var targets: [String: String]?
    /// nil while a round runs.
    private var nextRound: Instant? = .origin
    private let watch: JobWatch
    private var isFailing = false

    init(_ context: CoreContext, publisher: any RecordPublisher) {
        self.context = context
        self.publisher = publisher
        watch = context.environment.watch(.publishing, patience: context.limits.seaweedmq.stallMax) { _, cause in
            NodeProblem(
                .publishingStalled, Self.text(cause ?? "the filer does not respond"),
                remedy: "check the filer and its gRPC port, or remove the topic's seaweedmq.offsets.enable; copying resumes by itself")
        }
        returning = ReturningGroups(context, publisher: publisher)
        context.gateway.offsetSources.source = returning
    }

    func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) {
        let changed = delta.topicsConfigured.union(delta.created.map(\.topic))
        if targets?.isEmpty == false || changed.contains(where: { image.topic(id: $0).flatMap(Self.target) != nil }) { targets = nil }
    }

    func turn(at now: Instant) -> Instant? {
        guard targets?.isEmpty != true, let due = nextRound else { return nil }
        guard now >= due else { return due }
        let current = targets ?? Self.findTargets(in: context.gateway.metadata)
        targets = current
        returning.reportFailures(isUsed: !current.isEmpty, at: now)
        let permissions = PublishingPermissions(context: context)
        let metadata = context.gateway.metadata
        let allowed = current.filter { permissions.problem(of: $0.key) == nil && !Self.isMirror($0.key, in: metadata) }
        guard !allowed.isEmpty else {
            endRound(failure: nil)
            return current.isEmpty ? nil : nextRound
        }
        nextRound = nil
        let images = context.gateway.coordinators.all.filter(\.isLeading).map(\.image)
        let catalog = context.gateway.cluster.groupCatalog
        watch.noteWork(on: Self.subject)
        _ = context.gateway.runtime.ask { respond in
            // A worker thread visits the groups, because they may be many.
            context.environment.readLane.run { [publisher] in
                let commits = Self.collectCommits(in: images, for: allowed, catalog: catalog)
                if commits.isEmpty { respond(nil) } else { publisher.copy(commits, done: respond) }
            }
            return {}
        } done: { [weak self] (failure: String?) in
            self?.endRound(failure: failure)
            self?.context.wake()
        }
        return nextRound
    }

    static func target(of topic: TopicRecord) -> String? {
        guard TopicConfigs.seaweedmqOffsetsEnable.value(in: topic.configs) else { return nil }
        return NamespacedName(TopicConfigs.seaweedmqTopic.value(in: topic.configs))?.name
    }

    private static func findTargets(in image: MetadataImage) -> [String: String] {
        var targets: [String: String] = [:]
        for topic in image.topics.values { targets[topic.name] = target(of: topic) }
        return targets
    }

    /// The groups of a mirror still commit at its source, which may be the gateway itself.
    static func isMirror(_ topic: String, in image: MetadataImage) -> Bool {
        image.topics[topic].flatMap { image.mirrors[$0.id] }?.phase.acceptsWrites == false
    }

    private static func collectCommits(in images: [GroupsImage], for targets: [String: String], catalog: any GroupCatalog)
        -> [PublishedCommit]
    {
        var commits: [PublishedCommit] = []
        for image in images {
            for (name, group) in image.groups where group.offsets.topics.contains(where: { targets[$0.name] != nil }) {
                for topic in group.offsets.withoutDeletedTopics(in: catalog).topics {
                    guard let target = targets[topic.name] else { continue }
                    for entry in topic.partitions where entry.offset.offset >= 0 {
                        var commit = PublishedCommit(group: name, topic: target, partition: entry.partition, offset: entry.offset.offset)
                        commit.metadata = entry.offset.metadata
                        commit.committedAt = entry.offset.committedAt.milliseconds
                        commits.append(commit)
                    }
                }
            }
        }
        return commits
    }

    private func endRound(failure: String?) {
        nextRound = context.environment.clock.now + Self.interval
        watch.noteOutcome(of: Self.subject, failure: failure)
        if let failure, !isFailing { context.environment.log(.warning, Self.text(failure)) }
        isFailing = failure != nil
    }

    private static func text(_ cause: String) -> String { "committed offsets cannot be copied to SeaweedMQ: \(cause)" }
}
