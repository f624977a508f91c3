import AllFeatures
import ClusterMetadata
import Coordination
import Environment
import NIOCore
import NodeFixtures
import PeerCalls
import Raft
import Replication
import SimulatedDisk
import Storage
import Synchronization
import Testing

@testable import Node

/// Sending, dispatching and decoding the calls between nodes.
struct PeerCallTests {
    private final class Events: Sendable {
        private let names = Mutex<[String]>([])
        var all: [String] { names.withLock { $0 } }
        func note(_ name: String) { names.withLock { $0.append(name) } }
    }

    private let environment = NodeFixtureEnvironment(disk: SimulatedDisk(seed: 1), now: .origin)

    @Test func onlyCallsThatFailWithTheirNodeEndWhenItIsLost() {
        let requests = PeerRequests(environment, NoPeers())
        let events = Events()
        func send(_ name: String, _ call: some PeerCall, to node: Int32) -> () -> Void {
            requests.send(call, to: NodeID(node)) { events.note($0 == nil ? name : "a response") }
        }
        let repair = RepairCall(group: RaftGroupID(4), request: .manifest(including: .zero))
        _ = send("first", repair, to: 2)
        _ = send("counts as absent", MemberReportsCall(groups: []), to: 2)
        _ = send("elsewhere", repair, to: 3)
        send("cancelled", repair, to: 2)()
        _ = send("second", repair, to: 2)
        requests.failCalls(to: NodeID(2))
        #expect(events.all == ["first", "second"])
        requests.failCalls(to: NodeID(2))
        for _ in 0..<2 { requests.complete(PeerRequests.firstNumber + 2, with: RepairCall.encodeResponse(.unavailable)) }
        #expect(events.all == ["first", "second", "a response"])
    }

    @Test func everyRequestHasAHandler() {
        let handlers = PeerHandlers(
            environment: environment, endpoints: [], cores: [], replicationCores: [], addresses: AddressProbes(DetachedPeerClient()),
            sync: SyncTable(), metadata: MetadataCell(), features: allFeatures)
        #expect(handlers.table.kinds == allPeerRequests.map { $0.kind })
    }

    @Test func theTableRespondsOnlyToRequestsThatItCanDecode() {
        var table = PeerHandlerTable(environment)
        table.add(LedGroupsCall.self) { call, _, respond in respond(call.groups) }
        let events = Events()
        func handle(_ bytes: ByteBuffer) -> Bool { table.handle(bytes, from: NodeID(2)) { events.note("\($0.readableBytes) bytes") } }
        #expect(handle(LedGroupsCall(groups: [RaftGroupID(4)]).encodedRequest()))
        #expect(handle(ByteBuffer(bytes: [LedGroupsCall.kind, 0, 0, 0, 9, 1])))
        #expect(!handle(EndpointsCall().encodedRequest()))
        #expect(!handle(ByteBuffer()))
        #expect(events.all == ["12 bytes"])
    }

    @Test func aCountBeyondTheRemainingBytesIsRejected() {
        #expect(throws: EntryCodingError.self) { try LogEndsCall.decodeRequest(ByteBuffer(bytes: [128, 255, 255, 255, 255, 0])) }
        #expect(throws: EntryCodingError.self) { try LeaveGroupCall.decodeRequest(ByteBuffer(bytes: [136, 255, 255, 255, 255, 0])) }
    }

    @Test func aRepairRequestIsBounded() throws {
        func decode(_ offsets: Range<Int64>, bytesMax: Int) throws -> RepairRequest {
            try RepairRequest.decodeValue(RepairRequest.records(offsets, cleanedUpTo: 0, bytesMax: bytesMax).encodedValue())
        }
        #expect(try decode(0..<1, bytesMax: .max) == .records(0..<1, cleanedUpTo: 0, bytesMax: 1 << 20))
        #expect(throws: EntryCodingError.self) { try decode(1..<1, bytesMax: 1) }
        #expect(throws: EntryCodingError.self) { try decode(-1..<1, bytesMax: 1) }
    }

    // MARK: - Fuzzing

    private typealias Reencode = (ByteBuffer) throws -> ByteBuffer

    @Test func decodersSurviveArbitraryBytes() throws {
        try fuzz("ControllerRequest", prefix: []) { try ControllerRequest.decodeValue($0).encodedValue() }
        try fuzz("ControllerResponse", prefix: []) { try ControllerResponse.decodeValue($0).encodedValue() }
        for request in allPeerRequests {
            try fuzz("\(request)", prefix: [request.kind]) { try request.decodeRequest($0).encodedRequest() }
            if let call = request as? any PeerCall.Type { try fuzzResponse(of: call) }
        }
    }

    private func fuzzResponse<Call: PeerCall>(of _: Call.Type) throws {
        try fuzz("the response of \(Call.self)", prefix: Call.responseRepeatsKind ? [Call.kind] : []) {
            Call.encodeResponse(try Call.decodeResponse($0))
        }
    }

    /// Mutates inputs that were accepted, so that it gets past the first count. The seed is fixed, so every run is the same.
    private func fuzz(_ name: String, prefix: [UInt8], _ reencode: Reencode) throws {
        var random = SeededRandom(seed: 1)
        var accepted = [[UInt8](repeating: 0, count: 96)]
        for _ in 0..<1500 {
            var bytes = accepted[Int.random(in: accepted.indices, using: &random)]
            for _ in 0..<Int.random(in: 1...3, using: &random) where !bytes.isEmpty {
                let position = Int.random(in: 0..<min(bytes.count, Bool.random(using: &random) ? 8 : 64), using: &random)
                bytes[position] = [0, 1, 2, 3, 0x7f, 0x80, 0xff, UInt8.random(in: 0...255, using: &random)].randomElement(using: &random)!
            }
            let length = Int.random(in: 0..<4, using: &random) == 0 ? Int.random(in: 0...bytes.count, using: &random) : bytes.count
            let encoded: ByteBuffer
            do {
                encoded = try reencode(ByteBuffer(bytes: prefix + bytes.prefix(length)))
            } catch is EntryCodingError {
                continue
            }
            accepted.append(bytes)
            guard try reencode(encoded) == encoded else {
                Issue.record("\(name) changes when it is decoded again: \(bytes.prefix(length))")
                return
            }
        }
        #expect(accepted.count > 20, "\(name) rejected nearly every input")
    }
}
