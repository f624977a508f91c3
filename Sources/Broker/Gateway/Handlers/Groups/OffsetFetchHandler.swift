import ClusterMetadata
import Coordination
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

/// OffsetFetch, v0-v10: the committed offsets of one group, or from v8 of many, each read from its coordinator.
///
/// - v2: all topics (null); a group-level error. v3: throttle time. v5: leader epochs. v6: flexible. v7: stable offsets (KIP-447).
/// - v8: many groups (KIP-709). v9: members (KIP-848). v10: topics by id.
/// - From v8, on request: the offset history instead of the offsets (`IncludeHistory`, a Martlet extension).
struct OffsetFetchHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...10
    static let forwarding = ForwardingRule {
        $0.request.version < 8 ? $0.start($0.coordinators.offsetFetchOfOneGroup) : $0.start($0.coordinators.offsetFetch)
    }
    /// Five of librdkafka's default heartbeat intervals. A member that has been silent for longer may never send another heartbeat.
    private static let memberSilenceMax: Duration = .seconds(15)

    let cluster: ClusterState
    let accessControl: AccessControl
    let coordinatorClient: CoordinatorClient
    let gate: (any GroupAdmission)?
    let sources: OffsetSources

    private typealias Group = OffsetFetchResponse.OffsetFetchResponseGroup
    private typealias RequestedGroup = OffsetFetchRequest.OffsetFetchRequestGroup

    static func admit(_ message: inout OffsetFetchRequest, for access: Access) -> Admission<OffsetFetchResponse> {
        // Each group has its own topic list, which may be null, so `handle` authorizes them.
        .served
    }

    func handle(_ message: OffsetFetchRequest, _ request: Request) {
        let metadata = cluster.metadata
        let version = request.version
        let isStable = message.requireStable
        let asked = version >= 8 ? message.groups : [Self.single(message)]
        let partitions = asked.reduce(0) { $0 + ($1.topics ?? []).reduce(0) { $0 + 1 + $1.partitionIndexes.count } }
        let isTooMuch = !request.context.take(work: partitions)
        let fanOut = GroupFanOut<Group>(count: asked.count, for: request, bytes: \.wireBytes) { position in
            Self.failure(asked[position], .policyViolation, version)
        } ask: { position, done in
            guard !isTooMuch else { return done(Self.failure(asked[position], .policyViolation, version)) }
            var group = asked[position]
            var refused: [OffsetFetchResponse.OffsetFetchResponseTopics] = []
            let access = accessControl.access(of: request)
            guard access.allows(.describe, on: .group, group.groupId) else {
                return done(Self.failure(group, .groupAuthorizationFailed, version))
            }
            if group.includeHistory { return fetchHistory(of: group, request, done: done) }
            if version >= 10 { refused = Self.name(&group, metadata) }
            if var topics = group.topics {
                refused += access.withhold(from: &topics, .describe, on: .topic, name: \.name).map { topic in
                    .with {
                        $0.name = topic.name
                        $0.topicId = topic.topicId
                        $0.partitions = topic.partitionIndexes.map { Self.failure($0, .topicAuthorizationFailed) }
                    }
                }
                group.topics = topics
                if let restore = PendingRestore(in: metadata), topics.contains(where: { restore.holds(metadata.topics[$0.name]) }) {
                    return done(Self.failure(group, .coordinatorLoadInProgress, version))
                }
            }
            let named = group
            func fetch() {
                coordinatorClient.onGroup(group.groupId, for: request) { groups, reply, decision in
                    groups.offsets.fetch(named, version: version, requireStable: isStable, reply: reply, &decision)
                } done: { result in
                    var response: Group
                    switch result {
                    case .success(let group): response = group
                    case .failure(let error): response = Self.failure(named, Self.code(for: error, of: named.groupId, request), version)
                    }
                    if named.topics == nil { response.topics.removeAll { !access.shows(.topic, $0.name) } }
                    // Omit deleted topics, which have no id to report.
                    if version >= 10 { response.topics = response.topics.compactMap { Self.identified($0, metadata) } }
                    if response.errorCode.isNone { response.topics += refused }
                    done(response)
                }
            }
            func updateAndFetch() {
                guard let source = sources.source else { return fetch() }
                source.update(named) { result in
                    switch result {
                    case .success(let code): if code.isNone { fetch() } else { done(Self.failure(named, code, version)) }
                    case .failure(let error): done(Self.failure(named, Self.code(for: error, of: named.groupId, request), version))
                    }
                }
            }
            guard let gate, gate.isActive, let topics = named.topics else { return updateAndFetch() }
            gate.pass(request, of: named.groupId, reading: topics.map(\.name), moves: false) { passes in
                if passes { updateAndFetch() } else { done(Self.failure(named, .coordinatorLoadInProgress, version)) }
            }
        } done: { groups in
            request.respond(version >= 8 ? .with { $0.groups = groups } : Self.old(groups[0], version))
        }
        fanOut.begin()
    }

    /// When librdkafka fetches the offsets of a new assignment, it does not retry after a coordinator change, and never reads those
    /// partitions. It does retry COORDINATOR_LOAD_IN_PROGRESS, and a member finds the new coordinator with its next heartbeat.
    private static func code(for error: CoordinatorError, of group: String, _ request: Request) -> ErrorCode {
        let code = ErrorCode(error, to: request.apiKey)
        guard code == .notCoordinator || code == .coordinatorNotAvailable, !request.connection.isForwarded,
            let session = request.connection.groupSession, !session.client.traits.contains(.retriesOffsetFetch),
            request.receivedAt < session.lastMemberRequest + memberSilenceMax,
            session.members.contains(where: { $0.group.hasSameBytes(as: group) })
        else { return code }
        return .coordinatorLoadInProgress
    }

    /// The history omits the topics that the client may not describe. An entry that loses a topic is marked as incomplete.
    private func fetchHistory(of group: RequestedGroup, _ request: Request, done: @escaping (Group) -> Void) {
        let name = group.groupId
        coordinatorClient.onGroup(name, for: request) { groups, reply, decision in
            groups.offsets.fetchHistory(of: name, reply: reply, &decision)
        } done: { result in
            switch result {
            case .failure(let error): done(Self.failure(group, ErrorCode(error, to: request.apiKey), request.version))
            case .success(var response):
                let access = accessControl.access(of: request)
                for index in response.history.indices {
                    let count = response.history[index].topics.count
                    response.history[index].topics.removeAll { !access.shows(.topic, $0.name) }
                    if response.history[index].topics.count < count { response.history[index].isIncomplete = true }
                }
                done(response)
            }
        }
    }

    private static func single(_ message: OffsetFetchRequest) -> RequestedGroup {
        .with {
            $0.groupId = message.groupId
            $0.topics = message.topics?.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitionIndexes = topic.partitionIndexes
                }
            }
        }
    }

    /// Resolves topic ids to names, and removes the topics with unknown ids.
    /// - Returns: the errors for the removed topics.
    private static func name(_ group: inout RequestedGroup, _ metadata: MetadataImage) -> [OffsetFetchResponse.OffsetFetchResponseTopics] {
        guard let topics = group.topics else { return [] }
        var unknown: [OffsetFetchResponse.OffsetFetchResponseTopics] = []
        var known: [OffsetFetchRequest.OffsetFetchRequestTopics] = []
        for var topic in topics {
            if let name = metadata.topicNames[topic.topicId] {
                topic.name = name
                known.append(topic)
            } else {
                unknown.append(
                    .with {
                        $0.topicId = topic.topicId
                        $0.partitions = topic.partitionIndexes.map { failure($0, .unknownTopicId) }
                    })
            }
        }
        group.topics = known
        return unknown
    }

    private static func identified(
        _ topic: OffsetFetchResponse.OffsetFetchResponseTopics, _ metadata: MetadataImage
    ) -> OffsetFetchResponse.OffsetFetchResponseTopics? {
        guard let id = metadata.topics[topic.name]?.id else { return nil }
        var topic = topic
        topic.topicId = id
        return topic
    }

    private static func failure(_ partition: Int32, _ code: ErrorCode) -> OffsetFetchResponse.OffsetFetchResponsePartitions {
        .with {
            $0.partitionIndex = partition
            $0.committedOffset = -1
            $0.errorCode = code
        }
    }

    /// v0 and v1 have no group-level error, so each partition gets one. aiokafka sends v3, but reads only the partitions' errors. Without
    /// them it would conclude from a coordinator change that the group has no offsets, and reset its positions.
    private static func failure(_ group: RequestedGroup, _ code: ErrorCode, _ version: Int16) -> Group {
        .with {
            $0.groupId = group.groupId
            $0.errorCode = code
            let isTransient = code == .notCoordinator || code == .coordinatorLoadInProgress || code == .coordinatorNotAvailable
            guard version < 2 || (version < 4 && isTransient) else { return }
            $0.topics = (group.topics ?? []).map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitionIndexes.map { failure($0, code) }
                }
            }
        }
    }

    /// The response to a request of v0 to v7 that has failed as a whole.
    static func failure(of message: OffsetFetchRequest, _ code: ErrorCode, _ version: Int16) -> OffsetFetchResponse {
        old(failure(single(message), code, version), version)
    }

    private static func old(_ group: Group, _ version: Int16) -> OffsetFetchResponse {
        .with {
            if version >= 2 { $0.errorCode = group.errorCode }
            $0.topics = group.topics.map { topic in
                .with {
                    $0.name = topic.name
                    $0.partitions = topic.partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition.partitionIndex
                            $0.committedOffset = partition.committedOffset
                            $0.committedLeaderEpoch = partition.committedLeaderEpoch
                            $0.metadata = partition.metadata
                            $0.errorCode = partition.errorCode
                        }
                    }
                }
            }
        }
    }
}

extension OffsetFetchResponse.OffsetFetchResponseGroup {
    /// The approximate encoded size.
    fileprivate var wireBytes: Int {
        let past = history.reduce(0) { bytes, entry in
            let client = entry.clientId.utf8.count + entry.clientHost.utf8.count + entry.user.utf8.count
            return entry.topics.reduce(bytes + 24 + client) { bytes, topic in
                topic.partitions.reduce(bytes + topic.name.utf8.count + 8) { $0 + 32 + $1.metadata.utf8.count }
            }
        }
        return topics.reduce(groupId.utf8.count + 16 + past) { bytes, topic in
            topic.partitions.reduce(bytes + topic.name.utf8.count + 24) { $0 + 24 + ($1.metadata?.utf8.count ?? 0) }
        }
    }
}
