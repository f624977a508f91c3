import Authorization
import ClusterMetadata
import Coordination
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// DescribeShareGroupOffsets, v0-v1. The coordinator knows a group's topics, and the partitions' leaders know the offsets.
///
/// - v1: the lag (KIP-1226).
/// - Martlet's tagged fields add the state of the unfinished records.
struct DescribeShareGroupOffsetsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...1
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: DescribeShareGroupOffsetsRequest) -> RequestPlan<DescribeShareGroupOffsetsRequest, Response.Group>? in
            .byName(
                message, items: \.groups, name: { $0.groupId }, shards: planner.coordinators.metadata.shards, .always, results: \.groups,
                resultName: \.groupId, code: \.errorCode)
        }
    }

    /// The ranges of unfinished records in one group's response. Each partition may have at least one.
    private static let rangesMax = 10_000

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient
    let shareStates: ShareStateClient

    private typealias Response = DescribeShareGroupOffsetsResponse

    static func admit(_ message: inout DescribeShareGroupOffsetsRequest, for access: Access) -> Admission<DescribeShareGroupOffsetsResponse>
    {
        // `describe` authorizes the topics.
        .without(access.withhold(from: &message.groups, .describe, on: .group, name: \.groupId)) { response, withheld in
            response.groups += withheld.map { failure($0.groupId, .groupAuthorizationFailed) }
        }
    }

    func handle(_ message: DescribeShareGroupOffsetsRequest, _ request: Request) {
        let fanOut = GroupFanOut<Response.Group>(count: message.groups.count, for: request, bytes: Self.wireBytes) { position in
            Self.tooLarge(message.groups[position].groupId)
        } ask: { position, done in
            let name = message.groups[position].groupId
            guard !name.isEmpty else { return done(Self.failure(name, .invalidGroupId)) }
            coordinatorClient.onGroup(name, for: request) { groups, reply, decision in
                decision.respond(reply, groups.share.reporter.topics(of: name) ?? [])
            } done: { (result: Result<[AssignedTopic], CoordinatorError>) in
                switch result {
                case .success(let topics): describe(message.groups[position], having: topics, for: request, done)
                case .failure(let error): done(Self.failure(name, ErrorCode(error, to: request.apiKey)))
                }
            }
        } done: { groups in
            request.respond(Response.with { $0.groups = groups })
        }
        fanOut.begin()
    }

    /// As in Kafka, a partition without state has the offset -1 and no error.
    private func describe(
        _ asked: DescribeShareGroupOffsetsRequest.Group, having own: [AssignedTopic], for request: Request,
        _ done: @escaping (Response.Group) -> Void
    ) {
        let metadata = cluster.metadata
        let access = accessControl.access(of: request)
        let ownIDs = Set(own.map(\.id))
        let wanted: [(name: String, partitions: [Int32])] =
            asked.topics?.map { ($0.topic, $0.partitions) }
            ?? own.filter { metadata.topicNames[$0.id] != nil && access.shows(.topic, $0.name) }.map {
                ($0.name, Array(0..<$0.partitionCount))
            }
        let count = wanted.reduce(0) { $0 + $1.partitions.count }
        guard request.context.take(work: wanted.count + count) else { return done(Self.tooLarge(asked.groupId)) }
        let ranges = asked.includeDelivery ? min(max(0, asked.unfinishedMax), Int32(max(1, Self.rangesMax / max(1, count)))) : 0
        let operation = ShareStateOperation.describe(from: max(0, asked.unfinishedFrom), rangesMax: ranges)
        var group = Response.Group.with {
            $0.groupId = asked.groupId
            $0.errorMessage = nil
        }
        var calls: [ShareStateRequest] = []
        var places = [(topic: Int, partition: Int)]()
        for (name, partitions) in wanted {
            let isAllowed = access.allows(.describe, on: .topic, name)
            var topic = Response.Topic.with {
                $0.topic = name
                $0.topicId = isAllowed ? metadata.topics[name]?.id ?? .zero : .zero
            }
            for index in partitions {
                if ownIDs.contains(topic.topicId), let record = metadata.partition(name, index) {
                    calls.append(ShareStateRequest(group: asked.groupId, partition: record.group, operation: operation))
                    places.append((group.topics.count, topic.partitions.count))
                }
                var partition = Response.Partition.with {
                    $0.partitionIndex = index
                    $0.startOffset = -1
                    $0.errorMessage = nil
                }
                if !isAllowed {
                    partition.errorCode = .topicAuthorizationFailed
                    partition.errorMessage = ErrorCode.topicAuthorizationFailed.message
                }
                topic.partitions.append(partition)
            }
            group.topics.append(topic)
        }
        shareStates.perform(calls) { results in
            for (place, result) in zip(places, results) {
                group.topics[place.topic].partitions[place.partition].set(result, includesDelivery: asked.includeDelivery)
            }
            done(group)
        }
    }

    private static func failure(_ name: String, _ code: ErrorCode, _ message: String? = nil) -> Response.Group {
        .with {
            $0.groupId = name
            $0.errorCode = code
            $0.errorMessage = message
        }
    }

    private static func tooLarge(_ name: String) -> Response.Group {
        failure(name, .policyViolation, "The response would be too large: request fewer groups or partitions at a time")
    }

    /// The approximate encoded size.
    private static func wireBytes(of group: Response.Group) -> Int {
        var bytes = group.groupId.utf8.count + 16
        for topic in group.topics {
            bytes += topic.topic.utf8.count + 20
            for partition in topic.partitions { bytes += 80 * (1 + partition.unfinished.count) + partition.deadLetterError.utf8.count }
        }
        return bytes
    }
}

extension DescribeShareGroupOffsetsResponse.Partition {
    fileprivate mutating func set(_ result: Result<ShareStateResult, ErrorCode>, includesDelivery: Bool) {
        switch result {
        case .failure(let code): errorCode = code == .coordinatorNotAvailable ? .leaderNotAvailable : code
        case .success(let state):
            startOffset = state.startOffset
            leaderEpoch = state.leaderEpoch
            lag = state.lag
            guard includesDelivery else { return }
            oldestTimestamp = state.oldestTimestamp
            deadLetterError = state.deadLetterError ?? ""
            acquiredCount = state.acquired
            waitingCount = state.waiting
            archivingCount = state.archiving
            failedCount = state.failed
            unfinished = state.unfinished.map { range in
                .with {
                    $0.firstOffset = range.firstOffset
                    $0.lastOffset = range.lastOffset
                    $0.state = range.state.rawValue
                    $0.deliveryCount = range.deliveryCount
                    $0.memberId = range.memberID
                    $0.dueTimestamp = range.dueTimestamp
                    $0.blockedBy = range.blockedBy
                }
            }
        }
    }
}
