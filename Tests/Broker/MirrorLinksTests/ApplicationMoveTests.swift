import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import PeerCalls
import Testing

extension LinkedPair {
    /// The codes of the findings that block a promotion.
    func blockers() throws -> [String] {
        try perform(.promotion { $0.isDryRun = true }).findings.filter { $0.severity == .blocker }.map(\.code)
    }
}

/// An application moves as a whole, or not at all.
@Suite struct ApplicationMoveTests {
    private let pair: LinkedPair
    private var source: NodeFixture { pair.source }
    private var mirror: NodeFixture { pair.mirror }

    init() throws {
        pair = try LinkedPair()
        try pair.produce(10, on: pair.source)
        try pair.link()
    }

    private func update(topics: [String]? = nil, excluding excluded: [String]? = nil) throws {
        var changes = LinkUpdate()
        (changes.topics, changes.excludedTopics) = (topics, excluded)
        try pair.succeed(.update(link: "old", changes: changes))
    }

    private func runOnSource() throws {
        try pair.commit(3, on: source, epoch: pair.join(on: source).memberEpoch)
        try pair.leave(on: source)
    }

    @Test func aStreamsApplicationWaitsForItsChangelog() throws {
        try pair.create("g-totals-changelog", on: source)
        try runOnSource()
        try update(excluding: [".*-changelog"])
        #expect(try pair.blockers() == ["group-partly-mirrored"])
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        #expect(try pair.status.groups.first?.detail == "it also uses topics that are not mirrored: g-totals-changelog")
        try update(topics: ["orders.*", "g-.*"], excluding: [])
        try pair.run { try pair.join(on: mirror).errorCode == .none }
        #expect(try pair.offset(on: mirror) == 3)
    }

    @Test func aGroupWaitsForATopicThatItReadsUnlessThatIsExcluded() throws {
        try runOnSource()
        try pair.commit(0, on: source, topic: "t")
        try pair.run(for: .seconds(2))
        try pair.restart(mirror)
        try pair.run(for: .seconds(1))
        #expect(try pair.join(on: mirror).errorCode == .coordinatorLoadInProgress)
        #expect(try pair.status.groups.first?.detail == "it also uses topics that are not mirrored: t")
        try update(excluding: ["t"])
        try pair.run { try pair.join(on: mirror).errorCode == .none }
    }

    @Test(arguments: [false, true]) func aTopicOfTheSourceDoesNotAppearHereUnnoticed(isUnrelated: Bool) throws {
        try pair.create("invoices", on: source)
        try pair.create("invoices", on: mirror)
        #expect(try pair.blockers() == ["topic-on-both-sides"])
        try pair.run { mirror.problems == [.mirrorStalled] }
        if isUnrelated {
            try update(excluding: ["invoices"])
        } else {
            _ = try pair.ask(DeleteTopicsRequest.with { ($0.topicNames, $0.timeoutMs) = (["invoices"], 1000) }, version: 4, on: mirror)
            try update(topics: ["orders.*", "invoices"])
            #expect(mirror.image.topics["invoices"]?.id == source.image.topics["invoices"]?.id)
        }
        try pair.run { try mirror.problems.isEmpty && pair.blockers().isEmpty }
    }
}
