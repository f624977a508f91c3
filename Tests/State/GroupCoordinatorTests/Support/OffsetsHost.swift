import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Hosts a shard's logic without a log: what is decided is written, read, replayed and only then answered. After every step the pending
/// image must be what the records made of the committed one.
final class OffsetsHost {
    private(set) var groups: ConsumerGroups
    /// What a follower has: every record went through its bytes.
    private(set) var committed: GroupsImage
    private(set) var log: [GroupRecord] = []
    private(set) var now = Instant(nanoseconds: 5_000_000_000)
    /// Set by the last step.
    private(set) var confirmsLeadership = false
    private(set) var immediateEffects: [GroupEffect] = []
    var cluster = TestCluster()
    /// It has no topics at first. A commit creates its own.
    let metadata: TestMetadata
    /// The client that commits.
    var client = OffsetsHost.client
    /// Turn it off for a shard that a new leader cannot count in one turn.
    var checksCounts = true
    private var checksMemory: Bool { checksCounts && log.count < 200 }
    private var wallOrigin: Int64 = 1_790_000_000_000
    /// Steps after which the images differed: a fault that tests look for.
    private(set) var differences = 0
    private let firstImage: GroupsImage
    private let limits: GroupLimits
    private var settings: GroupSettings
    private var random: SeededRandom

    init(
        _ image: GroupsImage = GroupsImage(), settings: GroupSettings = GroupSettings(), limits: GroupLimits = GroupLimits(),
        seed: UInt64 = 1, memoryMax: Int = .max
    ) {
        self.settings = settings
        self.limits = limits
        let metadata = TestMetadata()
        self.metadata = metadata
        firstImage = image
        committed = image
        random = SeededRandom(seed: seed)
        groups = ConsumerGroups(
            settings: settings, limits: limits, random: random.fork(), memory: ShardMemory(bytesMax: memoryMax),
            catalog: { metadata.catalog })
        groups.lead(image, at: now, in: TestCluster())
    }

    var wallTime: WallTime { WallTime(milliseconds: wallOrigin + now.nanoseconds / 1_000_000) }

    func perform(_ operation: (ConsumerGroups, inout GroupDecision) -> Void) throws {
        var decision = GroupDecision(now: now, wallTime: wallTime, featureLevel: FeatureLevel.known.lowerBound)
        operation(groups, &decision)
        confirmsLeadership = decision.confirmsLeadership
        immediateEffects += decision.immediateEffects
        for record in decision.records {
            log.append(record)
            committed.replay(try GroupRecord(encoded: record.encoded))
        }
        // Bytes are compared only where something changed: the images are equal else.
        if committed != groups.image || (!decision.records.isEmpty && committed.encoded != groups.image.encoded) { differences += 1 }
        if checksMemory, !decision.records.isEmpty { expectCountedOffsets() }
        for answer in decision.answers { answer() }
    }

    /// What was counted step by step must be what a new leader counts.
    private func expectCountedOffsets() {
        let fresh = GroupMemory(shard: ShardMemory())
        fresh.count(groups.image)
        for name in Set(log.map(\.group)) {
            let (counted, expected) = (groups.state.memory.shard[name] ?? GroupFootprint(), fresh.shard[name] ?? GroupFootprint())
            #expect(counted.offsets == expected.offsets && counted.history == expected.history, "group \(name)")
            // A plain commit removes pending offsets, which stay counted until their transaction ends.
            #expect(counted.pendingOffsets >= expected.pendingOffsets && (counted.pendingOffsets == 0) == (expected.pendingOffsets == 0))
        }
    }

    func advance(_ duration: Duration) throws {
        let end = now + duration
        while let next = groups.nextDeadline, next <= end {
            now = max(now, next)
            try perform { $0.timePassed(topics: cluster, &$1) }
        }
        now = end
    }

    /// Time goes by before the host comes to look at deadlines.
    func skip(_ duration: Duration) { now = now + duration }

    /// The coordinator dies, and another begins with what is committed.
    func changeLeader() throws {
        groups.resign(.outcomeUnknown)
        groups = ConsumerGroups(
            settings: settings, limits: limits, random: random.fork(), catalog: { [metadata] in metadata.catalog })
        groups.lead(try GroupsImage(encoded: committed.encoded), at: now, in: TestCluster())
    }

    /// Starts again from the log that a release without topic ids in its offsets would have written.
    func forgetTopicIDs() throws {
        committed = firstImage
        for record in log {
            if case .offsetOrigin = record.change { continue }
            committed.replay(record)
        }
        try changeLeader()
    }

    func change(_ change: (inout GroupSettings) -> Void) {
        change(&settings)
        groups.settings = settings
    }

    // MARK: - Requests

    static let client = GroupClient(connection: ConnectionID(core: 0, serial: 1), clientID: "client", host: "/127.0.0.1")

    /// - Returns: the error of each partition asked for, in order.
    @discardableResult
    func commit(
        _ group: String, _ offsets: [(topic: String, partition: Int32, offset: Int64)], version: Int16 = 9, generation: Int32 = -1,
        member: String = "", retention: Int64 = -1, change: (inout OffsetCommitRequest) -> Void = { _ in }
    ) throws -> [ErrorCode] {
        var request = OffsetCommitRequest()
        request.groupId = group
        request.generationIdOrMemberEpoch = generation
        request.memberId = member
        request.retentionTimeMs = retention
        for (topic, partition, offset) in offsets {
            if request.topics.last?.name != topic { request.topics.append(.with { $0.name = topic }) }
            let committed = OffsetCommitRequest.OffsetCommitRequestPartition.with {
                $0.partitionIndex = partition
                $0.committedOffset = offset
            }
            request.topics[request.topics.count - 1].partitions.append(committed)
        }
        change(&request)
        metadata.ensure(offsets.map(\.topic))
        var response: OffsetCommitResponse?
        try perform { $0.offsets.commit(request, version: version, from: client, reply: { response = try? $0.get() }, &$1) }
        return try #require(response).topics.flatMap { $0.partitions.map(\.errorCode) }
    }

    /// - Parameter topics: nil for all that are committed.
    func fetch(_ group: String, _ topics: [(String, [Int32])]? = nil) throws -> OffsetFetchResponse.OffsetFetchResponseGroup {
        let request = OffsetFetchRequest.OffsetFetchRequestGroup.with {
            $0.groupId = group
            $0.topics = topics?.map { topic, partitions in
                .with {
                    $0.name = topic
                    $0.partitionIndexes = partitions
                }
            }
        }
        var response: OffsetFetchResponse.OffsetFetchResponseGroup?
        try perform { $0.offsets.fetch(request, version: 8, requireStable: true, reply: { response = try? $0.get() }, &$1) }
        return try #require(response)
    }

    /// All that is committed, as `topic-partition: offset`.
    func offsets(_ group: String) throws -> [String] {
        try fetch(group).topics.flatMap { topic in topic.partitions.map { "\(topic.name)-\($0.partitionIndex): \($0.committedOffset)" } }
    }

    /// - Returns: the error of the whole, then of each partition.
    func deleteOffsets(_ group: String, _ topics: [(String, [Int32])]) throws -> [ErrorCode] {
        let request = OffsetDeleteRequest.with {
            $0.groupId = group
            $0.topics = topics.map { topic, partitions in
                .with {
                    $0.name = topic
                    $0.partitions = partitions.map { index in .with { $0.partitionIndex = index } }
                }
            }
        }
        var answer: OffsetDeleteResponse?
        try perform { $0.offsets.deleteOffsets(request, reply: { answer = try? $0.get() }, &$1) }
        let response = try #require(answer)
        return [response.errorCode] + response.topics.flatMap { $0.partitions.map(\.errorCode) }
    }

    func deleteGroup(_ group: String) throws -> ErrorCode {
        var response: ErrorCode?
        try perform { $0.delete(group, reply: { response = try? $0.get() }, &$1) }
        return try #require(response)
    }

    func topicsDeleted(_ topics: Set<String>) throws {
        try perform { groups, decision in
            let now = decision.wallTime
            groups.offsets.cleaner.topicsDeleted(Dictionary(topics.map { ($0, now) }, uniquingKeysWith: { $1 }), &decision)
        }
    }

    /// - Returns: the answer, if it came at once.
    @discardableResult
    func join(_ group: String, version: Int16, type: String = "consumer", member: String = "") throws -> JoinGroupResponse? {
        let request = JoinGroupRequest.with {
            $0.groupId = group
            $0.memberId = member
            $0.sessionTimeoutMs = 45_000
            $0.rebalanceTimeoutMs = 300_000
            $0.protocolType = type
            $0.protocols = [
                .with {
                    $0.name = "range"
                    $0.metadata = ByteBuffer(bytes: GroupsImage.subscription(["t"]))
                }
            ]
        }
        var response: JoinGroupResponse?
        try perform { $0.classic.join(request, version: version, from: Self.client, reply: { response = try? $0.get() }, &$1) }
        return response
    }
}

extension GroupsImage {
    /// A group of one member `a` that has come through a generation.
    ///
    /// - Parameter phase: how far: `.preparing` has lost a member `b`.
    static func withMember(
        of group: String = "g", phase: GroupPhase = .stable, type: String = "consumer", metadata: Bytes = subscription(["t"]),
        generation: Int32 = 3, sessionTimeoutMilliseconds: Int32 = .max
    ) -> GroupsImage {
        let began = WallTime(milliseconds: 1_700_000_000_000)
        let members = ["a", "b"].map {
            MemberImage(
                id: $0, instanceID: nil, clientID: "client", clientHost: "/127.0.0.1",
                sessionTimeoutMilliseconds: sessionTimeoutMilliseconds, rebalanceTimeoutMilliseconds: .max,
                protocols: [MemberProtocol(name: "other", metadata: [0xAB]), MemberProtocol(name: "range", metadata: metadata)])
        }
        var image = GroupsImage()
        image.replay(
            GroupRecord(
                group: group,
                .generation(
                    GroupRecord.Generation(
                        number: generation, protocolType: type, protocolName: "range", leader: "a",
                        members: phase == .preparing ? members : [members[0]],
                        fact: RebalanceFact(
                            generation: generation, begunAt: began, causes: [], joinMilliseconds: 0, lastToJoin: nil, members: 1)))))
        switch phase {
        case .empty: image.replay(GroupRecord(group: group, .membersRemoved(["a"], at: WallTime(milliseconds: 1_790_000_005_000))))
        case .preparing: image.replay(GroupRecord(group: group, .membersRemoved(["b"], at: began)))
        case .completing: break
        case .stable:
            image.replay(GroupRecord(group: group, .assignment(generation: generation, byMember: ["a": [1]], syncMilliseconds: 0)))
        }
        return image
    }

    /// A consumer's subscription, v0.
    static func subscription(_ topics: [String]) -> Bytes {
        var buffer = ByteBuffer()
        buffer.writeInteger(Int16(0))
        buffer.writeInteger(Int32(topics.count))
        for topic in topics {
            buffer.writeInteger(Int16(topic.utf8.count))
            buffer.writeString(topic)
        }
        buffer.writeInteger(Int32(-1))
        return Bytes(buffer.readableBytesView)
    }
}
