import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication
import SimulatedDisk
import Storage

/// A partition, by the name that it has in both clusters.
struct PairedPartition: Hashable, CustomStringConvertible {
    var topic: String
    var index: Int32

    var description: String { "\(topic)-\(index)" }
}

/// One cluster of a ``ClusterPair``, with the truth about what it has committed.
final class LinkedCluster: CustomStringConvertible {
    /// The owner of all connections, for the world. ``LinkNetwork`` takes their events.
    private final class OutsideClient: SimulatedClient {
        let isIdle = true

        func step(_ world: SimulatedWorld) {}
        func finish() {}
    }

    let description: String
    let world: SimulatedWorld
    private unowned let pair: ClusterPair
    private var logs: [RaftGroupID: BatchHistory] = [:]
    private var phases: [String: MirrorPhase] = [:]
    /// See ``stopObserving()``.
    private(set) var isObserved = true
    /// The highest leader epoch that the cluster has advertised to an application.
    var advertisedEpochs: [PairedPartition: Int32] = [:]

    init(_ name: String, _ profile: Profile, in pair: ClusterPair) {
        description = name
        self.pair = pair
        world = SimulatedWorld(seed: pair.random.next(), trace: Trace { [trace = pair.trace] in trace.note("\(name) \($0)") }) {
            $0 = profile
        }
        advance(to: pair.now.nanoseconds)
        world.add { _, _ in OutsideClient() }
        for (node, address) in zip(world.nodes, addresses) {
            node.configure {
                $0.endpoints = [Endpoint(listener: "PLAINTEXT", host: address.host, port: 9092)]
                MirrorProfile.shorten(&$0)
            }
        }
        world.committed(.metadata).onCommit = { [unowned self] in metadataChanged() }
        world.queue.post(after: 1, .dials)
        world.queue.post(after: 1, .audit)
        powerOn()
    }

    var addresses: [SourceAddress] { world.nodes.map { SourceAddress(host: "\(self)-\($0.index + 1)", port: 9092) } }

    // MARK: - The truth

    /// The newest committed metadata.
    var metadata: MetadataImage { world.committed(.metadata).metadata }

    func phase(of topic: String) -> MirrorPhase? { phases[topic] }

    func partitions(of topic: String) -> [PairedPartition] {
        (metadata.topics[topic]?.partitions ?? []).indices.map { PairedPartition(topic: topic, index: Int32($0)) }
    }

    func group(of partition: PairedPartition) -> RaftGroupID? {
        metadata.topics[partition.topic]?.partitions.dropFirst(Int(partition.index)).first?.group
    }

    func log(_ partition: PairedPartition) -> BatchHistory { group(of: partition).flatMap { logs[$0] } ?? BatchHistory() }

    func replicas(of partition: PairedPartition) -> [Partition] { group(of: partition).map(world.replicas(of:)) ?? [] }

    /// The problems in the health verdicts of all running nodes.
    var problems: [HealthProblem] { world.nodes.compactMap(\.alive).flatMap { HealthVerdict($0.node.gateway.health.facts).problems } }

    private func metadataChanged() {
        let image = metadata
        for name in image.topics.keys.sorted() {
            for partition in partitions(of: name) {
                guard let group = group(of: partition), logs[group] == nil else { continue }
                logs[group] = BatchHistory()
                world.committed(group).onCommit = { [unowned self] in record(partition, group) }
            }
            let phase = image.topics[name].flatMap { image.mirrors[$0.id]?.phase }
            let former = exchange(&phases[name], with: phase)
            guard let phase, phase != former else { continue }
            pair.note("\(name) is \(phase) on the \(self)")
            pair.faults.topicChanged(from: former, to: phase)
        }
    }

    private func record(_ partition: PairedPartition, _ group: RaftGroupID) {
        guard let shadow = world.committed(group).partition, let log = logs[group] else { return }
        pair.check { () throws(SimulationFailure) in
            for batch in try LoggedBatch.read(shadow, from: log.end) {
                try CopyCheck(pair, partition, in: self).check(batch, after: log)
                log.append(batch)
            }
            log.start = shadow.logStart
        }
    }

    // MARK: - Events

    func advance(to time: Int64) {
        let skipped = world.queue.next(before: time)
        invariant(skipped == nil, "both clusters handle their events in the order of time")
    }

    func handleNextEvent() throws(SimulationFailure) {
        switch world.queue.next(before: world.queue.now + 1) {
        // Only `StepFaults` decides when a fault strikes.
        case nil, .fault: break
        case .connected(_, let number, let key): pair.network.accepted(number, by: key, of: self)
        case .toClient(_, let number, let bytes): pair.network.received(bytes, on: number, of: self)
        case .closed(_, let number): pair.network.closed(number, of: self)
        case .start(let index): start(world.nodes[index])
        case .audit:
            if isObserved { world.check { () throws(SimulationFailure) in try world.compareReplicas() } }
            pair.network.closeOrphans()
            world.queue.post(after: 5 * SimulatedWorld.auditPause, .audit)
        case let event?: world.handle(event)
        }
        if let failure = world.failure { throw SimulationFailure(failure.kind, "the \(self): \(failure)") }
    }

    private func start(_ node: SimulatedNode) {
        let connector = pair.network.connector(for: NodeKey(node: node.index, life: node.life + 1), of: self)
        node.configure { $0.sourceConnector = connector }
        world.start(node.index)
        if !isObserved { for core in node.alive?.cores ?? [] { core.replication.observer = nil } }
    }

    // MARK: - Disasters

    func powerOff() {
        for node in world.nodes {
            node.staysDown = true
            world.end(node.index, power: true)
        }
    }

    func powerOn() {
        for node in world.nodes {
            node.staysDown = false
            world.queue.post(after: 20_000_000, .start(node: node.index))
        }
    }

    /// Ends the record of what is committed. Call it before a loss of committed entries, which would contradict that record.
    func stopObserving() {
        isObserved = false
        for core in world.nodes.flatMap({ $0.alive?.cores ?? [] }) { core.replication.observer = nil }
    }

    /// Restarts all nodes from older disks. To a client, that is an unclean election.
    func rollBack(to disks: [SimulatedDisk]) {
        powerOff()
        stopObserving()
        for (node, disk) in zip(world.nodes, disks) { HistoryFaults.rollBack(node, to: disk, in: world) }
        powerOn()
    }
}
