import Authorization
import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore

/// AlterShareGroupOffsets, v0: sets the start offsets of a share group without members, and creates the group if there is none.
///
/// With Martlet's tagged fields it redrives failed records instead. The group may then have members. Another such field lets a
/// restore from tiered storage add the rest of the delivery state.
struct AlterShareGroupOffsetsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...0
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: AlterShareGroupOffsetsRequest) -> CoordinatorPlans.Whole<AlterShareGroupOffsetsRequest>? in
            .whole(message, to: planner.coordinators.group(message.groupId), .ifRejected, code: \.errorCode)
        }
    }

    private static let redrivenMax = 10_000

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient
    let shareStates: ShareStateClient
    let gate: (any GroupAdmission)?

    typealias Response = AlterShareGroupOffsetsResponse

    static func admit(_ message: inout AlterShareGroupOffsetsRequest, for access: Access) -> Admission<Response> {
        guard access.allowsCommit(for: message.groupId, in: -1) else { return .refused(failure(.groupAuthorizationFailed)) }
        let metadata = access.metadata
        // `redrive` authorizes its own topics.
        return .without(access.withhold(from: &message.topics, .read, on: .topic, name: \.topic)) { response, withheld in
            guard response.errorCode.isNone else { return }
            response.topics += withheld.map { result(for: $0, metadata) { _ in .topicAuthorizationFailed } }
        }
    }

    static func change(in message: AlterShareGroupOffsetsRequest, _ scope: AuditScope) -> AuditedChange<Response>? {
        guard !message.redriveDryRun else { return nil }
        return AuditedChange { response, event in
            let resets = ResultCodes(response?.topics, whole: response?.errorCode) { topic in
                topic.partitions.map { (topic.topic, $0.partitionIndex, $0.errorCode) }
            }
            for topic in message.topics {
                for partition in topic.partitions {
                    event.add(
                        "group", message.groupId, resets[topic.topic, partition.partitionIndex]?.ifFinal,
                        ["topic=\(topic.topic)", "partition=\(partition.partitionIndex)", "offset=\(partition.startOffset)"])
                }
            }
            let redrives = ResultCodes(response?.redrives, whole: response?.errorCode) { [($0.topic, $0.partitionIndex, $0.errorCode)] }
            for redrive in message.redrives {
                event.add(
                    "group", message.groupId, redrives[redrive.topic, redrive.partitionIndex]?.ifFinal,
                    ["topic=\(redrive.topic)", "partition=\(redrive.partitionIndex)", "redrive=\(redrive.offsets)"])
            }
        }
    }

    func handle(_ message: AlterShareGroupOffsetsRequest, _ request: Request) {
        guard let gate, gate.isActive else { return perform(message, request) }
        let topics = message.topics.map(\.topic)
        gate.pass(request, of: message.groupId, reading: topics, moves: true) { passes in
            if passes { perform(message, request) } else { request.respond(Self.failure(.coordinatorLoadInProgress, gate.reason)) }
        }
    }

    private func perform(_ message: AlterShareGroupOffsetsRequest, _ request: Request) {
        guard request.context.take(work: message.topics.reduce(message.redrives.count) { $0 + 1 + $1.partitions.count }) else {
            return request.respond(Self.failure(.policyViolation, "The request names too many partitions."))
        }
        guard !message.groupId.isEmpty else { return request.respond(Self.failure(.invalidGroupId)) }
        if message.redrives.isEmpty, !message.redriveDryRun { reset(message, request) } else { redrive(message, request) }
    }

    private func reset(_ message: AlterShareGroupOffsetsRequest, _ request: Request) {
        let metadata = cluster.metadata
        let catalog = cluster.groupCatalog
        let client = request.groupSession.client
        var offsets = [GroupTopicPartition: Int64]()
        var topics = [KafkaUUID: AssignedTopic]()
        for asked in message.topics {
            guard let topic = catalog.topic(named: asked.topic) else { continue }
            for partition in asked.partitions where (0..<topic.partitionCount).contains(partition.partitionIndex) {
                offsets[GroupTopicPartition(topic: topic.id, partition: partition.partitionIndex)] = partition.startOffset
                topics[topic.id] = topic
            }
        }
        let sorted = topics.values.sorted { $0.id < $1.id }
        let isRestore =
            PendingRestore(in: metadata).map { restore in sorted.allSatisfy { restore.holds(metadata.topics[$0.name]) } } ?? false
        coordinatorClient.onGroup(message.groupId, for: request) { [offsets] groups, reply, decision in
            groups.share.keeper.reset(message.groupId, to: offsets, in: sorted, from: client, isRestore: isRestore, reply: reply, &decision)
        } done: { (outcome: Result<ShareAdminResult, CoordinatorError>) in
            let result = ShareAdminResult(outcome, to: request)
            guard result.code.isNone else { return request.respond(Self.failure(result.code, result.message)) }
            // Admin clients retry only after an error of the whole request.
            guard offsets.keys.allSatisfy({ result.partitions[$0] ?? .coordinatorNotAvailable != .coordinatorNotAvailable }) else {
                return request.respond(
                    Self.failure(.coordinatorNotAvailable, "A partition is unavailable. The others may have been reset."))
            }
            let results = message.topics.map { Self.result(for: $0, metadata) { result.partitions[$0] ?? .unknownTopicOrPartition } }
            let response = Response.with {
                $0.topics = results
                $0.errorMessage = nil
            }
            let isReset = result.partitions.values.allSatisfy(\.isNone)
            if isReset { restoreDeliveries(message, request, then: response) } else { request.respond(response) }
        }
    }

    private func restoreDeliveries(_ message: AlterShareGroupOffsetsRequest, _ request: Request, then response: Response) {
        var calls: [ShareStateRequest] = []
        for asked in message.topics {
            for partition in asked.partitions where partition.deliveryState.readableBytes > 0 {
                guard let record = cluster.metadata.partition(asked.topic, partition.partitionIndex) else { continue }
                let operation = ShareStateOperation.restore(deliveries: partition.deliveryState)
                calls.append(ShareStateRequest(group: message.groupId, partition: record.group, operation: operation))
            }
        }
        guard !calls.isEmpty else { return request.respond(response) }
        shareStates.perform(calls) { results in
            for case .failure(let code) in results {
                return request.respond(Self.failure(code, "The start offsets are set, but the delivery state is not restored."))
            }
            request.respond(response)
        }
    }

    /// The partitions' leaders decide, so the coordinator takes no part.
    private func redrive(_ message: AlterShareGroupOffsetsRequest, _ request: Request) {
        guard message.topics.isEmpty, message.redrives.reduce(0, { $0 + $1.offsets.count }) <= Self.redrivenMax else {
            return request.respond(Self.failure(.invalidRequest, "A redrive has no Topics, and at most \(Self.redrivenMax) offsets."))
        }
        let access = accessControl.access(of: request)
        let metadata = cluster.metadata
        var response = Response()
        var calls: [ShareStateRequest] = []
        var places: [Int] = []
        for asked in message.redrives {
            var entry = Response.Redrive.with {
                $0.topic = asked.topic
                $0.partitionIndex = asked.partitionIndex
            }
            if !access.allows(.read, on: .topic, asked.topic) {
                entry.errorCode = .topicAuthorizationFailed
            } else if Self.isMeant(asked.topic, by: asked.topicId, in: metadata),
                let record = metadata.partition(asked.topic, asked.partitionIndex)
            {
                let operation = ShareStateOperation.redrive(
                    offsets: asked.offsets, isDryRun: message.redriveDryRun, isForced: message.redriveForced)
                calls.append(ShareStateRequest(group: message.groupId, partition: record.group, operation: operation))
                places.append(response.redrives.count)
            } else {
                entry.errorCode = .unknownTopicOrPartition
            }
            response.redrives.append(entry)
        }
        shareStates.perform(calls) { results in
            for (place, result) in zip(places, results) {
                switch result {
                case .success(let state): response.redrives[place].outcomes = state.redriven.map(\.rawValue)
                case .failure(let code): response.redrives[place].errorCode = code
                }
            }
            request.respond(response)
        }
    }

    /// Whether a topic has the records of the topic with this id. A restored topic has a new id, and a mirror may have one.
    /// - Parameter id: zero for a dead letter of release 0.4.0, which has only the topic's name.
    private static func isMeant(_ name: String, by id: KafkaUUID, in metadata: MetadataImage) -> Bool {
        guard let topic = metadata.topics[name] else { return false }
        if id.isZero || id == topic.id || id == metadata.mirrors[topic.id]?.sourceID { return true }
        return ArchiveOrigin(TopicConfigs.archiveOrigin.value(in: topic.configs))?.topicID == "\(id)"
    }

    private static func result(
        for asked: AlterShareGroupOffsetsRequest.Topic, _ metadata: MetadataImage, code: (GroupTopicPartition) -> ErrorCode
    ) -> Response.Topic {
        let id = metadata.topics[asked.topic]?.id ?? .zero
        let partitions = asked.partitions.map(\.partitionIndex).map { index -> Response.Partition in
            let code = code(GroupTopicPartition(topic: id, partition: index))
            return .with {
                $0.partitionIndex = index
                $0.errorCode = code
                $0.errorMessage = code.isNone ? nil : code.message
            }
        }
        return .with {
            $0.topic = asked.topic
            $0.topicId = id
            $0.partitions = partitions
        }
    }

    private static func failure(_ code: ErrorCode, _ message: String? = nil) -> Response {
        .with {
            $0.errorCode = code
            $0.errorMessage = message ?? code.message
        }
    }
}

extension ErrorCode {
    /// Nil for the code of an unavailable partition, whose share state may still change.
    var ifFinal: ErrorCode? { self == .coordinatorNotAvailable ? nil : self }
}

extension ShareAdminResult {
    init(_ outcome: Result<ShareAdminResult, CoordinatorError>, to request: Request) {
        switch outcome {
        case .success(let result): self = result
        case .failure(let error): self.init(code: ErrorCode(error, to: request.apiKey))
        }
    }
}
