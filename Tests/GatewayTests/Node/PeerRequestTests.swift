import Coordination
import Environment
import NIOCore
import NodeFixtures
import Replication
import Simulator
import Synchronization
import Testing

@testable import Node

/// Questions to nodes that die.
struct PeerRequestTests {
    private final class Heard: Sendable {
        private let names = Mutex<[String]>([])
        var all: [String] { names.withLock { $0 } }
        func note(_ name: String) { names.withLock { $0.append(name) } }
    }

    @Test func whoWouldAskAnotherHearsThatANodeIsGone() {
        let questions = PeerRequests(NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin), NoPeers())
        let heard = Heard()
        func ask(_ name: String, _ node: Int32, endsWithNode: Bool) -> UInt64 {
            questions.ask(NodeID(node), ByteBuffer(), endsWithNode: endsWithNode) { (bytes: ByteBuffer) throws(EntryCodingError) in
                bytes
            } done: {
                heard.note($0 == nil ? name : "an answer")
            }
        }
        _ = ask("first", 2, endsWithNode: true)
        _ = ask("counts as absent", 2, endsWithNode: false)
        let elsewhere = ask("elsewhere", 3, endsWithNode: true)
        let given = ask("given up", 2, endsWithNode: true)
        questions.close(given)
        _ = ask("second", 2, endsWithNode: true)
        questions.lost(NodeID(2))
        #expect(heard.all == ["first", "second"])
        questions.lost(NodeID(2))
        questions.close(elsewhere)?(ByteBuffer())
        #expect(heard.all == ["first", "second", "an answer"])
    }
}
