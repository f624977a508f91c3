import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import Testing

/// The settings of node 2 bind node 1, which gets the requests.
struct ClusterWideSettingsTests {
    @Test func aNodeObeysTheSettingsOfAnotherUntilThatOneRestartsWithout() throws {
        var isSet = true
        let cluster = try ClusterFixture(nodes: 3) { configuration in
            let differs = isSet && configuration.id == NodeID(2)
            let settings = ClusterWideSettings.registration(
                servesRegistry: false, hasArchive: differs, staticConfigs: ["delete.topic.enable": "\(!differs)"])
            configuration.security = NodeSecurity(listeners: [.init("PLAINTEXT", [])], exemptions: nil, settings: settings)
        }
        let gateway = try #require(cluster.members[1]).node.gateway
        func reportsMissingArchive() -> Bool {
            gateway.health.localProblems(gateway.metadata.current, diskRoomBytes: nil).contains { $0.kind == .notArchived }
        }
        func deleteTopic() throws -> [ErrorCode] {
            let request = DeleteTopicsRequest.with { ($0.topicNames, $0.timeoutMs) = (["t"], 10_000) }
            let response: DeleteTopicsResponse = try cluster.send(request, version: 5)
            return response.responses.map(\.errorCode)
        }
        try cluster.run(until: "node 1 reports that it lacks the archive", reportsMissingArchive)
        let refused = try deleteTopic()
        #expect(refused == [.topicDeletionDisabled])

        isSet = false
        try cluster.stop(2)
        try cluster.start(2)
        try cluster.run(until: "the problem ends") { !reportsMissingArchive() }
        let allowed = try deleteTopic()
        #expect(allowed == [.unknownTopicOrPartition])
    }
}
