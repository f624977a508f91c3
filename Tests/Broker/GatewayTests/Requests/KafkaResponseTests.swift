import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import Testing

/// Details of responses that Kafka's integration tests compare.
struct KafkaResponseTests {
    @Test func aFailedPreferredElectionHasKafkasMessage() throws {
        let fixture = GatewayFixture(partitions: 1)
        let request = ElectLeadersRequest.with {
            $0.timeoutMs = 0
            $0.topicPartitions = [.with { ($0.topic, $0.partitions) = (GatewayFixture.topic, [0]) }]
        }
        let response = try #require(try fixture.ask(request, version: 2, on: fixture.connect(), as: ElectLeadersResponse.self))
        #expect(response.replicaElectionResults.first?.partitionResult.first?.errorMessage == "The preferred leader was not available.")
    }

    @Test func aZstdTopicIsServedToAnOldFetch() throws {
        let fixture = GatewayFixture(partitions: 1, configs: ["compression.type": "zstd"])
        try fixture.put(GatewayFixture.batch(at: 0), in: 0)
        let response = try fixture.ask(GatewayFixture.fetch([0: 0]), version: 9, on: fixture.connect(), as: FetchResponse.self)
        #expect(response?.recordBytes == [0: 170])
    }

    @Test func theEmptyGroupIDIsDeletedLikeAnyOther() throws {
        let fixture = try NodeFixture()
        let request = DeleteGroupsRequest.with { $0.groupsNames = [""] }
        let response = try fixture.ask(request, version: 2, on: fixture.connect(), as: DeleteGroupsResponse.self)
        #expect(response.results.map(\.errorCode) == [.groupIdNotFound])
    }

    @Test func aDisabledProtocolIsRejectedWithoutAMessage() throws {
        let fixture = try NodeFixture()
        fixture.reconfigure = { $0.settings["group.coordinator.rebalance.protocols"] = "classic" }
        try fixture.restart()
        let client = fixture.connect()
        let consumer = try fixture.ask(ConsumerGroupHeartbeatRequest(), version: 1, on: client, as: ConsumerGroupHeartbeatResponse.self)
        #expect(consumer.errorCode == .unsupportedVersion && consumer.errorMessage == nil)
        let streams = try fixture.ask(StreamsGroupHeartbeatRequest(), version: 0, on: client, as: StreamsGroupHeartbeatResponse.self)
        #expect(streams.errorCode == .unsupportedVersion && streams.errorMessage == nil)
    }
}
