import ClusterMetadata
import Environment
import KafkaRecords
import NIOCore
import Node
import Storage
import Testing

@testable import Simulator

/// A simulated cluster without random faults or clients: the test decides what happens. Nodes are numbered from 1.
///
/// A regression test proves with `#require` that its script reaches the situation of the bug. If a `Mutant` puts that bug back, the test
/// must fail with it in `scripts/mutants`.
final class ScriptedCluster {
    let world: SimulatedWorld
    /// The Raft group of the partition that ``createPartition(on:)`` creates.
    let partition = RaftGroupID.firstPartition

    /// Returns when all nodes that are not `down` accept clients.
    init(nodes: Int, down: Set<Int> = [], seed: UInt64 = 1, adjust: (inout Profile) -> Void = { _ in }) throws {
        world = SimulatedWorld(seed: seed) { profile in
            profile = Profile()
            profile.nodes = nodes
            profile.limits.groups.shards = 1
            // Every node runs the newest release from its first start.
            profile.duration = .zero
            // A stopped node starts again only when the test says so.
            profile.downMax = .seconds(1_000_000_000)
            adjust(&profile)
        }
        world.queue.post(after: 1, .dials)
        let running = (1...nodes).filter { !down.contains($0) }
        for id in running { start(id) }
        try run(until: "the nodes are ready") { running.allSatisfy { node($0)?.isReady == true && isOpen($0) } }
    }

    deinit { world.end() }

    // MARK: - State

    var nodeIDs: [Int] { world.nodes.map { $0.index + 1 } }

    func node(_ id: Int) -> Node? { world.nodes[id - 1].alive?.node }

    /// A simulated node that is found ready once keeps accepting connections, also while some Raft group has no leader.
    private func isOpen(_ id: Int) -> Bool { world.nodes[id - 1].alive?.isOpen ?? false }

    /// The first core. With 1, 2, 4 or 8 cores it has both the metadata and ``partition``.
    func core(_ id: Int) -> NodeCore? { world.nodes[id - 1].alive?.cores.first }

    func metadata(on id: Int) -> MetadataImage? { core(id)?.gateway.controller?.image }

    func replica(on id: Int) -> Partition? { core(id)?.engine.partition(partition) }

    func leader(among ids: [Int]) -> Int? { ids.first { replica(on: $0)?.isLeading ?? false } }

    // MARK: - Time

    func run(for duration: Duration) throws {
        try world.run(until: world.queue.now + duration.nanosecondsSaturating)
        try world.compareReplicas()
    }

    /// Fails the test if the condition does not hold within a simulated minute.
    func run(until what: Comment, sourceLocation: SourceLocation = #_sourceLocation, _ condition: () -> Bool) throws {
        let end = world.queue.now + 60_000_000_000
        while !condition(), world.queue.now < end { try world.run(until: world.queue.now + 500_000) }
        let isReached = condition()
        try #require(isReached, what, sourceLocation: sourceLocation)
        try world.compareReplicas()
    }

    // MARK: - Faults

    func start(_ id: Int) { world.start(id - 1) }

    func kill(_ id: Int) { world.end(id - 1, power: false) }

    func isolate(_ id: Int) {
        for other in nodeIDs where other != id {
            world.network.cut(from: id - 1, to: other - 1)
            world.network.cut(from: other - 1, to: id - 1)
        }
    }

    func healNetwork() { world.network.calm() }

    // MARK: - Operations

    /// Holds the result of an operation once it has one.
    final class Pending<Value> {
        var result: Value?
    }

    func begin<Value>(on id: Int, _ operation: (NodeCore, @escaping (Value) -> Void) -> Void) throws -> Pending<Value> {
        let pending = Pending<Value>()
        operation(try #require(core(id))) { pending.result = $0 }
        world.nodes[id - 1].alive?.environment.cores.wake(core: 0)
        return pending
    }

    func perform<Value>(on id: Int, _ operation: (NodeCore, @escaping (Value) -> Void) -> Void) throws -> Value {
        let pending = try begin(on: id, operation)
        try run(until: "node \(id) responds") { pending.result != nil }
        return try #require(pending.result)
    }

    /// Commits a change of the metadata through a node.
    func commit(_ command: MetadataCommand, on id: Int = 1) throws {
        let result: Result<Void, MetadataError> = try perform(on: id) { core, done in
            core.gateway.controller?.perform({ _ in MetadataDecision([command], ()) }, done: done)
        }
        try result.get()
    }

    /// Creates a topic of one partition, and waits until its first replica leads.
    func createPartition(on replicas: [Int], configs: [String: String] = [:]) throws {
        var topic = world.topics[0]
        topic.partitions = [PartitionRecord(group: partition, replicas: replicas.map { NodeID(Int32($0)) })]
        topic.configs["seaweedmq.topic"] = nil
        topic.configs.merge(configs) { _, given in given }
        try commit(.createTopic(topic))
        try run(until: "the partition has its replicas and its preferred leader") {
            leader(among: replicas) == replicas.first && replicas.allSatisfy { replica(on: $0) != nil }
        }
    }

    func reassignPartition(to replicas: [Int]) throws {
        try commit(.moveReplicas(topic: world.topics[0].id, [ReplicaMove(partition: 0, replicas: replicas.map { NodeID(Int32($0)) })]))
    }

    func beginAppend(_ batch: AppendBatch, on id: Int) throws -> Pending<Result<AppendOutcome, StorageError>> {
        try begin(on: id) { $0.engine.append(batch, to: partition, done: $1) }
    }

    /// - Returns: the batch's offset, or why it was rejected.
    func append(_ batch: AppendBatch, on id: Int) throws -> Result<Int64, StorageError> {
        try perform(on: id) { $0.engine.append(batch, to: partition, done: $1) }.map(\.baseOffset)
    }

    /// Connects a client that speaks the Kafka protocol.
    func connect(to id: Int) throws -> ClientLink {
        let link = ClientLink(client: world.clients.count, random: SeededRandom(seed: 1))
        world.add { _, _ in PassiveClient(link) }
        link.open(to: id - 1, world)
        try run(until: "node \(id) accepts the connection") { link.peer != nil }
        return link
    }

    private final class PassiveClient: SimulatedClient {
        private let link: ClientLink
        let isIdle = true

        init(_ link: ClientLink) { self.link = link }

        func link(_ connection: UInt64) -> ClientLink? { link.leads(connection) ? link : nil }
        func step(_ world: SimulatedWorld) {}
        func finish() {}
    }
}

extension AppendBatch {
    /// One record; from an idempotent producer if it has a sequence number.
    static func record(sequence: Int32? = nil, producer: Int64 = 7, bytes: Int? = nil) throws -> AppendBatch {
        var options = RecordBatchBuilder.Options()
        if let sequence { (options.producerID, options.producerEpoch, options.baseSequence) = (producer, 0, sequence) }
        var builder = RecordBatchBuilder(options)
        let timestamp = SimulatedClock.epoch
        try builder.append(
            key: nil, value: bytes.map { ByteBuffer(repeating: 1, count: $0) } ?? ByteBuffer(string: "value"), timestamp: timestamp)
        return AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: timestamp, producerID: options.producerID,
            producerEpoch: options.producerEpoch, baseSequence: options.baseSequence)
    }
}
