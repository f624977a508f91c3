import Environment
import Glibc
import KafkaProtocol
import NIOCore
import PeerProtocol
import Replication
import TestTraits
import Testing

@testable import Platform

/// Who should not be there is told so, and harms nobody.
@Suite(.realTime, .serialized) struct PeerRefusalTests {
    private func expectRefusal(
        _ text: String, dialling node: Int32 = 1, cluster: UInt64 = 0, versions: ClosedRange<Int16> = PeerMessage.versions
    ) async throws {
        let first = try await TestPeer(1, cluster: 10)
        let address = PeerAddress(node: NodeID(node), host: "127.0.0.1", port: first.mesh.port)
        let second = try await TestPeer(2, cluster: cluster, peers: [address]) { $0.versions = versions }
        // Each of them says why, once for many attempts.
        for peer in [first, second] { try await peer.wait(for: text) { $0.logs.contains { $0.contains(text) } } }
        #expect(first.now { $0.introduced.isEmpty } && second.now { $0.introduced.isEmpty })
        #expect(first.now { $0.levels.isEmpty } && second.now { $0.levels.isEmpty })
        try await first.stop()
        try await second.stop()
    }

    @Test func anotherClusterIsRefused() async throws {
        try await expectRefusal("node 2 belongs to cluster b, but node 1 belongs to cluster a", cluster: 11)
    }
    @Test func anotherNodeThanTheOneSoughtIsRefused() async throws {
        try await expectRefusal("expected node 3 at the address of node 1", dialling: 3)
    }
    @Test func aVersionThatIsNotKnownIsRefused() async throws {
        try await expectRefusal("supports versions 90 to 91 of the peer protocol", versions: 90...91)
    }

    @Test func aFeatureLevelThatIsNotKnownIsRefused() async throws {
        let first = try await TestPeer(1, cluster: 10) {
            $0.features = PeerFeatures(level: FeatureLevel(2), known: FeatureLevel(1)...FeatureLevel(2))
        }
        let second = try await TestPeer(2, cluster: 10, peers: [first.address]) {
            $0.features = PeerFeatures(known: FeatureLevel(1)...FeatureLevel(1))
        }
        for peer in [first, second] {
            try await peer.wait(for: "the refusal") { heard in
                heard.logs.contains { $0.contains("the cluster has feature level 2, but node 2 supports level 1: upgrade it") }
            }
        }
        #expect(second.now { $0.levels } == [first.node: FeatureLevel(2)])
        try await first.stop()
        try await second.stop()
    }

    /// The node may have started behind a firewall.
    @Test func aRefusalProvesNothingAboutAPeerThatWasNeverReached() async throws {
        let gone = try await TestPeer(1)
        let address = gone.address
        try await gone.stop()
        let second = try await TestPeer(2, peers: [address])
        try await second.wait(for: "the refusal") { $0.refusals[NodeID(1)] == false }
        try await second.stop()
    }

    /// A firewall resets connections, and then refuses new ones. A killed process resets only those that have unread bytes.
    @Test(arguments: [([PeerFrame.Lane](), true), ([.control], true), ([.control, .bulk], false)])
    func aRefusalProvesAnExitOnlyAfterAnOrderlyClose(reset: [PeerFrame.Lane], isTrusted: Bool) async throws {
        let gone = try await TestPeer(1)
        let address = gone.address
        try await gone.stop()
        let second = try await TestPeer(2, peers: [address])
        try await second.wait(for: "the first refusal") { $0.refusals[NodeID(1)] == false }
        let port = second.mesh.port
        try await BlockingClient.onThread {
            var clients: [BlockingClient] = []
            for lane in [PeerFrame.Lane.control, .bulk] {
                var writer = WireWriter()
                let greeting = PeerGreeting(lane: lane, link: 7, to: second.node, introduction: gone.introduction)
                let client = try BlockingClient(port: port)
                try client.send(try #require(try greeting.encode(with: &writer).joined()))
                #expect(try client.answer()?.readableBytes ?? 0 > 9000, "the handshake needs large packets")
                if reset.contains(lane) { client.resetOnClose() }
                clients.append(client)
            }
            #expect(BlockingClient.wait { second.now { $0.connected.count } == 1 })
            // In the order in which a process closes them.
            clients.removeFirst()
            clients.removeAll()
        }
        // Longer than the other connections linger, and than the pause between two attempts.
        try await Task.sleep(for: .seconds(1))
        try await second.wait(for: "an attempt to connect") { $0.refusals[NodeID(1)] == isTrusted }
        try await second.stop()
    }

    @Test func aNonPeerIsClosedAndTheOthersContinue() async throws {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        let port = first.mesh.port
        let closed = try await BlockingClient.onThread { () throws -> Int in
            var closed = 0
            var random = SeededRandom(seed: 1)
            var openings: [ByteBuffer] = [
                ByteBuffer(string: "GET / HTTP/1.1\r\nHost: x\r\n\r\n"), BlockingClient.request(1, body: [1, 2, 3]),
                ByteBuffer(bytes: [0x16, 3, 1, 2, 0, 1, 0, 1, 0xFC, 3, 3]),
                // A greeting that is cut off.
                ByteBuffer(bytes: [0, 0, 0, 12] + Array("MARTLET1".utf8) + [0, 1, 0, 1]),
            ]
            for _ in 0..<50 {
                var bytes = ByteBuffer(integer: UInt32.random(in: 0...200, using: &random))
                for _ in 0..<200 { bytes.writeInteger(UInt8(truncatingIfNeeded: random.next())) }
                openings.append(bytes)
            }
            for opening in openings {
                let client = try BlockingClient(port: port)
                try client.send(opening)
                if try client.answer() == nil { closed += 1 }
            }
            return closed
        }
        #expect(closed == 54)
        first.say(0..<1, to: second.node)
        try await second.wait(for: "a word") { $0.numbers.count == 1 }
        #expect(first.now { $0.disconnected } == [])
        #expect(first.now { $0.logs.count } < 20, "the log tells of few of them")
        try await first.stop()
        try await second.stop()
    }

    /// It greets, and then reads nothing more.
    @Test func aPeerThatDoesNotReadCostsBoundedMemoryAndNobodyElseWaits() async throws {
        let first = try await TestPeer(1) { $0.limits.controlQueueBytesMax = 1 << 20 }
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        let port = first.mesh.port
        let client = try await BlockingClient.onThread { Holder(client: try Self.greet(port)) }
        try await first.wait(for: "the one that does not read") { $0.introduced.count == 2 }
        // 200 MB for it, and between them words for the other.
        for number in 0..<2000 as Range<UInt64> {
            first.say(number..<number + 1, bytes: 100_000, to: NodeID(9))
            first.say(number..<number + 1, to: second.node)
        }
        try await second.wait(for: "all words") { $0.numbers["1 control"]?.count == 2000 }
        #expect((1...11).contains(first.now { $0.logs.count { $0.contains("frames dropped") } }), "told, though not for each")
        withExtendedLifetime(client) {}
        try await first.stop()
        try await second.stop()
    }

    /// The system closes the sockets of a process that is killed: nobody waits for a time-out.
    @Test func aPeerThatDiesIsGoneAtOnce() async throws {
        let first = try await TestPeer(1)
        let port = first.mesh.port
        for count in 1...3 {
            var client: Holder? = try await BlockingClient.onThread { Holder(client: try Self.greet(port)) }
            try await first.wait(for: "the peer") { $0.introduced.count == count }
            #expect(client != nil && first.now { $0.disconnected.count } == count - 1)
            // Its socket is closed with it.
            client = nil
            try await first.wait(for: "its end") { $0.disconnected.count == count }
        }
        try await first.stop()
    }

    @Test func aSilentConnectionIsClosed() async throws {
        let first = try await TestPeer(1) {
            $0.limits.greetingMax = .milliseconds(300)
            $0.limits.greetingsMax = 3
        }
        let port = first.mesh.port
        let open = try await BlockingClient.onThread { () throws -> Int in
            let clients = try (0..<4).map { _ in try BlockingClient(port: port) }
            // The fourth at once, the others when their time is over.
            return try clients.reversed().count { try $0.answer() != nil }
        }
        #expect(open == 0)
        try await first.stop()
    }

    /// A connection of node 9 that has greeted.
    private static func greet(_ port: Int) throws -> BlockingClient {
        let client = try BlockingClient(port: port, receiveBuffer: 65536)
        let voter = VoterID(node: NodeID(9), directory: 1)
        var writer = WireWriter()
        let greeting = PeerGreeting(lane: .control, link: 5, to: NodeID(1), introduction: PeerIntroduction(voter: voter))
        if let bytes = try greeting.encode(with: &writer).joined() { try client.send(bytes) }
        return client
    }

    /// Handed from the thread that made it to the test, which only keeps it.
    private struct Holder: Sendable {
        nonisolated(unsafe) let client: BlockingClient
    }
}
