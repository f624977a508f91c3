import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// DeleteTopics, v0-v6.
///
/// - v1: throttle time. v4: flexible. v5: error messages.
/// - v6: topics by name or by id (KIP-516).
///
/// Responds when the deletion is committed, which makes the topic invisible. Its files are deleted in the background.
struct DeleteTopicsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...6
    static let forwarding = ForwardingRule.never

    let cluster: ClusterState
    let quotas: QuotaEnforcer
    let controllerClient: ControllerClient
    let accessControl: AccessControl
    let servesRegistry: Bool

    private typealias TopicResult = DeleteTopicsResponse.DeletableTopicResult

    static func admit(_ message: inout DeleteTopicsRequest, for access: Access) -> Admission<DeleteTopicsResponse> {
        if access.hasOnCluster(.delete) { return .served }
        // As in Kafka, Describe is enough to learn that a topic does not exist.
        func code(for name: String?) -> ErrorCode {
            guard let name, access.metadata.topics[name] == nil, access.shows(.topic, name) else { return .topicAuthorizationFailed }
            return .unknownTopicOrPartition
        }
        guard access.request.version >= 6 else {
            return .without(access.withhold(from: &message.topicNames, .delete, on: .topic, name: \.self)) { response, withheld in
                response.responses += withheld.map { name in
                    .with {
                        $0.name = name
                        $0.errorCode = code(for: name)
                        $0.errorMessage = $0.errorCode.message
                    }
                }
            }
        }
        let names = access.metadata.topicNames
        let withheld = access.withhold(from: &message.topics, .delete, on: .topic) { topic in
            // `handle` rejects a topic that has both a name and an id, or neither.
            topic.topicId.isZero ? topic.name : topic.name == nil ? names[topic.topicId] : nil
        }
        return .without(withheld) { response, withheld in
            response.responses += withheld.map { topic in
                .with {
                    $0.name = topic.name ?? names[topic.topicId].flatMap { access.shows(.topic, $0) ? $0 : nil }
                    $0.topicId = topic.topicId
                    $0.errorCode = code(for: topic.name)
                    $0.errorMessage = $0.errorCode.message
                }
            }
        }
    }

    func handle(_ message: DeleteTopicsRequest, _ request: Request) {
        let asked =
            request.version >= 6
            ? message.topics
            : message.topicNames.map { name in
                .with { $0.name = name }
            }
        guard cluster.allowsTopicDeletion else {
            let code: ErrorCode = request.version >= 3 ? .topicDeletionDisabled : .invalidRequest
            return Self.respond(asked.map { Self.failure($0, OperationError(.deletionDisabled), code) }, request)
        }
        guard request.context.take(work: asked.count) else {
            return Self.respond(asked.map { Self.failure($0, OperationError(.limitExceeded), .policyViolation) }, request)
        }
        var (selectors, refused) = Self.select(asked, in: cluster.metadata)
        let charge = MutationCharge(request, quotas: quotas, strictSince: 5)
        let throttled = charge.reserve(&selectors) { cluster.metadata.topic($0)?.partitions.count ?? 0 }
        refused += throttled.map { Self.failure($0, nil, .throttlingQuotaExceeded) }
        let mayDeleteRegistry = !servesRegistry && accessControl.access(of: request).hasOnCluster(.alter)
        controllerClient.perform(within: .adminTimeout(requested: message.timeoutMs)) { [selectors] image in
            let decision =
                mayDeleteRegistry && !ClusterWideSettings(image).servesRegistry
                ? image.deleteTopics(selectors) : RegistryTopic.deleteOthers(of: selectors, in: image)
            return decision.keeping(
                OffsetsTopic.name, because: "The topic is read-only. To delete it, run `\(OffsetsTopic.disableCommand)`")
        } done: { [selectors, refused] result in
            charge.settle(result) { $0.partitions.count }
            switch result {
            case .failure(let error): Self.respond(selectors.map { Self.failure($0, nil, ErrorCode(error)) } + refused, request)
            case .success(let outcomes):
                let results = zip(selectors, outcomes).map { selector, outcome -> TopicResult in
                    switch outcome {
                    case .success(let topic):
                        .with {
                            $0.name = topic.name
                            $0.topicId = topic.id
                        }
                    case .failure(let error): Self.failure(selector, error, ErrorCode(error.kind))
                    }
                }
                Self.respond(results + refused, request)
            }
        }
    }

    /// Returns the valid topics for the controller, and errors for duplicates and for topics with both a name and an id, or neither.
    private static func select(
        _ asked: [DeleteTopicsRequest.DeleteTopicState], in image: MetadataImage
    ) -> (selectors: [TopicSelector], refused: [TopicResult]) {
        var refused: [TopicResult] = []
        var named: [(selector: TopicSelector, topic: KafkaUUID?)] = []
        for topic in asked {
            switch (topic.name, topic.topicId.isZero) {
            case (let name?, true): named.append((.name(name), image.topics[name]?.id))
            case (nil, false): named.append((.id(topic.topicId), topic.topicId))
            case (nil, true):
                refused.append(failure(topic, OperationError(.invalidRequest, "Neither topic name nor id was given"), .invalidRequest))
            case (_?, false):
                refused.append(
                    failure(
                        topic, OperationError(.invalidRequest, "The request has both topic name and topic id: specify only one"),
                        .invalidRequest))
            }
        }
        let times = Dictionary(named.map { ($0.selector, 1) }, uniquingKeysWith: +)
        let timesByID = Dictionary(named.compactMap { entry in entry.topic.map { ($0, 1) } }, uniquingKeysWith: +)
        var selectors: [TopicSelector] = []
        var reported: Set<TopicSelector> = []
        for (selector, topic) in named {
            let isAlone = times[selector] == 1 && topic.map { timesByID[$0] == 1 } ?? true
            guard !isAlone else {
                selectors.append(selector)
                continue
            }
            // A duplicate topic gets one result.
            let canonical = topic.map { TopicSelector.id($0) } ?? selector
            guard reported.insert(canonical).inserted else { continue }
            let error = OperationError(.invalidRequest, "Duplicate topic name: it, or its id, was already supplied")
            var result = failure(selector, error, .invalidRequest)
            // The topic was given once by name and once by id, so the result has both.
            if let topic, times[selector] == 1 {
                result.topicId = topic
                result.name = image.topicNames[topic]
            }
            refused.append(result)
        }
        return (selectors, refused)
    }

    private static func failure(_ selector: TopicSelector, _ error: OperationError?, _ code: ErrorCode) -> TopicResult {
        .with {
            switch selector {
            case .name(let name): $0.name = name
            case .id(let id):
                $0.name = nil
                $0.topicId = id
            }
            $0.errorCode = code
            $0.errorMessage = error?.message ?? code.message
        }
    }

    private static func failure(
        _ topic: DeleteTopicsRequest.DeleteTopicState, _ error: OperationError, _ code: ErrorCode
    ) -> TopicResult {
        .with {
            $0.name = topic.name
            $0.topicId = topic.topicId
            $0.errorCode = code
            $0.errorMessage = error.message ?? code.message
        }
    }

    private static func respond(_ results: [TopicResult], _ request: Request) {
        request.respond(DeleteTopicsResponse.with { $0.responses = results })
    }
}
