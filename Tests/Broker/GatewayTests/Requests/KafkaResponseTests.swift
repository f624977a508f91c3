import KafkaMessages
import KafkaProtocol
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
}
