import Environment
import KafkaProtocol
import NIOCore
import PeerProtocol
import Testing

@Suite struct PeerGreetingTests {
    private static func introduction(_ node: Int32, cluster: UInt64 = 0) -> PeerIntroduction {
        PeerIntroduction(voter: VoterID(node: NodeID(node), directory: UInt64(bitPattern: Int64(node))), cluster: cluster)
    }

    private static func greeting(
        _ node: Int32, to: Int32 = 1, versions: ClosedRange<Int16> = PeerMessage.versions, cluster: UInt64 = 0
    ) -> PeerGreeting {
        PeerGreeting(versions: versions, lane: .control, link: 5, to: NodeID(to), introduction: introduction(node, cluster: cluster))
    }

    private static func bytes(_ greeting: PeerGreeting) throws -> ByteBuffer {
        var writer = WireWriter()
        var bytes = try #require(try greeting.encode(with: &writer).joined())
        #expect(bytes.readInteger(as: Int32.self).map(Int.init) == bytes.readableBytes)
        return bytes
    }

    @Test func aGreetingIsReadAsWritten() throws {
        var greeting = Self.greeting(2, versions: 3...7, cluster: 9)
        greeting.introduction.founders = [greeting.introduction.voter]
        greeting.refusal = "no"
        #expect(try PeerGreeting.decode(try Self.bytes(greeting)) == greeting)
    }

    @Test func trailingFieldsFromNewerNodesAreIgnored() throws {
        var bytes = try Self.bytes(Self.greeting(2))
        bytes.writeString("news")
        #expect(try PeerGreeting.decode(bytes) == Self.greeting(2))
    }

    /// Nodes of every release must be able to refuse each other in words.
    @Test func theBytesOfAGreetingNeverChange() throws {
        let greeting = PeerGreeting(
            versions: 1...2, lane: .bulk, link: 3, to: NodeID(4),
            introduction: PeerIntroduction(
                voter: VoterID(node: NodeID(5), directory: 6), cluster: 7, founders: [VoterID(node: NodeID(8), directory: 9)]),
            refusal: "x",
            levels: PeerFeatures(level: FeatureLevel(3), known: FeatureLevel(2)...FeatureLevel(4)))
        let expected =
            "4d4152544c455431" + "0001" + "0002" + "01" + "0000000000000003" + "00000004" + "00000005" + "0000000000000006"
            + "0000000000000007" + "02" + "00000008" + "0000000000000009" + "0278" + "0003" + "0002" + "0004"
        #expect(Texts.hex(try Self.bytes(greeting)) == expected)
    }

    @Test func anInvalidGreetingIsDetected() throws {
        #expect(try PeerGreeting.decode(ByteBuffer(string: "GET / HTTP/1.1\r\n")) == nil)
        #expect(try PeerGreeting.decode(ByteBuffer(bytes: [0, 18, 0, 4, 0, 0, 0, 1, 0, 0])) == nil)
        #expect(try PeerGreeting.decode(ByteBuffer()) == nil)
        let whole = try Self.bytes(Self.greeting(2))
        for length in 8..<whole.readableBytes {
            let part = try #require(whole.getSlice(at: whole.readerIndex, length: length))
            #expect(throws: ProtocolError.self) { try PeerGreeting.decode(part) }
        }
    }

    @Test func nodesSpeakTheNewestVersionThatBothKnow() {
        #expect(Self.greeting(2, versions: 1...3).version(with: 2...5) == 3)
        #expect(Self.greeting(2, versions: 4...9).version(with: 2...5) == 5)
        #expect(Self.greeting(2, versions: 1...3).version(with: 4...5) == nil)
        #expect(Self.greeting(2, versions: 6...7).version(with: 4...5) == nil)
    }

    @Test func aNodeThatDoesNotKnowTheClustersFeatureLevelIsTurnedAway() {
        let own = Self.introduction(1)
        func objection(_ theirs: PeerFeatures, _ ours: PeerFeatures) -> String? {
            var greeting = Self.greeting(2)
            greeting.levels = theirs
            return greeting.objection(of: own, features: ours)
        }
        #expect(
            objection(
                PeerFeatures(known: FeatureLevel(1)...FeatureLevel(2)),
                PeerFeatures(level: FeatureLevel(2), known: FeatureLevel(1)...FeatureLevel(2))) == nil)
        #expect(
            objection(
                PeerFeatures(known: FeatureLevel(1)...FeatureLevel(1)),
                PeerFeatures(level: FeatureLevel(2), known: FeatureLevel(1)...FeatureLevel(2)))
                == "the cluster has feature level 2, but node 2 supports level 1: upgrade it [feature_level_unsupported]")
        #expect(
            objection(
                PeerFeatures(level: FeatureLevel(2), known: FeatureLevel(1)...FeatureLevel(2)),
                PeerFeatures(known: FeatureLevel(1)...FeatureLevel(1)))
                == "the cluster has feature level 2, but node 1 supports level 1: upgrade it [feature_level_unsupported]")
        #expect(
            objection(
                PeerFeatures(known: FeatureLevel(3)...FeatureLevel(4)),
                PeerFeatures(level: FeatureLevel(1), known: FeatureLevel(1)...FeatureLevel(2))
            )?.hasPrefix("the cluster has feature level 1, but node 2 supports levels 3 to 4: stop all nodes and start them") == true)
    }

    /// Each row has a node of this release and a peer, with their stored levels. Level 0 is that of a node which is still starting.
    @Test(
        arguments: [
            (own: 9, peer: 9, range: 19...20, connects: true), (own: 9, peer: 19, range: 19...20, connects: true),
            (own: 1, peer: 19, range: 1...19, connects: true), (own: 19, peer: 1, range: 1...19, connects: true),
            (own: 0, peer: 19, range: 1...19, connects: true), (own: 18, peer: 18, range: 1...19, connects: false),
            (own: 18, peer: 18, range: 1...18, connects: false), (own: 0, peer: 0, range: 1...18, connects: false),
            (own: 19, peer: 18, range: 1...18, connects: false), (own: 20, peer: 19, range: 1...19, connects: false),
        ] as [(own: Int16, peer: Int16, range: ClosedRange<Int16>, connects: Bool)])
    func onlyTheLastReleaseConnectsToThisOne(own: Int16, peer: Int16, range: ClosedRange<Int16>, connects: Bool) {
        let ours = PeerFeatures(level: FeatureLevel(own), known: FeatureLevel(19)...FeatureLevel(20))
        let theirs = PeerFeatures(level: FeatureLevel(peer), known: FeatureLevel(range.lowerBound)...FeatureLevel(range.upperBound))
        var (sent, received) = (Self.greeting(1, to: 2), Self.greeting(2))
        (sent.levels, received.levels) = (ours.announced, theirs.announced)
        #expect((received.objection(of: Self.introduction(1), features: ours) == nil) == connects)
        #expect((sent.objection(of: Self.introduction(2), features: theirs) == nil) == connects)
    }

    @Test func anIncompatiblePeerGetsTheReason() throws {
        let own = Self.introduction(1, cluster: 10)
        #expect(Self.greeting(2).objection(of: own) == nil)
        #expect(Self.greeting(2, cluster: 10).objection(of: own) == nil)
        #expect(
            Self.greeting(2, cluster: 11).objection(of: own)
                == "node 2 belongs to cluster b, but node 1 belongs to cluster a")
        #expect(Self.greeting(2, to: 3).objection(of: own) == "node 2 expected node 3 at the address of node 1")
        #expect(Self.greeting(1, cluster: 10).objection(of: own) == "node 1 has connected to itself")
        #expect(Self.greeting(-2).objection(of: own) == "-2 is not a valid node id")
        var twin = Self.greeting(1)
        twin.introduction.voter.directory = 0
        #expect(twin.objection(of: own) == "two nodes have the id 1")
        let versions = try #require(Self.greeting(2, versions: 3...4).objection(of: own, versions: 1...2))
        #expect(versions.contains("versions 3 to 4") && versions.contains("versions 1 to 2"))
    }
}
