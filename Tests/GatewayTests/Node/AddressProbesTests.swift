import ClusterMetadata
import Environment
import NIOCore
import NodeFixtures
import Replication
import Simulator
import Synchronization
import Testing

@testable import Node

/// How nodes have each other try clients' addresses.
struct AddressProbesTests {
    /// Keeps what is sent, and delivers nothing.
    private final class SentNotes: PeerLinks {
        private let notes = Mutex<[PeerNote]>([])

        func send(_ frame: PeerFrame, to _: NodeID) { notes.withLock { $0 += frame.notes } }

        func take() -> [PeerNote] {
            notes.withLock { notes in
                defer { notes = [] }
                return notes
            }
        }

        func request() throws -> (number: UInt64, bytes: ByteBuffer) {
            guard case .request(let number, let bytes)? = take().last else { throw NoSuchNote() }
            return (number, bytes)
        }
    }

    private struct NoSuchNote: Error {}

    /// What comes back, in order.
    private final class Heard<Value: Sendable>: Sendable {
        private let values = Mutex<[Value]>([])
        var all: [Value] { values.withLock { $0 } }
        func note(_ value: Value) { values.withLock { $0.append(value) } }
    }

    private let sent = SentNotes()
    private let questions: PeerRequests
    private let desk: AddressProbes
    private let addresses = [
        ClientAddress(Endpoint(listener: "HOST", host: "127.0.0.1", port: 9093), speaksTLS: true),
        ClientAddress(Endpoint(listener: "DOCKER", host: "martlet-1", port: 9092), speaksTLS: false),
    ]

    init() {
        let environment = NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin)
        questions = PeerRequests(environment, sent)
        desk = AddressProbes(environment, questions)
    }

    @Test func whatIsAskedIsTriedAndWhatWasFoundIsTold() throws {
        let heard = Heard<[String]>()
        _ = desk.ask(NodeID(2), toTry: addresses) { heard.note($0) }
        let question = try sent.request()
        #expect(PeerRequestKind(of: question.bytes) == .addresses)

        let asked = Heard<[ClientAddress]>()
        desk.areTried { addresses, node, done in
            #expect(node == NodeID(1))
            asked.note(addresses)
            done(["refuses connections", ""])
        }
        desk.asked(question.bytes, number: question.number, by: NodeID(1))
        #expect(asked.all == [addresses])
        guard case .answer(question.number, let answer)? = sent.take().last else { throw NoSuchNote() }
        questions.close(question.number)?(answer)
        #expect(heard.all == [["refuses connections", ""]])
    }

    /// It takes the question for one to the controller, and says so.
    @Test func aNodeThatDoesNotKnowTheQuestionSaysNothing() throws {
        let heard = Heard<[String]>()
        _ = desk.ask(NodeID(2), toTry: addresses) { heard.note($0) }
        var answer = ByteBuffer(bytes: [1])
        answer.writeInteger(UInt64(0))
        questions.close(try sent.request().number)?(answer)
        #expect(heard.all == [])
    }

    @Test func aNodeGetsOneQuestionTriedAtATimeAndAFewAddressesOfEach() throws {
        let tried = Heard<Int>()
        let pending = Heard<@Sendable ([String]) -> Void>()
        desk.areTried { addresses, _, done in
            tried.note(addresses.count)
            pending.note(done)
        }
        let many = AddressCoding.question(Array(repeating: addresses[0], count: 100))
        desk.asked(many, number: 1, by: NodeID(1))
        desk.asked(many, number: 2, by: NodeID(1))
        desk.asked(many, number: 3, by: NodeID(3))
        #expect(tried.all == [AddressProbes.addressesMax, AddressProbes.addressesMax])
        pending.all[0]([])
        desk.asked(many, number: 4, by: NodeID(1))
        #expect(tried.all.count == 3)
    }

    @Test func whoHasNoWayToTryAddressesAndWhoIsAskedInGarbageStaySilent() {
        desk.asked(AddressCoding.question(addresses), number: 1, by: NodeID(1))
        desk.areTried { _, _, done in done([]) }
        desk.asked(ByteBuffer(bytes: [130, 0, 0, 0, 9, 1]), number: 2, by: NodeID(1))
        #expect(sent.take().isEmpty)
    }
}
