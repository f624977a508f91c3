import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import MirrorLinks
import NIOCore
import Node
import NodeFixtures
import PeerCalls
import Synchronization
import Testing

/// Queues what the nodes send to each other, until ``LinkedPair`` delivers it.
final class Wires: SourceConnector {
    final class Wire: SourceConnection {
        let host: String
        let port: Int
        let closed: @Sendable (SourceFailure) -> Void
        let frames = Mutex<[ByteBuffer]>([])
        let responders = Mutex<[@Sendable (ByteBuffer) -> Void]>([])
        let isClosed = Mutex(false)

        init(_ address: SourceAddress, closed: @escaping @Sendable (SourceFailure) -> Void) {
            (host, port, self.closed) = (address.host, address.port, closed)
        }

        func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void) {
            frames.withLock { $0.append(frame) }
            responders.withLock { $0.append(response) }
        }

        func close() { isClosed.withLock { $0 = true } }
    }

    let opened = Mutex<[Wire]>([])

    func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection {
        let wire = Wire(address, closed: closed)
        opened.withLock { $0.append(wire) }
        return wire
    }
}

/// Two clusters of one node each. `source` has the topic `orders`, and both have an unrelated topic `t`.
final class LinkedPair {
    static let secret = "correct-horse"

    let source: NodeFixture
    let mirror: NodeFixture
    /// The hosts that the other cluster cannot reach.
    var unreachable: Set<String> = []
    /// Called whenever a node has had its turns.
    var observe: () -> Void = {}
    /// The source of links that import.
    let queue = SimulatedQueue()
    private let wires = Wires()
    private var connections: [(wire: Wires.Wire, client: NodeFixture.Client)] = []
    /// A closed connection would remove its group members.
    private var clients: [NodeFixture.Client] = []

    /// Lets the link `old` mirror topics that have no ACLs, although both clusters have an authorizer.
    func acceptOpenAccess() {
        let consent = ConfigUpdate(name: BrokerConfigs.mirrorOpenAccessLinks.name, value: "old")
        for node in [source, mirror] {
            node.cores[0].gateway.controllerClient.perform({ _ in
                MetadataDecision([.setBrokerConfigs(node: MetadataImage.clusterDefaults, [consent])], ())
            }) {
                if case .failure(let error) = $0 { Issue.record("\(error)") }
            }
            node.settle()
        }
    }

    init(configure: @escaping (inout NodeConfiguration) -> Void = { _ in }) throws {
        var limits = Limits()
        limits.groups.shards = 2
        (limits.links.topicInterval, limits.links.offsetInterval, limits.links.accessInterval) = (.seconds(1), .seconds(1), .seconds(1))
        (limits.links.groupQuiet, limits.links.stallMax) = (.seconds(3), .seconds(3))
        limits.links.groupWaitMax = .seconds(25)
        (source, mirror) = try (NodeFixture(partitions: 1, limits: limits), NodeFixture(partitions: 1, limits: limits, seed: 1))
        for (node, host) in [(source, "source"), (mirror, "mirror")] {
            node.reconfigure = { [wires] in
                ($0.sourceConnector, $0.endpoints) = (wires, [Endpoint(listener: "PLAINTEXT", host: host, port: 9092)])
                configure(&$0)
            }
            try node.restart()
        }
        // A restarted fixture repeats its random numbers, so only the time gives this topic an id of its own.
        try run(for: .milliseconds(50))
        try create("orders", on: source)
    }

    static var settings: LinkSettings {
        var settings = LinkSettings()
        (settings.bootstrap, settings.topics) = ([SourceAddress(host: "source", port: 9092)], ["orders.*"])
        settings.security = SourceSecurity(["sasl.password": secret])
        return settings
    }

    func link(_ change: (inout LinkSettings) -> Void = { _ in }) throws {
        var settings = Self.settings
        change(&settings)
        try succeed(.create(link: "old", settings: settings, isDryRun: false))
        try run(for: .milliseconds(500))
    }

    // MARK: - Time

    func run(for duration: Duration) throws { for _ in 0..<duration.milliseconds / 50 { try step() } }

    func run(until isDone: () throws -> Bool, sourceLocation: SourceLocation = #_sourceLocation) throws {
        for _ in 0..<1200 {
            if try isDone() { return }
            try step()
        }
        try #require(Bool(false), "not within a minute", sourceLocation: sourceLocation)
    }

    /// The node loses its memory, as a new controller or coordinator has none.
    func restart(_ node: NodeFixture) throws {
        unreachable = ["source", "mirror"]
        _ = deliver()
        unreachable = []
        queue.forgetNode()
        try node.restart()
    }

    private func step() throws {
        for node in [source, mirror] { node.advance(by: .milliseconds(50)) }
        var audit = InvariantAudit()
        for node in [source, mirror] { MirrorInvariants.check(node.image.mirrors, &audit) }
        try #require(audit.violations == [])
        queue.now = mirror.environment.clock.now
        var rounds = 0
        while deliver() {
            rounds += 1
            try #require(rounds < 500, "the nodes send requests without a pause")
            for node in [source, mirror] {
                observe()
                node.settle()
            }
        }
    }

    private func deliver() -> Bool {
        func node(_ wire: Wires.Wire) -> NodeFixture { wire.host == "source" ? source : mirror }
        let opened = wires.opened.withLock { exchange(&$0, with: []) }
        var isActive = queue.serve(accepting: opened.filter { SourceAddress(importing: $0.host) != nil })
        connections += opened.filter { SourceAddress(importing: $0.host) == nil }.map { ($0, node($0).connect()) }
        connections.removeAll { wire, client in
            guard unreachable.contains(wire.host) || wire.isClosed.withLock({ $0 }) else { return false }
            client.connection.closedByPeer()
            wire.closed(SourceFailure(.unreachable, "\(wire.host) is down"))
            isActive = true
            return true
        }
        for (wire, client) in connections {
            for frame in wire.frames.withLock({ exchange(&$0, with: []) }) {
                client.connection.received(frame, at: node(wire).environment.clock.now)
                isActive = true
            }
            while let frame = client.output.takeFrame() {
                wire.responders.withLock { $0.removeFirst() }(frame)
                isActive = true
            }
        }
        return isActive
    }

    // MARK: - Requests

    func ask<Message: RequestMessage>(_ message: Message, version: Int16, on node: NodeFixture) throws -> Message.Response {
        let client = node.connect(core: 1)
        clients.append(client)
        try node.send(message, version: version, on: client)
        var responses: [Message.Response] = []
        try run {
            responses += try node.answers(client, version: version)
            return !responses.isEmpty
        }
        return responses[0]
    }

    func perform(_ operation: MirrorOperation, on node: NodeFixture? = nil) throws -> MirrorReply {
        let request = DescribeClusterRequest.with { $0.mirrorRequest = operation.encodedValue() }
        let bytes = try ask(request, version: 0, on: node ?? mirror).mirrorResponse
        #expect(!String(buffer: bytes).contains(Self.secret))
        return try MirrorReply.decodeValue(bytes)
    }

    @discardableResult
    func succeed(_ operation: MirrorOperation, on node: NodeFixture? = nil, at place: SourceLocation = #_sourceLocation) throws
        -> MirrorReply
    {
        let reply = try perform(operation, on: node)
        try #require(reply.code == .none, "\(reply.message) \(reply.findings)", sourceLocation: place)
        return reply
    }

    var status: LinkStatus { get throws { try #require(succeed(.status(link: "old", withPartitions: true)).links.first) } }

    func create(_ topic: String, on node: NodeFixture, configs: [String: String] = [:]) throws {
        var request = CreateTopicsRequest.with { $0.timeoutMs = 1000 }
        request.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (topic, 1, 1) }]
        request.topics[0].configs = configs.map { name, value in .with { ($0.name, $0.value) = (name, value) } }
        try #require(ask(request, version: 7, on: node).topics[0].errorCode == .none)
    }

    /// - Returns: the first offset, or -1.
    @discardableResult
    func produce(_ count: Int, on node: NodeFixture, topic: String = "orders") throws -> Int64 {
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        for _ in 0..<count { try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: 1_700_000_000_000) }
        return try ask(NodeFixture.produce(builder.finish(), to: topic), version: 9, on: node).responses[0].partitionResponses[0]
            .baseOffset
    }

    @discardableResult
    func commit(_ offset: Int64, on node: NodeFixture, topic: String = "orders", epoch: Int32 = -1) throws -> ErrorCode {
        var request = OffsetCommitRequest.with {
            ($0.groupId, $0.memberId, $0.generationIdOrMemberEpoch) = ("g", epoch < 0 ? "" : "m", epoch)
        }
        request.topics = [.with { $0.name = topic }]
        request.topics[0].partitions = [
            .with { ($0.committedOffset, $0.committedMetadata, $0.committedLeaderEpoch) = (offset, "note", 99) }
        ]
        return try ask(request, version: 9, on: node).topics[0].partitions[0].errorCode
    }

    /// Reads the group's offset as a tool does, which is never held.
    func offset(on node: NodeFixture) throws -> Int64? {
        let response = try ask(OffsetFetchRequest.with { ($0.groupId, $0.topics) = ("g", nil) }, version: 7, on: node)
        return response.topics.first { $0.name == "orders" }?.partitions.first?.committedOffset
    }

    /// Joins with the consumer protocol.
    @discardableResult
    func join(on node: NodeFixture, group: String = "g", topic: String = "orders") throws -> ConsumerGroupHeartbeatResponse {
        var request = ConsumerGroupHeartbeatRequest.with { ($0.groupId, $0.memberId, $0.rebalanceTimeoutMs) = (group, "m", 60_000) }
        request.topicPartitions = []
        if topic.hasSuffix("*") { request.subscribedTopicRegex = topic } else { request.subscribedTopicNames = [topic] }
        return try ask(request, version: 1, on: node)
    }

    func leave(on node: NodeFixture) throws {
        let request = ConsumerGroupHeartbeatRequest.with { ($0.groupId, $0.memberId, $0.memberEpoch) = ("g", "m", -1) }
        try #require(ask(request, version: 1, on: node).errorCode == .none)
    }
}

extension NodeFixture {
    var image: MetadataImage { cores[0].gateway.metadata }
    var orders: MirroredTopic? { image.topics["orders"].flatMap { image.mirrors[$0.id] } }
    var problems: [NodeProblem.Kind] { node.problems.all.map(\.kind) }
    var end: Int64? {
        image.partition("orders", 0).flatMap { record in cores.compactMap { $0.engine.partition(record.group) }.first?.highWatermark }
    }
}

extension MirrorOperation {
    static func promotion(_ topics: [String] = [], _ change: (inout PromotionOptions) -> Void = { _ in }) -> MirrorOperation {
        var options = PromotionOptions()
        options.isDryRun = false
        change(&options)
        return .promote(link: "old", topics: topics, options: options)
    }

    static func reversal(to host: String?) -> MirrorOperation {
        .reverse(
            link: "old", topics: [], bootstrap: host.map { [SourceAddress(host: $0, port: 9092)] } ?? [], security: SourceSecurity(),
            isDryRun: false)
    }
}
