import AllFeatures
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import Synchronization
import Testing

/// Complete nodes on simulated disks, for scripted scenarios. The test moves the clock, and the network delivers every frame at once.
final class ClusterFixture {
    struct Member {
        let environment: NodeFixtureEnvironment
        let node: Node
        let cores: [NodeCore]
    }

    /// The running nodes, by id.
    private(set) var members: [Int32: Member] = [:]
    /// Frames from and to these nodes are dropped.
    var isolated: Set<Int32> = []
    /// These nodes get no turns, although their clocks advance. Frames to them are dropped.
    var paused: Set<Int32> = []
    /// Frames of this lane are dropped.
    var brokenLane: PeerFrame.Lane?
    /// While this is set, frames stay in the network.
    var delaysFrames = false
    /// Sees each frame before it is delivered, and may change it.
    var inspect: ((inout PeerFrame) -> Void)?
    /// These nodes start with `--accept-data-loss`.
    var acceptingLoss: Set<Int32> = []
    /// What each node knows of its earlier crashes when it starts.
    var witnesses: [Int32: any ReplayWitness] = [:]
    /// The disks of the nodes that were stopped.
    var disks: [Int32: SimulatedDisk] = [:]
    /// False starts a single node as one without `--peers`.
    var hasPeers = true
    /// Whether the nodes that start from now on may stop themselves.
    var allowsStops = false
    /// Why nodes have stopped themselves, until they start again.
    private(set) var stopReasons: [Int32: String] = [:]
    /// How many empty frames were sent to each node, whether it got them or not.
    private(set) var heartbeatsSent: [Int32: Int] = [:]
    private let voters: [VoterID]
    private let configure: (inout NodeConfiguration) -> Void
    private let network = Network()
    /// The pairs of nodes of which neither has the other's address.
    private var strangers: Set<Set<Int32>> = []
    private(set) var now = Instant.origin

    init(nodes: Int32, configure: @escaping (inout NodeConfiguration) -> Void = { _ in }) throws {
        voters = (1...nodes).map { VoterID(node: NodeID($0), directory: UInt64($0)) }
        self.configure = configure
        for id in 1...nodes { try start(id) }
        var configuration = NodeConfiguration()
        configure(&configuration)
        try run(until: "all nodes are ready") {
            members.values.allSatisfy { $0.node.isReady && $0.cores[0].gateway.metadata.featureLevel == configuration.features.upperBound }
        }
    }

    /// A stopped cluster with these disks.
    init(disks: [Int32: SimulatedDisk], at now: Instant, configure: @escaping (inout NodeConfiguration) -> Void) {
        voters = disks.keys.sorted().map { VoterID(node: NodeID($0), directory: UInt64($0)) }
        self.disks = disks
        self.now = now
        self.configure = configure
    }

    deinit { for member in members.values { member.node.close() } }

    /// Starts a stopped node with an empty data directory.
    func startEmpty(_ id: Int32, directory: UInt64? = nil) throws {
        disks[id] = nil
        try start(id, directory: directory ?? UInt64(id) + 100)
    }

    /// - Parameter contact: the only node whose address it has; nil: it has all.
    func start(_ id: Int32, directory: UInt64? = nil, contact: Int32? = nil) throws {
        var configuration = NodeConfiguration()
        (configuration.id, configuration.firstVoters, configuration.newDirectoryID) = (NodeID(id), voters, directory ?? UInt64(id))
        configuration.endpoints = [Endpoint(listener: "PLAINTEXT", host: "node-\(id)", port: 9092)]
        configuration.limits.groups.shards = 1
        // Time stands still while frames are delivered.
        configuration.limits.raft.commitNoticeInterval = .zero
        configuration.acceptsDataLoss = acceptingLoss.contains(id)
        configure(&configuration)
        stopReasons[id] = nil
        let environment = NodeFixtureEnvironment(
            disk: disks[id] ?? SimulatedDisk(seed: UInt64(id)), now: now, replayWitness: witnesses[id], mayStop: allowsStops)
        // Each call advances the seed. Without this, all nodes would draw the same election timeouts.
        for _ in 0..<100 * id { _ = environment.random(for: "") }
        let peers: any PeerLinks = hasPeers ? Links(network: network, sender: id) : NoPeers()
        let node = try Node(configuration, features: allFeatures, environment: environment, peers: peers)
        for (otherID, other) in members {
            if contact ?? otherID == otherID { connect(node, other.node) } else { strangers.insert([id, otherID]) }
        }
        members[id] = Member(environment: environment, node: node, cores: try (0..<2).map { try node.makeCore($0) })
    }

    private func connect(_ node: Node, _ other: Node) {
        node.introduced(other.identity.voter)
        other.introduced(node.identity.voter)
    }

    /// Ends the node's process, by default after a checkpoint of all its Raft groups.
    func stop(_ id: Int32, checkpoints: Bool = true) throws {
        let member = try #require(members[id])
        if checkpoints { member.node.checkpointAll {} }
        settle()
        if members[id] != nil { remove(id, member, leaving: member.environment.simulatedDisk.kill()) }
    }

    private func remove(_ id: Int32, _ member: Member, leaving disk: SimulatedDisk) {
        member.node.close()
        members[id] = nil
        disks[id] = disk
        for other in members.values { other.node.disconnected(from: NodeID(id)) }
    }

    /// Runs one node until it is idle. Its frames stay in the network.
    func run(_ id: Int32) {
        guard let member = members[id], !paused.contains(id) else { return }
        for _ in 0..<1000 {
            let wakes = member.environment.wakes
            for core in member.cores { _ = core.turn(at: now) }
            if let stop = member.environment.stop {
                stopReasons[id] = stop.reason
                return remove(id, member, leaving: stop.disk)
            }
            if member.environment.wakes == wakes { return }
        }
        Issue.record("node \(id) never becomes idle")
    }

    /// Hands the frames in the network to their receivers, which do not run yet.
    /// - Returns: whether there were any.
    @discardableResult
    func deliver() -> Bool {
        guard !delaysFrames else { return false }
        for pair in network.dialled.withLock({ strangers.intersection($0) }) {
            strangers.remove(pair)
            let nodes = pair.sorted().compactMap { members[$0]?.node }
            if nodes.count == 2 { connect(nodes[0], nodes[1]) }
        }
        var frames = network.take().filter { strangers.isEmpty || !strangers.contains([$0.sender, $0.receiver]) }
        for index in frames.indices { inspect?(&frames[index].0) }
        for (frame, _, receiver) in frames where frame.notes.isEmpty && frame.messages.isEmpty { heartbeatsSent[receiver, default: 0] += 1 }
        for (frame, sender, receiver) in frames where !isolated.contains(sender) && !isolated.contains(receiver) && members[sender] != nil {
            if frame.lane != brokenLane, !paused.contains(receiver) { members[receiver]?.node.receive(frame, from: NodeID(sender)) }
        }
        return !frames.isEmpty
    }

    func settle() {
        for _ in 0..<1000 {
            for id in members.keys.sorted() { run(id) }
            if !deliver() { return }
        }
        Issue.record("the nodes never stop sending")
    }

    /// Advances the clock in steps of 50 ms until the condition holds, for at most 30 s.
    func run(until goal: Comment, _ isReached: () throws -> Bool) throws {
        for _ in 0..<600 {
            settle()
            if try isReached() { return }
            now = now + .milliseconds(50)
            for member in members.values { member.environment.advance(by: .milliseconds(50)) }
        }
        try #require(try isReached(), goal)
    }

    func advance(by duration: Duration) throws {
        let end = now + duration
        try run(until: "time passes") { now >= end }
    }

    /// Sends a request with a flexible version, and waits for the response.
    func send<Response: ResponseMessage>(_ request: some RequestMessage, version: Int16, to id: Int32 = 1) throws -> Response {
        try response(from: try submit(request, version: version, to: id), version: version)
    }

    /// Whether node 1 closes the connection instead of responding.
    func closesConnection(on request: some RequestMessage, version: Int16) throws -> Bool {
        let output = try submit(request, version: version)
        settle()
        return !output.closes.isEmpty && output.takeFrame() == nil
    }

    private func submit(_ request: some RequestMessage, version: Int16, to id: Int32 = 1) throws -> ScriptedOutput {
        let output = ScriptedOutput(highWatermark: 1 << 20)
        let connection = try #require(members[id]).cores[0].gateway.connections.open(
            remote: "198.51.100.7:4242", listener: ListenerName("PLAINTEXT"), output: output, at: now)
        output.connection = connection
        var writer = WireWriter()
        let bytes = try request.frame(correlationId: 7, clientId: "tester", version: version, with: &writer).joined()
        connection.received(try #require(bytes), at: now)
        return output
    }

    private func response<Response: ResponseMessage>(from output: ScriptedOutput, version: Int16) throws -> Response {
        var received: ByteBuffer?
        try run(until: "the response arrives") {
            received = output.takeFrame()
            return received != nil
        }
        var frame = try #require(received)
        frame.moveReaderIndex(forwardBy: 5)
        return try Response.decode(frame.slice(), version: version)
    }

    private final class Network: Sendable {
        let dialled = Mutex<Set<Set<Int32>>>([])
        private let frames = Mutex<[(PeerFrame, sender: Int32, receiver: Int32)]>([])

        func add(_ frame: PeerFrame, from sender: Int32, to receiver: Int32) { frames.withLock { $0.append((frame, sender, receiver)) } }

        func take() -> [(PeerFrame, sender: Int32, receiver: Int32)] {
            frames.withLock { frames in
                defer { frames = [] }
                return frames
            }
        }
    }

    private struct Links: PeerLinks {
        let network: Network
        let sender: Int32

        func send(_ frame: PeerFrame, to node: NodeID) { network.add(frame, from: sender, to: node.rawValue) }

        func learnIfUnknown(_ node: NodeID, host _: String, port _: Int) {
            network.dialled.withLock { _ = $0.insert([sender, node.rawValue]) }
        }
    }
}
