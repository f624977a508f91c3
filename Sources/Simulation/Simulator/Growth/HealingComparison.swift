import ClusterMetadata
import Environment
import KafkaProtocol
import Node
import SimulatedDisk
import Storage

/// Runs one schedule of faults twice, with healing and without. Healing must end with no fewer writable partitions, and survive no less.
///
/// A node is away for longer than the healing delay, the data grows, and then up to two nodes die in succession.
struct HealingComparison {
    fileprivate enum Absence: CaseIterable { case returnsLate, losesDisk, drained }

    private let seed: UInt64
    fileprivate let nodes: Int
    fileprivate let absence: Absence
    /// Whether the disks are two thirds full.
    fileprivate let isCrowded: Bool
    /// Positions among the world's nodes.
    fileprivate let absentee: Int
    fileprivate let deaths: [Int]

    init(seed: UInt64, nodes: Int?) {
        var random = SeededRandom(seed: seed)
        self.seed = seed
        self.nodes = max(GrowingCluster.founders + 1, nodes ?? Int.random(in: 4...5, using: &random))
        absence = Absence.allCases[Int(seed % 3)]
        isCrowded = seed % 4 == 3
        absentee = Int.random(in: 0..<self.nodes, using: &random)
        deaths = Array((0..<self.nodes).shuffled(using: &random).prefix(seed % 2 == 0 ? 2 : Int.random(in: 0...1, using: &random)))
    }

    func run(_ trace: Trace) throws(Simulation.Failed) -> GrowthSimulation.Outcome {
        var outcome = GrowthSimulation.Outcome(traceHash: 0, events: 0, acknowledged: 0, situations: [])
        do throws(SimulationFailure) {
            let without = try run(.off, trace, &outcome)
            let with = try run(.heal, trace, &outcome)
            guard with.writable >= without.writable, with.survives >= without.survives else {
                throw SimulationFailure(.safety, "the cluster ends as \(with) with healing, and as \(without) without")
            }
            if with.writable > without.writable { outcome.situations.insert(.healingSavedPartitions) }
        } catch {
            throw Simulation.Failed(failure: error, traceHash: trace.hash, recent: trace.recent)
        }
        outcome.traceHash = trace.hash
        return outcome
    }

    private func run(_ mode: BalanceMode, _ trace: Trace, _ outcome: inout GrowthSimulation.Outcome) throws(SimulationFailure)
        -> HealingRun.End
    {
        let cluster = GrowingCluster(seed: seed, nodes: nodes, mode: mode, trace: trace) { profile in
            profile.cores = min(2, profile.cores)
            profile.producePause = .milliseconds(200)
            profile.recordsMax = 1
            profile.valueBytesMax = 30_000
            // The copies take some seconds.
            profile.limits.raft.appliedEntriesKept = 3
            profile.limits.snapshots.pieceBytesMax = 32_000
            profile.limits.snapshots.bytesPerSecond = 100_000
        }
        defer { cluster.world.end() }
        let end = try HealingRun(cluster, self).run()
        outcome.events += cluster.world.eventCount
        outcome.acknowledged += cluster.acknowledged
        if mode == .heal { outcome.situations = cluster.situations }
        return end
    }
}

/// One of the two runs. It checks the ``StopLaw`` whenever it waits.
private final class HealingRun {
    struct End {
        var writable: Int
        /// How many more nodes may fail; -1 if a Raft group has no leader.
        var survives: Int
    }

    private let cluster: GrowingCluster
    private let schedule: HealingComparison
    private var stopLaw = StopLaw()

    init(_ cluster: GrowingCluster, _ schedule: HealingComparison) {
        self.cluster = cluster
        self.schedule = schedule
    }

    private var world: SimulatedWorld { cluster.world }

    func run() throws(SimulationFailure) -> End {
        try prepare()
        try sendAway(world.nodes[schedule.absentee])
        try write(batches: 4)
        for index in schedule.deaths {
            try stopPastHealingDelay(world.nodes[index])
            try watch(seconds: 60) { cluster.image.moves.isEmpty }
            try watch(seconds: 3)
        }
        let writable = try write(batches: 1)
        return End(writable: writable, survives: cluster.groups.map { StopLaw.spareVoters(of: $0, in: cluster) ?? -1 }.min() ?? -1)
    }

    private func prepare() throws(SimulationFailure) {
        try cluster.form()
        try cluster.join(upTo: schedule.nodes)
        let topic = TopicCreation(name: "topic", id: .random(using: &cluster.random), partitions: 12, replicationFactor: 3)
        try cluster.decide("create the topic", until: { $0.topics.count == 1 }) {
            $0.createTopics([topic], defaults: TopicDefaults(partitions: 1, replicationFactor: 3), limits: MetadataLimits()).commands
        }
        try cluster.wait(for: "all Raft groups to have leaders") { cluster.groups.allSatisfy(cluster.isLed) }
        try write(batches: 20)
        for node in world.nodes where schedule.isCrowded {
            let stored = (node.alive?.cores ?? []).flatMap(\.engine.sizes).reduce(0) { $0 + $1.bytes }
            node.disk.fill(leaving: stored / 2 + Int64(world.profile.limits.journal.totalBytesMax))
        }
    }

    private func sendAway(_ node: SimulatedNode) throws(SimulationFailure) {
        let id = node.configuration.id
        let before = cluster.partitions
        if schedule.absence == .drained { try set(.drained, of: id) }
        try stopPastHealingDelay(node)
        switch schedule.absence {
        case .returnsLate:
            try watch(seconds: 60) { cluster.image.moves.isEmpty }
            if schedule.isCrowded, !cluster.image.holdsNothing(id) { cluster.situations.insert(.healingLeftRoom) }
        case .losesDisk:
            node.replaceDisk(seed: cluster.random.next(), directory: cluster.random.next(), faults: node.disk.faults)
            if !cluster.image.moves.isEmpty { cluster.situations.insert(.diskReplacedWhileHealing) }
        case .drained:
            guard cluster.partitions == before else { throw SimulationFailure(.safety, "the drained node \(id) was replaced") }
            cluster.situations.insert(.drainedNodeAwaited)
        }
        let wasReplaced = cluster.partitions != before
        cluster.bringBack(node)
        try watch(seconds: 3)
        try set(.active, of: id)
        func isRestored() -> Bool {
            cluster.partitions == before && cluster.image.moves.isEmpty
                && cluster.groups.allSatisfy { StopLaw.spareVoters(of: $0, in: cluster) ?? 0 > 0 }
        }
        try watch(seconds: 150, until: isRestored)
        guard isRestored() else { throw SimulationFailure(.liveness, "node \(id) has not got its replicas back: \(cluster.partitions)") }
        if wasReplaced { cluster.situations.insert(.shareReturned) }
    }

    private func set(_ state: NodeState, of node: NodeID) throws(SimulationFailure) {
        try cluster.decide("mark node \(node) as \(state)", until: { $0.state(of: node) == state }) { _ in
            [.setBrokerConfigs(node: node, [ConfigUpdate(name: NodeState.setting, value: state.rawValue)])]
        }
    }

    private func stopPastHealingDelay(_ node: SimulatedNode) throws(SimulationFailure) {
        stopLaw.noteStop(of: node.configuration.id)
        cluster.stopForGood([node.configuration.id])
        // No verdict can know of a failure at once.
        try world.run(until: world.queue.now + 5 * GrowingCluster.second)
        try watch(seconds: world.profile.limits.metadata.healDelay.components.seconds + 1)
    }

    /// - Returns: the number of partitions that have accepted all the batches.
    @discardableResult
    private func write(batches: Int) throws(SimulationFailure) -> Int {
        var producers: [Producer] = []
        for partition in cluster.partitions {
            world.add { index, random in
                let producer = Producer(index: index, group: partition.group, isIdempotent: true, batchesMax: batches, random: random)
                producers.append(producer)
                return producer
            }
        }
        try watch(seconds: 10) { producers.allSatisfy { $0.acknowledged == batches } }
        return producers.count { $0.acknowledged == batches }
    }

    /// Returns after that time at the latest.
    private func watch(seconds: Int64, until isDone: () -> Bool = { false }) throws(SimulationFailure) {
        let end = world.queue.now + seconds * GrowingCluster.second
        while world.queue.now < end, !isDone() {
            try world.run(until: world.queue.now + GrowingCluster.second / 2)
            try stopLaw.check(cluster)
        }
        try world.compareReplicas()
    }
}
