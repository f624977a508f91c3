import Environment
import NIOCore
import PeerProtocol
import Replication
import Synchronization
import Testing

@testable import Platform

/// A node that is nothing but its connections, and writes down what it hears.
final class TestPeer: PeerEvents {
    struct Heard {
        var introduced: [PeerIntroduction] = []
        var connected: [VoterID] = []
        var disconnected: [NodeID] = []
        var timedOut: [NodeID] = []
        var estranged: [NodeID] = []
        var levels: [NodeID: FeatureLevel] = [:]
        /// Whether the last attempt to reach a node was refused.
        var refusals: [NodeID: Bool] = [:]
        /// The numbers of the notes that came, by peer and lane.
        var numbers: [String: [UInt64]] = [:]
        var bytes = 0
        /// The value of `bytes` when the latest note on the control connection arrived.
        var bytesBeforeControl = 0
        var logs: [String] = []
    }

    struct Timeout: Error {
        var what: String
        var heard: Heard
    }

    let introduction: PeerIntroduction
    let mesh: PeerMesh
    /// A smaller number is answered by the next.
    private let answersBelow: UInt64
    private let heard: Heards
    private let loops = LoopPool(cores: 1, processors: 1)

    /// Shared with the log, which exists before the node.
    private final class Heards: Sendable {
        let value = Mutex(Heard())
    }

    init(
        _ node: Int32, directory: UInt64 = 1, cluster: UInt64 = 0, port: Int = 0, peers: [PeerAddress] = [], answersBelow: UInt64 = 0,
        _ change: (inout PeerMesh.Configuration) -> Void = { _ in }
    ) async throws {
        introduction = PeerIntroduction(voter: VoterID(node: NodeID(node), directory: directory), cluster: cluster)
        var configuration = PeerMesh.Configuration(host: "127.0.0.1", port: port, peers: peers)
        change(&configuration)
        let heard = Heards()
        self.heard = heard
        self.answersBelow = answersBelow
        mesh = PeerMesh(configuration, loops: loops) { _, text in heard.value.withLock { $0.logs.append(text) } }
        try await mesh.start(as: introduction, events: self)
    }

    func stop() async throws {
        try await mesh.stop()
        try await loops.shutdown()
    }

    var node: NodeID { introduction.voter.node }
    var address: PeerAddress { PeerAddress(node: node, host: "127.0.0.1", port: mesh.port) }

    /// Sends notes with these numbers, each with that many bytes.
    func say(_ numbers: Range<UInt64>, _ lane: PeerFrame.Lane = .control, bytes: Int = 0, to other: NodeID) {
        for number in numbers {
            mesh.send(PeerFrame(lane, notes: [.request(number: number, ByteBuffer(repeating: 1, count: bytes))]), to: other)
        }
    }

    /// Waits until what was heard is as it should be: long, since the machine may be busy.
    func wait(for what: String, _ condition: (Heard) -> Bool) async throws {
        for _ in 0..<6000 {
            if heard.value.withLock({ condition($0) }) { return }
            try await Task.sleep(for: .milliseconds(5))
        }
        throw Timeout(what: "node \(node): \(what)", heard: heard.value.withLock { $0 })
    }

    func numbers(from node: NodeID, _ lane: PeerFrame.Lane) -> [UInt64] { heard.value.withLock { $0.numbers["\(node) \(lane)"] ?? [] } }
    func now<Value: Sendable>(_ look: (Heard) -> Value) -> Value { heard.value.withLock { look($0) } }

    // MARK: PeerEvents

    func introduced(_ peer: PeerIntroduction) { heard.value.withLock { $0.introduced.append(peer) } }
    func connected(to peer: VoterID) { heard.value.withLock { $0.connected.append(peer) } }
    func disconnected(from peer: NodeID) { heard.value.withLock { $0.disconnected.append(peer) } }
    func timedOut(_ peer: NodeID) { heard.value.withLock { $0.timedOut.append(peer) } }

    func unreachable(_ peer: NodeID, isRefused: Bool) { heard.value.withLock { $0.refusals[peer] = isRefused } }

    func announced(_ levels: PeerFeatures, by peer: VoterID) { heard.value.withLock { $0.levels[peer.node] = levels.level } }
    func rejected(_ stranger: PeerIntroduction) {}
    func estranged(from peer: NodeID) { heard.value.withLock { $0.estranged.append(peer) } }

    func received(_ frame: PeerFrame, from peer: NodeID) {
        heard.value.withLock { heard in
            for case .request(let number, let bytes) in frame.notes {
                heard.numbers["\(peer) \(frame.lane)", default: []].append(number)
                if frame.lane == .control { heard.bytesBeforeControl = heard.bytes }
                heard.bytes += bytes.readableBytes
            }
        }
        for case .request(let number, _) in frame.notes where number < answersBelow { say(number + 1..<number + 2, frame.lane, to: peer) }
    }
}
