import AllFeatures
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Storage
import Testing

@Suite struct NodeFeatureTests {
    private struct ProbeFeature: NodeFeature {
        init(_ localNode: LocalNode) {}

        func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [nil, Probe()] }
    }

    private final class Probe: FeatureObserver {
        /// In the order in which each first occurred.
        private(set) var events: [String] = []

        private func note(_ event: String) { if !events.contains(event) { events.append(event) } }

        func coreOpened(_ image: MetadataImage) { note("opened") }
        func becameController(_ image: MetadataImage) { note("controller") }
        func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { note("metadata") }

        func turn(at now: Instant) -> Instant? {
            note("turn")
            return nil
        }
    }

    @Test func aNodeWithoutFeaturesServesRecordsAndDoesNotAdvertiseTheirAPIs() throws {
        let fixture = try NodeFixture()
        func advertisesShareFetch() throws -> Bool {
            let response = try fixture.ask(ApiVersionsRequest(), version: 0, on: fixture.connect(), as: ApiVersionsResponse.self)
            return response.apiKeys.contains { $0.apiKey == ApiKey.shareFetch.rawValue }
        }
        #expect(try advertisesShareFetch())
        fixture.featuresAfterRestart = []
        try fixture.restart()
        #expect(try !advertisesShareFetch())

        let batch = try GatewayFixture.batch(at: 0)
        _ = try fixture.ask(NodeFixture.produce(batch), version: 9, on: fixture.connect(), as: ProduceResponse.self)
        let fetched = try fixture.ask(NodeFixture.fetch(from: 0), version: 12, on: fixture.connect(), as: FetchResponse.self)
        #expect(fetched.recordBytes == [0: batch.readableBytes])
    }

    private func enableValidation(on fixture: NodeFixture) throws {
        var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
        resource.resourceType = 2
        resource.resourceName = NodeFixture.topic
        resource.configs = [
            .with {
                $0.name = "confluent.value.schema.validation"
                $0.value = "true"
            }
        ]
        let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
        let response = try fixture.ask(request, version: 1, on: fixture.connect(), as: IncrementalAlterConfigsResponse.self)
        try #require(response.responses.map(\.errorCode) == [ErrorCode.none])
    }

    @Test func aNodeWithoutTheRegistryAcceptsNoRecordsThatNeedValidation() throws {
        let fixture = try NodeFixture()
        try enableValidation(on: fixture)
        fixture.featuresAfterRestart = []
        try fixture.restart()

        let request = NodeFixture.produce(try GatewayFixture.batch(at: 0))
        let response = try fixture.ask(request, version: 9, on: fixture.connect(), as: ProduceResponse.self)
        #expect(response.responses.flatMap(\.partitionResponses).map(\.errorCode) == [.notEnoughReplicas])
    }

    /// Another core may publish metadata between a handler's lookup of a topic and that of its policy.
    @Test func anOutdatedTopicRecordDoesNotHideANewRule() throws {
        let fixture = try NodeFixture()
        let cluster = fixture.cores[0].gateway.cluster
        let outdated = try #require(cluster.metadata.topics[NodeFixture.topic])
        #expect(cluster.policy(of: outdated).validator == nil)
        try enableValidation(on: fixture)

        _ = cluster.policy(of: outdated)
        let current = try #require(cluster.metadata.topics[NodeFixture.topic])
        #expect(cluster.policy(of: current).validator != nil)
    }

    @Test func aListedFeatureGetsTheEventsOfEachCore() throws {
        let fixture = try NodeFixture()
        fixture.featuresAfterRestart = allFeatures + [ProbeFeature.self]
        try fixture.restart()
        let deletion = DeleteTopicsRequest.with {
            $0.timeoutMs = 1000
            $0.topicNames = [NodeFixture.topic]
        }
        _ = try fixture.ask(deletion, version: 5, on: fixture.connect(), as: DeleteTopicsResponse.self)

        let events = fixture.cores.map { $0.service(Probe.self).events }
        #expect(events.map(\.first) == ["opened", "opened"])
        #expect(Set(events[0]) == ["opened", "turn", "metadata", "controller"])
        #expect(Set(events[1]) == ["opened", "turn", "metadata"])
    }
}
