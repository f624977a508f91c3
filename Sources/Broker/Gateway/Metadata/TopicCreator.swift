package import ClusterMetadata
import Environment
package import KafkaProtocol

/// Creates topics, for CreateTopics and for Metadata requests that name unknown ones. Confined to its core.
package final class TopicCreator {
    private let localNode: LocalNode
    private let autoCreationLog: LogLimiter<AllLines>
    private let cluster: ClusterState
    private let controllerClient: ControllerClient
    private let leaderWaits: LeaderWaits
    private let quotas: QuotaEnforcer

    init(
        localNode: LocalNode, autoCreationLog: LogLimiter<AllLines>, cluster: ClusterState, controllerClient: ControllerClient,
        leaderWaits: LeaderWaits, quotas: QuotaEnforcer
    ) {
        self.localNode = localNode
        self.autoCreationLog = autoCreationLog
        self.cluster = cluster
        self.controllerClient = controllerClient
        self.leaderWaits = leaderWaits
        self.quotas = quotas
    }

    /// Lets the controller create topics. `done` gets the result for each, in order.
    package func createTopics(
        _ wanted: [TopicCreation], validateOnly: Bool = false, within timeout: Duration = .zero,
        done: @escaping (Result<[Result<TopicRecord, OperationError>], MetadataError>) -> Void
    ) {
        let node = localNode.id
        let statics = localNode.staticConfigs
        let limits = localNode.limits.metadata
        let environment = localNode.environment
        let conditions = cluster.conditions
        controllerClient.perform(
            within: timeout,
            { image in
                let defaults = TopicDefaults(in: image, node: node, staticConfigs: statics, on: environment)
                return image.createTopics(wanted, defaults: defaults, limits: limits, conditions: conditions, validateOnly: validateOnly)
            }, done: done)
    }

    /// What a new topic gets if it specifies nothing.
    package var topicDefaults: TopicDefaults {
        TopicDefaults(in: cluster.metadata, node: localNode.id, staticConfigs: localNode.staticConfigs, on: localNode.environment)
    }

    /// The id contains the time of creation. Offsets that were committed before that time belong to an earlier topic of the same name.
    package func newTopicID() -> KafkaUUID {
        var random = localNode.environment.random(for: "topic ids")
        return .timed(localNode.environment.clock.wallTime.milliseconds, using: &random)
    }

    /// Creates unknown topics that a client has named (`auto.create.topics.enable`). Calls `done` when they have leaders or the wait times
    /// out, with the reason for each topic that could not be created.
    ///
    /// If several requests name a topic at once, the first creates it and the others find that it exists.
    func autoCreate(_ names: [String], for request: Request, done: @escaping ([String: OperationError]) -> Void) {
        var wanted = names.map { TopicCreation(name: $0, id: newTopicID()) }
        let charge = MutationCharge(request, quotas: quotas, strictSince: .max)
        let defaults = topicDefaults
        _ = charge.reserve(&wanted) { cluster.metadata.partitionsCreated(by: $0, defaults: defaults, limits: localNode.limits.metadata) }
        createTopics(wanted) { [weak self, wanted] result in
            guard let self else { return }
            audit(wanted, result, for: request)
            charge.settle(result) { $0.partitions.count }
            var failures: [String: OperationError] = [:]
            var made: [String] = []
            switch result {
            case .failure(let error):
                autoCreationLog.log(
                    .warning, "topics \(names.joined(separator: ", ")) could not be created: \(error)", in: localNode.environment)
            case .success(let outcomes):
                for (topic, outcome) in zip(wanted, outcomes) {
                    switch outcome {
                    case .success: made.append(topic.name)
                    case .failure(let error) where error.kind == .topicExists: made.append(topic.name)
                    case .failure(let error):
                        autoCreationLog.log(
                            .warning, "topic \(topic.name) could not be created: \(error.message ?? "\(error.kind)")",
                            in: localNode.environment)
                        failures[topic.name] = error
                    }
                }
            }
            let image = cluster.metadata
            let groups = made.flatMap { image.topics[$0]?.partitions.map(\.group) ?? [] }
            leaderWaits.whenLed(groups, within: localNode.limits.metadata.leaderWaitMax) { done(failures) }
        }
    }

    /// Records the topics that a request has created as a side effect. Failures are left out, because clients repeat such requests.
    package func audit(
        _ wanted: [TopicCreation], _ result: Result<[Result<TopicRecord, OperationError>], MetadataError>, for request: Request
    ) {
        var event = AuditEvent(.change, "AutoCreateTopics", by: .init(of: request))
        switch result {
        case .failure(.outcomeUnknown): for topic in wanted { event.add("topic", topic.name, .unknown) }
        case .failure: break
        case .success(let outcomes):
            for case .success(let topic) in outcomes {
                event.add("topic", topic.name, .succeeded, ["partitions=\(topic.partitions.count)"])
            }
        }
        localNode.audit?.record(event)
    }

    /// Whether a topic of this name may be created automatically.
    func mayAutoCreate(_ name: String) -> Bool { TopicName.problem(name) == nil && !TopicName.isInternal(name) }

    /// `auto.create.topics.enable`. During a restore, a new topic could take the name of an archived one.
    var autoCreatesTopics: Bool {
        cluster.settings[BrokerConfigs.autoCreateTopicsEnable] && PendingRestore(in: cluster.metadata) == nil
    }
}
