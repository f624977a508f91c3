import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Node
import NodeFixtures
import PeerCalls
import Testing

@testable import MirrorLinks

/// Runs the commands that findings advise. The topic `orders` must never be affected, and neither must a topic whose name the victim's
/// would match as a regular expression.
@Suite struct TopicRemedyTests {
    private let pair: LinkedPair
    private let victim = "orders.1"
    private let lookalike = "orders-1"

    init() throws {
        pair = try LinkedPair {
            $0.authorization = Authorizer.Settings()
            $0.authorization?.sharesUnruled = true
        }
        pair.acceptOpenAccess()
        for topic in [victim, lookalike] { try pair.create(topic, on: pair.source) }
        try pair.link { $0.excludedTopics = ["orders-secret"] }
    }

    private func phase(of topic: String) -> MirrorPhase? {
        pair.mirror.image.topics[topic].flatMap { pair.mirror.image.mirrors[$0.id]?.phase }
    }

    private func delete(_ topic: String, on node: NodeFixture) throws {
        let request = DeleteTopicsRequest.with { ($0.topicNames, $0.timeoutMs) = ([topic], 1000) }
        try #require(pair.ask(request, version: 4, on: node).responses[0].errorCode == .none)
    }

    private func remedy(of code: String, on node: NodeFixture? = nil) throws -> String {
        var remedy: String?
        try pair.run {
            try pair.run(for: .milliseconds(500))
            let links = try pair.succeed(.status(link: "old", withPartitions: false), on: node).links
            remedy = links.first?.findings.first { $0.code == code }?.remedy
            return remedy != nil
        }
        return try #require(remedy)
    }

    /// Runs the remedy's command of that name, with `--execute`.
    @discardableResult
    private func execute(_ name: String, of remedy: String, on node: NodeFixture? = nil) throws -> [String] {
        let lines = remedy.split(separator: "`").map { line in line.split(separator: " ").map { String($0.filter { $0 != "'" }) } }
        let words = try #require(lines.first { $0.count > 3 && $0[0] == "martlet" && $0[2] == name }, "\(remedy)")
        func list(_ option: String) -> [String]? {
            words.firstIndex(of: option).map { words[$0 + 1].split(separator: ",").map(String.init) }
        }
        let (link, topics) = (words[3], list("--topics") ?? [])
        var changes = LinkUpdate()
        (changes.topics, changes.excludedTopics) = (list("--topics"), list("--exclude-topics"))
        switch name {
        case "promote": return try pair.succeed(.promotion(topics) { $0.isForced = words.contains("--force") }, on: node).topics
        case "recopy": return try pair.succeed(.recopy(link: link, topics: topics, isDryRun: false)).topics
        case "fence": return try pair.succeed(.fenceSource(link: link, topics: topics, isDryRun: false)).topics
        case "reverse": return try pair.succeed(reversal(of: topics)).topics
        case "update": return try pair.succeed(.update(link: link, changes: changes)).topics
        default:
            try delete(words[3], on: pair.mirror)
            return [words[3]]
        }
    }

    private func reversal(of topics: [String]) -> MirrorOperation {
        let address = SourceAddress(host: "mirror", port: 9092)
        return .reverse(link: "old", topics: topics, bootstrap: [address], security: SourceSecurity(), isDryRun: false)
    }

    private func expectSolved(_ code: String) throws {
        try pair.run(for: .seconds(2))
        #expect(try !pair.status.findings.contains { $0.code == code })
        #expect(phase(of: "orders") == .copying && phase(of: lookalike) == .copying)
    }

    @Test(arguments: [
        ("topic-missing", "delete"), ("topic-missing", "promote"), ("topic-recreated", "delete"), ("topic-recreated", "promote"),
        ("partition-stopped", "delete"), ("partition-stopped", "promote"),
    ])
    func aTopicThatTheSourceHasDeletedIsDeletedOrKeptAlone(code: String, command: String) throws {
        try delete(victim, on: pair.source)
        if code != "topic-missing" { try pair.create(victim, on: pair.source) }
        #expect(try execute(command, of: remedy(of: code)) == [victim])
        try expectSolved(code)
    }

    @Test func aProtectedMirrorIsNeitherRecopiedNorDeletedWithItsLink() throws {
        var request = IncrementalAlterConfigsRequest()
        request.resources = [.with { $0.resourceName = victim }]
        request.resources[0].resourceType = 2
        request.resources[0].configs = [.with { $0.name = "deletion.protection.enable" }]
        request.resources[0].configs[0].value = "true"
        try #require(pair.ask(request, version: 1, on: pair.mirror).responses[0].errorCode.isNone)
        try delete(victim, on: pair.source)
        try pair.create(victim, on: pair.source)
        _ = try remedy(of: "partition-stopped")
        let operations: [MirrorOperation] = [
            .recopy(link: "old", topics: [], isDryRun: false), .delete(link: "old", deletesTopics: true, isDryRun: false),
        ]
        for operation in operations {
            let codes = try pair.perform(operation).findings.map(\.code)
            #expect(codes.contains("topic-protected") && phase(of: victim) == .copying)
        }
    }

    @Test func onlyTheNamedTopicIsMirroredAgain() throws {
        try pair.create("orders-2", on: pair.source)
        try pair.run { phase(of: "orders-2") == .copying }
        for topic in ["orders-2", victim] { try delete(topic, on: pair.mirror) }
        #expect(try execute("recopy", of: remedy(of: "topic-deleted")) == ["orders-2"])
        try pair.run { phase(of: "orders-2") == .copying }
        #expect(phase(of: victim) == nil)
    }

    @Test(arguments: ["update", "delete"]) func aLocalTopicIsExcludedOrReplaced(command: String) throws {
        for node in [pair.mirror, pair.source] { try pair.create("orders-2", on: node) }
        try pair.create("orders-secret", on: pair.source)
        try execute(command, of: remedy(of: "topic-exists"))
        try expectSolved("topic-exists")
        #expect(phase(of: "orders-2") == (command == "delete" ? .copying : nil) && phase(of: "orders-secret") == nil)
    }

    @Test func aLateTopicIsAddedToTheLinksExpressions() throws {
        try pair.succeed(.promotion())
        try pair.create("orders-2", on: pair.source)
        try execute("update", of: remedy(of: "topic-late"))
        try pair.run { phase(of: "orders-2") == .copying }
        #expect(try pair.status.topicPatterns == ["orders.*", "orders-2"])
    }

    @Test func onlyTheTopicOfAForgottenProducerIsFenced() throws {
        try pair.succeed(.promotion())
        try pair.produce(1, on: pair.source)
        #expect(try execute("fence", of: remedy(of: "forgotten-producer")) == ["orders"])
        #expect(try pair.produce(1, on: pair.source) == -1)
    }

    @Test func aRejectedChangeAdvisesPromotingItsTopic() throws {
        var growth = CreatePartitionsRequest.with { $0.timeoutMs = 1000 }
        growth.topics = [.with { ($0.name, $0.count, $0.assignments) = (victim, 2, nil) }]
        let message = try #require(pair.ask(growth, version: 2, on: pair.mirror).results[0].errorMessage)
        #expect(try execute("promote", of: message) == [victim])
        #expect(try pair.ask(growth, version: 2, on: pair.mirror).results[0].errorCode == .none)
    }

    @Test func aLinkThatIsBusyAdvisesForcingOnlyTheBusyTopic() throws {
        pair.observe = { [unowned pair] in if pair.mirror.orders?.phase == .draining { pair.unreachable = ["source"] } }
        let promotion = DescribeClusterRequest.with { $0.mirrorRequest = MirrorOperation.promotion(["orders"]).encodedValue() }
        try pair.mirror.send(promotion, version: 0, on: pair.mirror.connect())
        try pair.run { pair.mirror.orders?.phase == .draining }
        let findings = try pair.perform(.delete(link: "old", deletesTopics: true, isDryRun: true)).findings
        let busy = try #require(findings.first { $0.code == "topics-busy" })
        #expect(try execute("promote", of: busy.remedy) == ["orders"])
        #expect(phase(of: victim) == .copying)
    }

    @Test func aRevertAdvisesReversingOnlyTheDivergedTopic() throws {
        try pair.succeed(.promotion(["orders"]) { $0.isForced = true })
        let diverged = try #require(pair.perform(.revert(link: "old", cancels: false, isDryRun: true)).findings.first)
        try execute("reverse", of: diverged.remedy)
        #expect(pair.source.orders?.phase == .copying && phase(of: victim) == .copying)
    }

    @Test func aStuckReversalIsEndedByItsRemedy() throws {
        let request = DescribeClusterRequest.with { $0.mirrorRequest = reversal(of: ["orders"]).encodedValue() }
        try pair.mirror.send(request, version: 0, on: pair.mirror.connect())
        try pair.run { pair.source.orders?.phase == .yielding }
        pair.unreachable = ["mirror"]
        try execute("promote", of: remedy(of: "reversal-stuck", on: pair.source), on: pair.source)
        try pair.run { try pair.produce(1, on: pair.source) == 0 }
    }

    @Test func aLostSourceAdvisesForcingAllTopics() throws {
        pair.unreachable = ["source"]
        #expect(try execute("promote", of: remedy(of: "source-unavailable")).count == 3)
    }
}
