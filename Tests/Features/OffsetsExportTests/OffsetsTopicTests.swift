import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Testing

/// The topic on one node, as clients see it.
struct OffsetsTopicTests {
    private let fixture: NodeFixture

    private static let topicType: Int8 = 2
    private static let brokerType: Int8 = 4

    init() throws { fixture = try Self.makeFixture() }

    private static func makeFixture() throws -> NodeFixture {
        var limits = Limits()
        limits.groups.shards = 2
        return try NodeFixture(limits: limits)
    }

    private var topic: TopicRecord? { fixture.node.gateway.metadata.current.topics[OffsetsTopic.name] }

    private var isTracking: Bool { fixture.cores.flatMap(\.gateway.coordinators.all).contains { $0.logic.changedGroups != nil } }

    private func pass(seconds: Int, on other: NodeFixture? = nil) { for _ in 0..<seconds { (other ?? fixture).advance(by: .seconds(1)) } }

    private func set(_ name: String, _ value: String?, ofTopic topic: String? = nil, on other: NodeFixture? = nil) throws -> ErrorCode? {
        let fixture = other ?? self.fixture
        var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
        resource.resourceType = topic == nil ? Self.brokerType : Self.topicType
        resource.resourceName = topic ?? ""
        resource.configs = [
            .with {
                $0.name = name
                $0.configOperation = value == nil ? 1 : 0
                $0.value = value
            }
        ]
        let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
        return try fixture.ask(request, version: 1, on: fixture.connect(), as: IncrementalAlterConfigsResponse.self).responses.first?
            .errorCode
    }

    private func enable(_ isEnabled: Bool = true, on other: NodeFixture? = nil) throws {
        try #require(try set(BrokerConfigs.offsetsTopicEnable.name, "\(isEnabled)", on: other) == ErrorCode.none)
        pass(seconds: 3, on: other)
    }

    private func commit(_ offset: Int64, retentionMs: Int64 = -1) throws {
        var request = OffsetCommitRequest()
        request.groupId = "g"
        request.retentionTimeMs = retentionMs
        request.topics = [
            .with {
                $0.name = NodeFixture.topic
                $0.partitions = [.with { $0.committedOffset = offset }]
            }
        ]
        let response = try fixture.ask(request, version: 2, on: fixture.connect(), as: OffsetCommitResponse.self)
        try #require(response.topics.first?.partitions.first?.errorCode == ErrorCode.none)
    }

    /// The offsets in the topic, with nil for a tombstone.
    private func offsets() throws -> [Int64?] {
        var request = NodeFixture.fetch(from: 0)
        request.topics[0].topic = OffsetsTopic.name
        let response = try fixture.ask(request, version: 12, on: fixture.connect(), as: FetchResponse.self)
        let partition = try #require(response.responses.first?.partitions.first)
        try #require(partition.errorCode == ErrorCode.none)
        var bytes = partition.records?.buffer ?? ByteBuffer()
        var offsets: [Int64?] = []
        while bytes.readableBytes > 0 {
            let batch = try RecordBatch(parsing: bytes)
            bytes.moveReaderIndex(forwardBy: batch.header.sizeInBytes)
            for record in try batch.records(limit: 1 << 20) where record.key?.peekInteger(as: Int16.self) == 1 {
                offsets.append(record.value.flatMap { $0.getInteger(at: $0.readerIndex + 2, as: Int64.self) })
            }
        }
        return offsets
    }

    private func delete(_ name: String) throws -> ErrorCode? {
        let request = DeleteTopicsRequest.with { $0.topicNames = [name] }
        return try fixture.ask(request, version: 5, on: fixture.connect(), as: DeleteTopicsResponse.self).responses.first?.errorCode
    }

    private func create(_ name: String) throws -> ErrorCode? {
        let wanted = CreateTopicsRequest.CreatableTopic.with {
            $0.name = name
            $0.numPartitions = 1
            $0.replicationFactor = 1
        }
        let request = CreateTopicsRequest.with { $0.topics = [wanted] }
        return try fixture.ask(request, version: 7, on: fixture.connect(), as: CreateTopicsResponse.self).topics.first?.errorCode
    }

    @Test func theTopicExistsAndCommitsAreTrackedOnlyWhileTheSettingIsOn() throws {
        try commit(5)
        pass(seconds: 2)
        #expect(topic == nil && !isTracking)
        try enable()
        #expect(try offsets() == [5])
        #expect(isTracking)
        try enable(false)
        pass(seconds: 31)
        #expect(topic == nil && !isTracking)
        try commit(6)
        try enable()
        #expect(try offsets() == [6])
    }

    @Test func theClusterWideValueOverridesThatOfANode() {
        var image = fixture.node.gateway.metadata.current
        let name = BrokerConfigs.offsetsTopicEnable.name
        image.replay(.setBrokerConfigs(node: fixture.node.configuration.id, [ConfigUpdate(name: name, value: "true")]))
        #expect(ClusterWideSettings(image).enablesOffsetsTopic)
        image.replay(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: name, value: "false")]))
        #expect(!ClusterWideSettings(image).enablesOffsetsTopic)
    }

    @Test func theCommitsOfARoundBecomeOneRecordAndARestartRepeatsNone() throws {
        try enable()
        for offset in Int64(1)...20 { try commit(offset) }
        pass(seconds: 2)
        #expect(try offsets() == [20])
        try commit(21)
        try fixture.restart()
        pass(seconds: 3)
        #expect(try offsets() == [20, 21])
    }

    @Test func expiredOffsetsAndThoseOfDeletedTopicsGetTombstones() throws {
        try enable()
        try commit(5, retentionMs: 60_000)
        pass(seconds: 2)
        fixture.advance(by: .seconds(601))
        pass(seconds: 3)
        #expect(try offsets() == [5, nil])
        try commit(6)
        pass(seconds: 2)
        #expect(try delete(NodeFixture.topic) == ErrorCode.none)
        pass(seconds: 3)
        #expect(try offsets() == [5, nil, 6, nil])
    }

    @Test func clientsCanTuneTheTopicButNotBreakIt() throws {
        #expect(try create(OffsetsTopic.name) == .invalidTopic)
        try enable()
        let before = try #require(topic)
        #expect(try delete(OffsetsTopic.name) == .invalidRequest)
        let increase = CreatePartitionsRequest.CreatePartitionsTopic.with {
            $0.name = OffsetsTopic.name
            $0.count = 2
            $0.assignments = nil
        }
        let request = CreatePartitionsRequest.with { $0.topics = [increase] }
        let response = try fixture.ask(request, version: 3, on: fixture.connect(), as: CreatePartitionsResponse.self)
        #expect(response.results.map(\.errorCode) == [.invalidPartitions])
        let changes: [(String, String?)] = [("cleanup.policy", "delete"), ("cleanup.policy", nil), ("delete.retention.ms", "0")]
        for (name, value) in changes { #expect(try set(name, value, ofTopic: OffsetsTopic.name) == .invalidConfig) }
        #expect(topic?.id == before.id && topic?.configs == before.configs && topic?.partitions.count == 1)
        #expect(try set("segment.ms", "60000", ofTopic: OffsetsTopic.name) == ErrorCode.none)
    }

    @Test func aUsersTopicWithACollidingNameNeitherBlocksTheTopicNorIsDeleted() throws {
        let similar = "__consumer.offsets"
        try #require(try create(similar) == ErrorCode.none)
        try enable()
        #expect(topic != nil)
        try enable(false)
        #expect(fixture.node.gateway.metadata.current.topicNamesInOrder == [similar, NodeFixture.topic])
    }
}
