import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import Node

/// Gives a group the offsets that it has committed at SeaweedFS's Kafka gateway, when it fetches its offsets here. Confined to its core.
///
/// Nothing is polled, so a group that returns at once gets its last commit, and an idle one costs nothing. Of two commits, the later wins.
final class ReturningGroups: OffsetSource {
    /// After this time a group continues at its last commit here, and may repeat records, so that it does not depend on SeaweedFS. A group
    /// without one must retry, because `auto.offset.reset` could skip records.
    private static let waitMax: Duration = .seconds(5)
    /// How long a group's failure stays a problem, and how many groups it names.
    private static let problemLife: Duration = .seconds(120)
    private static let namesMax = 20
    private static let client = GroupClient(connection: ConnectionID(core: .max, serial: .max), clientID: "martlet-seaweedmq", host: "")

    private struct Found: Sendable {
        var commits: [PublishedCommit] = []
        var failure: String?
    }

    private let context: CoreContext
    private let publisher: any RecordPublisher
    private var failures: [(group: String, cause: String, at: Instant)] = []

    init(_ context: CoreContext, publisher: any RecordPublisher) {
        self.context = context
        self.publisher = publisher
    }

    func update(_ asked: OffsetFetchRequest.OffsetFetchRequestGroup, done: @escaping (Result<ErrorCode, CoordinatorError>) -> Void) {
        let image = context.gateway.metadata
        let group = asked.groupId
        var topics: [String: TopicRecord] = [:]
        var wanted: [PublishedCommit] = []
        for entry in asked.topics ?? [] {
            guard let topic = image.topics[entry.name], let target = CommitPublisher.target(of: topic), topics[target] == nil,
                !CommitPublisher.isMirror(topic.name, in: image), PublishingPermissions(context: context).problem(of: topic.name) == nil
            else { continue }
            topics[target] = topic
            for partition in Set(entry.partitionIndexes).sorted() where (0..<topic.partitions.count).contains(Int(partition)) {
                var commit = PublishedCommit(group: group, topic: target, partition: partition, offset: -1)
                commit.source = "\(topic.id)"
                wanted.append(commit)
            }
        }
        guard !wanted.isEmpty else { return done(.success(.none)) }
        context.gateway.runtime.ask(for: Self.waitMax) { respond in
            publisher.readCommits(wanted) { respond(Found(commits: $0, failure: $1)) }
            return {}
        } done: { [weak self, topics] (response: Found?) in
            let found = response ?? Found(failure: "the filer has not responded within \(Self.waitMax.milliseconds / 1000) s")
            if let failure = found.failure { self?.warn(about: group, failure) }
            guard let self, !found.commits.isEmpty || found.failure != nil else { return done(.success(.none)) }
            store(found, of: group, in: topics, done: done)
        }
    }

    /// - Parameter topics: by the name of their target.
    private func store(
        _ found: Found, of group: String, in topics: [String: TopicRecord],
        done: @escaping (Result<ErrorCode, CoordinatorError>) -> Void
    ) {
        context.gateway.coordinatorClient.onGroup(group, for: nil) { (groups, reply: @escaping Reply<ErrorCode>, decision) in
            let local = MirroredOffsets(groups).describe(group).first
            if found.failure != nil, topics.values.contains(where: { local?.offsets[$0.name] == nil }) {
                return decision.respond(reply, ErrorCode.coordinatorLoadInProgress)
            }
            let request = Self.request(for: found.commits, of: group, in: topics, over: local)
            guard !request.topics.isEmpty else { return decision.respond(reply, ErrorCode.none) }
            let respond: Reply<OffsetCommitResponse> = { outcome in
                reply(outcome.map { $0.topics.flatMap(\.partitions).first { !$0.errorCode.isNone }?.errorCode ?? ErrorCode.none })
            }
            // Only v1 keeps the time of the commit. With a later one, it would hide the group's next commit at the gateway.
            groups.offsets.commit(request, version: 1, from: Self.client, isRestore: true, reply: respond, &decision)
        } done: { [weak self] result in
            guard case .success(let code) = result, !code.isNone, code != .coordinatorLoadInProgress else { return done(result) }
            self?.warn(about: group, "the coordinator has rejected them with \(code)")
            done(.success(.none))
        }
    }

    /// Has no topics if the group's own commits are all newer.
    private static func request(
        for commits: [PublishedCommit], of group: String, in topics: [String: TopicRecord], over local: LocalGroup?
    ) -> OffsetCommitRequest {
        var request = OffsetCommitRequest()
        request.groupId = group
        // Generation 0 keeps the offset history from recording an administrator's reset.
        request.generationIdOrMemberEpoch = 0
        guard local?.shareTopics == nil else { return request }
        for (target, topic) in topics.sorted(by: { $0.key < $1.key }) {
            var entry = OffsetCommitRequest.OffsetCommitRequestTopic()
            entry.name = topic.name
            entry.topicId = topic.id
            for commit in commits where commit.topic == target {
                let own = local?.offsets[topic.name, commit.partition]
                // A commit that was lowered to the stored records translates to a higher offset once more are stored.
                if let own, commit.isEstimate || (own.committedAt.milliseconds, own.offset) >= (commit.committedAt, commit.offset) {
                    continue
                }
                entry.partitions.append(
                    .with {
                        $0.partitionIndex = commit.partition
                        $0.committedOffset = commit.offset
                        $0.committedMetadata = commit.metadata
                        $0.commitTimestamp = commit.committedAt
                    })
            }
            if !entry.partitions.isEmpty { request.topics.append(entry) }
        }
        return request
    }

    private func warn(about group: String, _ cause: String) {
        let isKnown = failures.contains { $0.group == group }
        guard isKnown || failures.count < Self.namesMax else { return }
        if !isKnown { context.environment.log(.warning, Self.text(group, cause)) }
        failures.removeAll { $0.group == group }
        failures.append((group, cause, context.environment.clock.now))
    }

    private static func text(_ groups: String, _ cause: String) -> String {
        "group \(groups) did not get the offsets that it may have committed at SeaweedFS's Kafka gateway: \(cause)"
    }

    /// Call it periodically.
    /// - Parameter isUsed: whether any topic still copies offsets.
    func reportFailures(isUsed: Bool, at now: Instant) {
        failures.removeAll { !isUsed || now - $0.at >= Self.problemLife }
        let problem = failures.last.map {
            NodeProblem(
                .publishingStalled, Self.text(failures.map(\.group).joined(separator: ", "), $0.cause),
                remedy: "check the filer, or remove the topic's seaweedmq.offsets.enable; "
                    + "until then a group with offsets here continues at those, and any other waits")
        }
        context.problems.set("returning groups on core \(context.index)", problem)
    }
}
