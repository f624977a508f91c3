import ClusterMetadata
import Environment
import Gateway
import KafkaRecords
import NIOCore
import Node
import Replication
import Storage

/// Restarts a follower of a new cluster, while writes fill 40% of its link. It checks three laws:
///
/// - The follower catches up at 80% of the spare bandwidth.
/// - The bytes sent to it stay near the bytes that it stores.
/// - It is in sync while it follows the writes, however far away it is, and not while it catches up.
final class CatchUpDrill {
    private static let second: Int64 = 1_000_000_000
    private static let load = 0.4
    private static let secondsAway = 10.0

    private let world: SimulatedWorld
    private let distance: Distance
    private let groups: [RaftGroupID]
    private let valueBytes: Int
    private var written = 0
    private var rejection: StorageError?

    init(_ distance: Distance, seed: UInt64, trace: Trace = Trace()) {
        var random = SeededRandom(seed: seed ^ 0x4341_5443_4855_5021)
        self.distance = distance
        groups = (0..<([1, 3, 8].randomElement(using: &random) ?? 1)).map { RaftGroupID(RaftGroupID.firstPartition.rawValue + $0) }
        valueBytes = [10_000, 50_000].randomElement(using: &random) ?? 10_000
        world = SimulatedWorld(seed: seed, trace: trace) { profile in
            profile = Profile()
            profile.nodes = 3
            profile.cores = [1, 2, 8].randomElement(using: &random) ?? 1
            profile.distance = distance
            profile.duration = .zero
            profile.downMax = .seconds(1_000_000)
            profile.limits.groups.shards = 1
            // The link has about an eighth of 100 Mbit/s, and so have the sizes. The kept bytes decide whether snapshots are needed.
            profile.limits.raft.appendBytesMax /= 8
            profile.limits.snapshots.pieceBytesMax /= 8
            profile.limits.peers.socketBytesMax /= 8
            if random.chance(0.5) { profile.limits.raft.appliedBytesKept /= 8 }
        }
    }

    func run() throws(SimulationFailure) {
        defer { world.end() }
        try startCluster()
        try write(for: 4)
        guard groups.allSatisfy(isInSync) else { throw SimulationFailure(.safety, "a follower that keeps up is not in sync") }
        let storedBefore = stored(on: 2)
        world.end(2, power: false)
        try write(for: Self.secondsAway)
        let sentBefore = sent
        world.start(2)
        try catchUp()
        let ratio = Double(sent - sentBefore) / Double((written - storedBefore) * valueBytes)
        guard ratio < 1.15 else { throw SimulationFailure(.safety, "a follower was sent \(ratio) bytes for each byte that it lacked") }
    }

    private func catchUp() throws(SimulationFailure) {
        // The start, the first and last snapshots, and the samples of the leader take some time at any rate.
        let seconds = Self.secondsAway * Self.load / (1 - Self.load) / 0.8 + 2 + 25 * (distance.roundTrip / .seconds(1))
        let end = world.queue.now + Int64(seconds * Double(Self.second))
        while !groups.allSatisfy(isInSync) {
            guard world.queue.now < end else {
                throw SimulationFailure(.liveness, "after \(seconds) s, a follower has \(stored(on: 2)) of \(written) batches; \(distance)")
            }
            try write(for: 0.1)
        }
        guard Double(written - stored(on: 2)) < 3 * batchesPerSecond else {
            throw SimulationFailure(.safety, "a follower is in sync with \(stored(on: 2)) of \(written) batches")
        }
    }

    private func startCluster() throws(SimulationFailure) {
        world.queue.post(after: 1, .dials)
        for node in world.nodes { world.start(node.index) }
        try wait("distant nodes do not become ready") { world.nodes.allSatisfy { $0.alive?.node.isReady == true } }
        let partitions = groups.map { PartitionRecord(group: $0, replicas: world.nodes.map(\.configuration.id)) }
        let topic = TopicRecord(name: "distant", id: world.topics[0].id, partitions: partitions, configs: [:])
        var result: Result<Void, MetadataError>?
        world.nodes[0].alive?.cores.first?.gateway.controller?.perform({ _ in MetadataDecision([.createTopic(topic)], ()) }) { result = $0 }
        world.nodes[0].alive?.environment.cores.wake(core: 0)
        try wait("a topic is not created on distant nodes") { result != nil }
        if case .failure(let error) = result { throw SimulationFailure(.liveness, "a topic is not created on distant nodes: \(error)") }
        try wait("a new topic gets no leaders on distant nodes") { groups.allSatisfy { partition($0, on: 0)?.isLeading == true } }
    }

    private func wait(_ failure: String, _ condition: () -> Bool) throws(SimulationFailure) {
        let end = world.queue.now + 30 * Self.second
        while !condition() {
            guard world.queue.now < end else { throw SimulationFailure(.liveness, failure) }
            try world.run(until: world.queue.now + Self.second / 10)
        }
    }

    private var batchesPerSecond: Double { Self.load * Double(distance.bytesPerSecond) / Double(valueBytes) }

    private func write(for seconds: Double) throws(SimulationFailure) {
        let began = world.queue.now
        for number in 1...max(1, Int(seconds * batchesPerSecond)) {
            let group = groups[written % groups.count]
            let core = Int(group.rawValue) % world.profile.cores
            world.nodes[0].alive?.cores[core].engine.append(try batch(), to: group) { [weak self] result in
                if case .failure(let error) = result { self?.rejection = error }
            }
            world.nodes[0].alive?.environment.cores.wake(core: core)
            written += 1
            try world.run(until: began + Int64(Double(number) / batchesPerSecond * Double(Self.second)))
            if let rejection { throw SimulationFailure(.liveness, "a write fails although only a follower restarts: \(rejection)") }
        }
    }

    private func batch() throws(SimulationFailure) -> AppendBatch {
        var builder = RecordBatchBuilder(RecordBatchBuilder.Options())
        do {
            try builder.append(key: nil, value: ByteBuffer(repeating: 1, count: valueBytes), timestamp: SimulatedClock.epoch)
            return AppendBatch(
                bytes: try builder.finish(), recordCount: 1, maxTimestamp: SimulatedClock.epoch, producerID: -1, producerEpoch: -1,
                baseSequence: -1)
        } catch {
            throw SimulationFailure(.safety, "a batch cannot be built: \(error)")
        }
    }

    private func partition(_ group: RaftGroupID, on node: Int) -> Partition? {
        world.nodes[node].alive?.cores.lazy.compactMap { $0.engine.partition(group) }.first
    }

    private func isInSync(_ group: RaftGroupID) -> Bool {
        world.nodes[0].alive?.cores.contains { $0.replication.replica(group)?.membersInSync.count == 2 } ?? false
    }

    private func stored(on node: Int) -> Int { groups.reduce(0) { $0 + Int(partition($1, on: node)?.highWatermark ?? 0) } }
    private var sent: Int { world.network.sentBytes(from: 0, to: 2) ?? 0 }
}
