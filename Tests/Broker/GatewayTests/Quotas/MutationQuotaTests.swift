import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Testing

/// `controller_mutation_rate` of one partition per second, with a burst of ten, on a node with a controller.
@Suite struct MutationQuotaTests {
    private let cluster: ClusterFixture

    init() throws {
        cluster = try ClusterFixture(nodes: 1)
        let entry = AlterClientQuotasRequest.EntryData.with {
            $0.entity = [.with { ($0.entityType, $0.entityName) = ("client-id", "tester") }]
            $0.ops = [.with { ($0.key, $0.value) = ("controller_mutation_rate", 1) }]
        }
        let response: AlterClientQuotasResponse = try cluster.send(AlterClientQuotasRequest.with { $0.entries = [entry] }, version: 1)
        try #require(response.entries.map(\.errorCode) == [ErrorCode.none])
    }

    private func create(
        _ name: String, _ partitions: Int32, replicas: Int16 = 1, version: Int16 = 7, validateOnly: Bool = false
    ) throws -> (code: ErrorCode?, throttle: Int32) {
        let request = CreateTopicsRequest.with {
            $0.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, partitions, replicas) }]
            $0.validateOnly = validateOnly
        }
        let response: CreateTopicsResponse = try cluster.send(request, version: version)
        return (response.topics.first?.errorCode, response.throttleTimeMs)
    }

    private func grow(_ name: String, to count: Int32) throws -> ErrorCode? {
        let request = CreatePartitionsRequest.with { $0.topics = [.with { ($0.name, $0.count, $0.assignments) = (name, count, nil) }] }
        let response: CreatePartitionsResponse = try cluster.send(request, version: 3)
        return response.results.first?.errorCode
    }

    private func delete(_ names: [String]) throws -> [ErrorCode] {
        let response: DeleteTopicsResponse = try cluster.send(DeleteTopicsRequest.with { $0.topicNames = names }, version: 5)
        return response.responses.map(\.errorCode)
    }

    @Test(arguments: [5, 7] as [Int16]) func rejectedChangesCostNothing(version: Int16) throws {
        #expect(try create("a", 6, version: version) == (ErrorCode.none, 0))
        #expect(try create("a", 5000, version: version) == (.topicAlreadyExists, 0))
        #expect(try create("b", 200_000, version: version) == (.policyViolation, 0))
        #expect(try create("b", 5000, replicas: 3, version: version) == (.invalidReplicationFactor, 0))
        #expect(try create("no/name", 5000, version: version) == (.invalidTopic, 0))
        #expect(try create("b", 50, version: version, validateOnly: true) == (ErrorCode.none, 0))
        #expect(try grow("a", to: 200_000) == .policyViolation)
        #expect(try delete(["a", "a"]) == [.invalidRequest])
        #expect(try create("b", 3, version: version) == (ErrorCode.none, 0))
    }

    @Test func aReservationIsRefundedIfTheControllerRejectsTheTopic() throws {
        // Each is valid by itself, but the second collides with the first.
        let request = CreateTopicsRequest.with {
            $0.topics = [("a.b", 1), ("a_b", 5000)].map { (name: String, partitions: Int32) in
                .with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, partitions, 1) }
            }
        }
        let response: CreateTopicsResponse = try cluster.send(request, version: 7)
        #expect(response.topics.map(\.errorCode) == [.none, .invalidTopic])
        #expect(try create("c", 1) == (ErrorCode.none, 0))
    }

    @Test func validChangesBeyondTheQuotaAreRejectedOrThrottled() throws {
        #expect(try create("a", 15) == (ErrorCode.none, 0))
        let rejected = try create("b", 1)
        #expect(rejected.code == .throttlingQuotaExceeded && (4000...5000).contains(rejected.throttle))
        #expect(try grow("a", to: 16) == .throttlingQuotaExceeded)
        #expect(try delete(["a"]) == [.throttlingQuotaExceeded])
        #expect(try create("a", 1).code == .topicAlreadyExists, "as in Kafka, validation comes first")
        let old = try create("b", 1, version: 5)
        #expect(old.code == ErrorCode.none && (5000...6000).contains(old.throttle))
        try cluster.advance(by: .seconds(6))
        #expect(try delete(["a"]) == [ErrorCode.none])
    }

    private func creation(_ topics: [(String, Int32)]) -> CreateTopicsRequest {
        var request = CreateTopicsRequest()
        for (name, partitions) in topics {
            request.topics.append(.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, partitions, 1) })
        }
        return request
    }

    /// Sends the requests on one connection without waiting for responses.
    private func pipeline(_ requests: [some RequestMessage], version: Int16) throws -> ScriptedOutput {
        let (member, output) = (try #require(cluster.members[1]), ScriptedOutput(highWatermark: 1 << 20))
        let now = member.environment.clock.now
        let connection = member.cores[0].gateway.connections.open(
            remote: "198.51.100.7:4242", listener: ListenerName("PLAINTEXT"), output: output, at: now)
        output.connection = connection
        var writer = WireWriter()
        for request in requests {
            let bytes = try request.frame(correlationId: 7, clientId: "tester", version: version, with: &writer).joined()
            connection.received(try #require(bytes), at: now)
        }
        return output
    }

    private func existing(_ names: [String]) -> [String] {
        names.filter { cluster.members[1]?.cores[0].gateway.metadata.topics[$0] != nil }
    }

    @Test func anOldClientCannotPipelinePastTheQuota() throws {
        let output = try pipeline([creation([("a", 12)]), creation([("b", 3)]), creation([("c", 1)])], version: 5)
        try cluster.advance(by: .seconds(1))
        #expect(existing(["a", "b", "c"]) == ["a"])
        try cluster.advance(by: .seconds(2))
        #expect(existing(["a", "b", "c"]) == ["a", "b"])
        #expect(output.takeFrame() != nil)
    }

    @Test func automaticCreationCannotBePipelinedPastTheQuota() throws {
        let names = (0..<14).map { "t\($0)" }
        let requests = names.map { name in
            MetadataRequest.with {
                $0.topics = [MetadataRequest.MetadataRequestTopic.with { $0.name = name }]
                $0.allowAutoTopicCreation = true
            }
        }
        let output = try pipeline(requests, version: 9)
        try cluster.advance(by: .milliseconds(500))
        #expect(existing(names).count == 11)
        withExtendedLifetime(output) {}
    }

    @Test(arguments: [5, 7] as [Int16]) func aRefundEndsTheThrottling(version: Int16) throws {
        // The second topic collides with the first, but its reservation puts the third beyond the quota.
        let output = try pipeline([creation([("a.b", 1), ("a_b", 5000), ("c", 1)]), creation([("d", 1)])], version: version)
        try cluster.advance(by: .seconds(2))
        #expect(existing(["a_b", "d"]) == ["d"])
        var frame = try #require(output.takeFrame())
        frame.moveReaderIndex(forwardBy: 5)
        #expect(try CreateTopicsResponse.decode(frame.slice(), version: version).throttleTimeMs == 0)
    }
}
