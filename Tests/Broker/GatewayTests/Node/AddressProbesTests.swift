import ClusterMetadata
import Environment
import NIOCore
import NodeFixtures
import PeerCalls
import Replication
import SimulatedDisk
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
    private let requests: PeerRequests
    private let probes: AddressProbes
    private let addresses = [
        ClientAddress(Endpoint(listener: "HOST", host: "127.0.0.1", port: 9093), speaksTLS: true),
        ClientAddress(Endpoint(listener: "DOCKER", host: "martlet-1", port: 9092), speaksTLS: false),
    ]

    init() {
        let environment = NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin)
        requests = PeerRequests(environment, sent)
        probes = AddressProbes(requests)
    }

    @Test func requestedAddressesAreProbedAndTheResultsReturned() throws {
        let heard = Heard<[String]>()
        _ = probes.ask(NodeID(2), toTry: addresses) { heard.note($0) }
        let request = try sent.request()

        let asked = Heard<[ClientAddress]>()
        probes.setProber { addresses, node, done in
            #expect(node == NodeID(1))
            asked.note(addresses)
            done(["refuses connections", ""])
        }
        probes.probe(try ProbeAddressesCall.decodeRequest(request.bytes).addresses, for: NodeID(1)) { [requests] problems in
            requests.complete(request.number, with: ProbeAddressesCall.encodeResponse(problems))
        }
        #expect(asked.all == [addresses])
        #expect(heard.all == [["refuses connections", ""]])
    }

    /// It takes the question for one to the controller, and says so.
    @Test func aNodeThatDoesNotKnowTheQuestionSaysNothing() throws {
        let heard = Heard<[String]>()
        _ = probes.ask(NodeID(2), toTry: addresses) { heard.note($0) }
        var response = ByteBuffer(bytes: [1])
        response.writeInteger(UInt64(0))
        requests.complete(try sent.request().number, with: response)
        #expect(heard.all == [])
    }

    @Test func aNodeGetsOneQuestionTriedAtATimeAndAFewAddressesOfEach() throws {
        let tried = Heard<Int>()
        let pending = Heard<@Sendable ([String]) -> Void>()
        probes.setProber { addresses, _, done in
            tried.note(addresses.count)
            pending.note(done)
        }
        let many = Array(repeating: addresses[0], count: 100)
        probes.probe(many, for: NodeID(1)) { _ in }
        probes.probe(many, for: NodeID(1)) { _ in }
        probes.probe(many, for: NodeID(3)) { _ in }
        #expect(tried.all == [AddressProbes.addressesMax, AddressProbes.addressesMax])
        pending.all[0]([])
        probes.probe(many, for: NodeID(1)) { _ in }
        #expect(tried.all.count == 3)
    }

    @Test func aNodeWithoutAProberDoesNotRespond() {
        probes.probe(addresses, for: NodeID(1)) { _ in Issue.record("it responded") }
    }
}
