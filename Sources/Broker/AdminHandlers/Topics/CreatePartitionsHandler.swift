import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// CreatePartitions, v0-v3.
///
/// - v2: flexible. v3: as v2.
///
/// Responds when the new partitions have leaders, or at the request's timeout.
struct CreatePartitionsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...3
    static let forwarding = ForwardingRule.never

    let localNode: LocalNode
    let cluster: ClusterState
    let quotas: QuotaEnforcer
    let leaderWaits: LeaderWaits
    let controllerClient: ControllerClient

    static func admit(_ message: inout CreatePartitionsRequest, for access: Access) -> Admission<CreatePartitionsResponse> {
        .without(access.withhold(from: &message.topics, .alter, on: .topic, name: \.name)) { response, withheld in
            response.results += withheld.map { result($0.name, .topicAuthorizationFailed, nil) }
        }
    }

    func handle(_ message: CreatePartitionsRequest, _ request: Request) {
        guard request.context.take(work: message.topics.count) else {
            return request.respond(
                CreatePartitionsResponse.with { $0.results = message.topics.map { Self.result($0.name, .policyViolation, nil) } })
        }
        let times = Dictionary(message.topics.map { ($0.name, 1) }, uniquingKeysWith: +)
        let repeated = times.filter { $0.value > 1 }.keys.sorted()
        var wanted = message.topics.filter { times[$0.name] == 1 && !InternalTopics.names.contains($0.name) }.map {
            increase(of: $0, request)
        }
        let conditions = cluster.conditions
        let limits = localNode.limits.metadata
        let validateOnly = message.validateOnly
        let charge = MutationCharge(request, quotas: quotas, strictSince: 3, validateOnly: validateOnly)
        let throttled = charge.reserve(&wanted) { cluster.metadata.partitionsCreated(by: $0, limits: limits) }
        controllerClient.perform(within: .adminTimeout(requested: message.timeoutMs)) { [wanted] image in
            image.createPartitions(wanted, limits: limits, conditions: conditions, validateOnly: validateOnly)
        } done: { [wanted] result in
            charge.settle(result) { $0.count }
            var response = CreatePartitionsResponse()
            var groups: [RaftGroupID] = []
            switch result {
            case .failure(let error):
                response.results = wanted.map { Self.result($0.topic, ErrorCode(error), nil) }
            case .success(let outcomes):
                response.results = zip(wanted, outcomes).map { increase, outcome in
                    switch outcome {
                    case .success(let partitions):
                        groups += partitions.map(\.group)
                        return .with { $0.name = increase.topic }
                    case .failure(let error): return Self.result(increase.topic, ErrorCode(error.kind), error.message)
                    }
                }
            }
            response.results += repeated.map {
                Self.result($0, .invalidRequest, "Duplicate topic name: the request names '\($0)' more than once")
            }
            response.results += InternalTopics.names.filter { times[$0] == 1 }.map {
                Self.result($0, .invalidPartitions, "The internal topic \($0) must keep its one partition")
            }
            response.results += throttled.map { Self.result($0.topic, .throttlingQuotaExceeded, nil) }
            guard !validateOnly else { return request.respond(response) }
            leaderWaits.whenLed(groups, within: leaderWaits.timeout(requestedMilliseconds: message.timeoutMs)) { request.respond(response) }
        }
    }

    private func increase(of topic: CreatePartitionsRequest.CreatePartitionsTopic, _ request: Request) -> PartitionIncrease {
        var assignments = topic.assignments.map { $0.map { $0.brokerIds.map { NodeID($0) } } }
        // This node may not have applied the topic's creation yet.
        let added = cluster.metadata.topics[topic.name].map { Int(topic.count) - $0.partitions.count }
        if let given = assignments, !given.isEmpty, given.count == added ?? given.count,
            given.allSatisfy({ cluster.meansWholeCluster($0, in: request) })
        {
            assignments = nil
        }
        return PartitionIncrease(topic: topic.name, count: topic.count, assignments: assignments)
    }

    private static func result(
        _ name: String, _ code: ErrorCode, _ message: String?
    ) -> CreatePartitionsResponse.CreatePartitionsTopicResult {
        .with {
            $0.name = name
            $0.errorCode = code
            $0.errorMessage = message ?? code.message
        }
    }
}
