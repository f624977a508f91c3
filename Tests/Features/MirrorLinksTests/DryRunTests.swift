import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

/// A producer has just written to the source.
@Suite struct DryRunTests {
    private let pair: LinkedPair

    init() throws {
        pair = try LinkedPair()
        try pair.link()
        try pair.run(for: .seconds(2))
        try pair.produce(1, on: pair.source)
        try pair.run(for: .milliseconds(200))
    }

    @Test func aPromotionWaitsUntilTheProducerCountsAsStopped() throws {
        let refusal = try pair.perform(.promotion { $0.isDryRun = true })
        #expect(refusal.code == .policyViolation && refusal.findings.first?.code == "producer-on-source")
        let reply = try pair.succeed(.promotion())
        #expect(reply.findings.first?.code == "producer-was-on-source")
    }

    @Test func aProducerThatContinuesBlocksThePromotionUnlessItIsIgnored() throws {
        let request = DescribeClusterRequest.with { $0.mirrorRequest = MirrorOperation.promotion().encodedValue() }
        let client = pair.mirror.connect()
        try pair.mirror.send(request, version: 0, on: client)
        for _ in 0..<5 {
            try pair.run(for: .seconds(1))
            try pair.produce(1, on: pair.source)
        }
        let responses = try pair.mirror.answers(client, version: 0, as: DescribeClusterResponse.self)
        let response = try #require(responses.first)
        let refusal = try MirrorReply.decodeValue(response.mirrorResponse)
        #expect(refusal.code == .policyViolation && pair.mirror.orders?.serial == 1)
        let reply = try pair.succeed(.promotion { $0.ignoresClients = true })
        #expect(reply.findings.first?.code == "producer-on-source")
    }

    @Test func aReversalStrandsNoProducer() throws {
        let codes: [String] = try pair.succeed(.reversal(to: "mirror")).findings.map(\.code)
        #expect(!codes.contains("producer-on-source"))
    }

    @Test func aGroupThatAlsoReadsAnUnmirroredTopicIsNamed() throws {
        func warnings() throws -> [String] {
            let findings = try pair.perform(.promotion { $0.isDryRun = true }).findings
            return findings.filter { $0.code == "group-partly-mirrored" }.map(\.text)
        }
        try pair.commit(0, on: pair.source, topic: "t")
        #expect(try warnings().isEmpty)
        try pair.commit(1, on: pair.source)
        #expect(try warnings() == ["group g also uses topics that are not mirrored: t"])
        let codes: [String] = try pair.status.findings.map(\.code)
        #expect(codes.contains("group-partly-mirrored"))
    }
}
