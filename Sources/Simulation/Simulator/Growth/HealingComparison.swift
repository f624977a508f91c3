import ClusterHealth
import ClusterMetadata
import Environment
import KafkaProtocol
import Node
import Placement
import SimulatedDisk
import Storage

/// Runs one schedule of faults twice, with healing and without. The ``HealingLaw`` and the ``StopLaw`` hold throughout, and healing must
/// end with no fewer writable partitions, and survive no less.
///
/// After an incident, during which another node may fail briefly, the data grows. Then up to two nodes die in succession.
struct HealingComparison {
    enum Incident: CaseIterable {
        /// A node is away for longer than the healing delay.
        case losesDisk, drained, returnsLate, returnsDuringMove
        /// Nodes are started, and stopped again.
        case trial
        /// All nodes start together, and one of them lacks records.
        case coldStart
    }

    /// Of every 20 seeds, those from this one on run a comparison.
    static let firstSeed: UInt64 = 13

    private let seed: UInt64
    fileprivate let nodes: Int
    let incident: Incident
    /// Whether the disks are two thirds full.
    fileprivate let isCrowded: Bool
    /// Whether an operator balances the cluster at first, which gives five nodes a vote.
    fileprivate let isBalanced: Bool
    /// Positions among the world's nodes.
    fileprivate let absentee: Int
    fileprivate let deaths: [Int]
    /// For how long the moves run before the absentee returns, or the nodes of a trial run.
    fileprivate let duration: Int64
    /// The node that fails briefly, and when, in thousandths of a period.
    let secondFailure: (node: Int, moment: Int64)?
    /// Whether that period is the absence or the trial, or else the seconds after it.
    let failsEarly: Bool

    init(seed: UInt64, nodes: Int?) {
        var random = SeededRandom(seed: seed)
        let incident = Incident.allCases[Int((seed % 20 - Self.firstSeed + seed / 20) % UInt64(Incident.allCases.count))]
        let count = max(GrowingCluster.founders + 1, nodes ?? (incident == .trial ? 5 : Int.random(in: 4...5, using: &random)))
        self.seed = seed
        self.incident = incident
        self.nodes = count
        isCrowded = seed % 4 == 3 && incident != .trial
        absentee = Int.random(in: 0..<count, using: &random)
        deaths = Array((0..<count).shuffled(using: &random).prefix(seed % 2 == 0 ? 2 : Int.random(in: 0...1, using: &random)))
        isBalanced = random.chance(0.5)
        duration = Int64.random(in: 0...8 * GrowingCluster.second, using: &random)
        let failure = (Int.random(in: 0..<count, using: &random), Int64.random(in: 0...1000, using: &random))
        secondFailure = random.chance(0.5) ? failure : nil
        failsEarly = random.chance(0.5) && incident != .coldStart && failure.0 != absentee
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

/// One of the two runs. It checks the laws whenever it waits.
private final class HealingRun {
    struct End {
        var writable: Int
        /// How many more nodes may fail; -1 if a Raft group has no leader.
        var survives: Int
    }

    /// Shorter than the healing delay.
    private static let briefFailure = 4 * GrowingCluster.second

    private let cluster: GrowingCluster
    private let schedule: HealingComparison
    private var stopLaw = StopLaw()
    private var healingLaw: HealingLaw?
    /// What is left of the second failure, in order of time.
    private var pending: [(at: Int64, step: () -> Void)] = []
    /// Whether the absentee is away, the nodes of the trial run, or the cold start is under way.
    private var isDuringIncident = false

    init(_ cluster: GrowingCluster, _ schedule: HealingComparison) {
        self.cluster = cluster
        self.schedule = schedule
    }

    private var world: SimulatedWorld { cluster.world }

    func run() throws(SimulationFailure) -> End {
        try prepare()
        let before = cluster.partitions
        switch schedule.incident {
        case .trial: try runTrial()
        case .coldStart: try startCold(world.nodes[schedule.absentee])
        default: try sendAway(world.nodes[schedule.absentee])
        }
        try awaitRestoration(of: before)
        try write(batches: 4)
        for index in schedule.deaths where world.nodes[index].alive != nil {
            try stopPastHealingDelay(world.nodes[index])
            try watch(seconds: 60) { cluster.image.moves.isEmpty }
            try watch(seconds: 3)
        }
        let writable = try write(batches: 1)
        return End(writable: writable, survives: cluster.groups.map { StopLaw.spareVoters(of: $0, in: cluster) ?? -1 }.min() ?? -1)
    }

    private func prepare() throws(SimulationFailure) {
        try cluster.form()
        if schedule.incident != .trial { try cluster.join(upTo: schedule.nodes) }
        if schedule.isBalanced {
            try cluster.requestBalance()
            try cluster.awaitBalance()
        }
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
        healingLaw = HealingLaw(cluster)
    }

    // MARK: - Incidents

    private func runTrial() throws(SimulationFailure) {
        // With these racks, five voters would survive more than the founders do.
        for (node, rack) in zip(world.nodes.dropFirst(GrowingCluster.founders), ["b", "c"]) where node.configuration.rack != nil {
            node.configure { $0.rack = rack }
        }
        try cluster.join(upTo: schedule.nodes)
        let trialTime = 4 * GrowingCluster.second + schedule.duration
        // All nodes of the trial stop anyway.
        if schedule.failsEarly { scheduleSecondFailure(among: GrowingCluster.founders, within: trialTime) }
        isDuringIncident = true
        try watch(for: trialTime)
        isDuringIncident = false
        for node in world.nodes.dropFirst(GrowingCluster.founders) { stop(node) }
        let planner = VoterPlanner(cluster.image.nodesInOrder.map { PlacementNode($0.id, rack: $0.rack) })
        if planner.improvement(over: cluster.image.shards?.replicas ?? []) != nil { cluster.situations.insert(.trialEnded) }
        if !schedule.failsEarly { scheduleSecondFailure() }
    }

    private func startCold(_ laggard: SimulatedNode) throws(SimulationFailure) {
        stop(laggard)
        try write(batches: 8)
        for node in world.nodes { stop(node) }
        try watch(seconds: 1)
        for node in world.nodes { start(node) }
        cluster.situations.insert(.laggardStartedCold)
        scheduleSecondFailure()
        isDuringIncident = true
        // The leaders report the laggard within a second of their election.
        try watch(for: 4 * GrowingCluster.second, step: GrowingCluster.second / 20)
        isDuringIncident = false
    }

    private func sendAway(_ node: SimulatedNode) throws(SimulationFailure) {
        let id = node.configuration.id
        let before = cluster.partitions
        if schedule.incident == .drained { try set(.drained, of: id) }
        if schedule.failsEarly { scheduleSecondFailure(within: pastHealingDelay + schedule.duration) }
        isDuringIncident = true
        try stopPastHealingDelay(node)
        switch schedule.incident {
        case .returnsLate:
            try watch(seconds: 60) { cluster.image.moves.isEmpty }
            if schedule.isCrowded, !cluster.image.holdsNothing(id) { cluster.situations.insert(.healingLeftRoom) }
            if cluster.partitions != before { cluster.situations.insert(.shareReturned) }
        case .losesDisk:
            node.replaceDisk(seed: cluster.random.next(), directory: cluster.random.next(), faults: node.disk.faults)
            if !cluster.image.moves.isEmpty { cluster.situations.insert(.diskReplacedWhileHealing) }
        case .drained:
            guard cluster.partitions == before else { throw SimulationFailure(.safety, "the drained node \(id) was replaced") }
            cluster.situations.insert(.drainedNodeAwaited)
        default: try watch(for: schedule.duration)
        }
        isDuringIncident = false
        start(node)
        if !schedule.failsEarly { scheduleSecondFailure() }
        try watch(seconds: 3)
        try set(.active, of: id)
    }

    private func scheduleSecondFailure(among count: Int = .max, within period: Int64 = 6 * GrowingCluster.second) {
        guard let failure = schedule.secondFailure, case let node = world.nodes[failure.node % count], node.alive != nil else { return }
        let time = world.queue.now + period * failure.moment / 1000
        pending = [(time, { [unowned self] in strike(node) }), (time + Self.briefFailure, { [unowned self] in start(node) })]
    }

    private func strike(_ node: SimulatedNode) {
        cluster.situations.insert(isDuringIncident ? .failureDuringIncident : .failureAfterIncident)
        if !cluster.image.moves.isEmpty { cluster.situations.insert(.failureDuringMove) }
        stop(node)
    }

    /// Waits until the incident has left no trace.
    private func awaitRestoration(of before: [PartitionRecord]) throws(SimulationFailure) {
        func isRestored() -> Bool {
            pending.isEmpty && cluster.partitions == before && cluster.image.moves.isEmpty && healingLaw?.isRestored == true
                && cluster.groups.allSatisfy { StopLaw.spareVoters(of: $0, in: cluster) ?? 0 > 0 }
                && cluster.verdict?.problems.contains { $0.kind == .underReplicated } == false
        }
        try watch(seconds: 150, until: isRestored)
        guard isRestored() else {
            let problems = cluster.verdict?.problems.map(\.text) ?? []
            throw SimulationFailure(
                .liveness, "the cluster is not as before: \(problems), \(cluster.image.shards?.replicas ?? []), \(cluster.partitions)")
        }
        healingLaw = HealingLaw(cluster)
    }

    // MARK: - Steps

    private func stop(_ node: SimulatedNode) {
        cluster.stopForGood([node.configuration.id])
        stopLaw.noteStop(of: node.configuration.id, in: cluster)
    }

    private func start(_ node: SimulatedNode) {
        stopLaw.noteStart(of: node.configuration.id, in: cluster)
        cluster.bringBack(node)
    }

    private func set(_ state: NodeState, of node: NodeID) throws(SimulationFailure) {
        try cluster.decide("mark node \(node) as \(state)", until: { $0.state(of: node) == state }) { _ in
            [.setBrokerConfigs(node: node, [ConfigUpdate(name: NodeState.setting, value: state.rawValue)])]
        }
    }

    private func stopPastHealingDelay(_ node: SimulatedNode) throws(SimulationFailure) {
        stop(node)
        try watch(for: pastHealingDelay)
    }

    private var pastHealingDelay: Int64 { (world.profile.limits.metadata.healDelay.components.seconds + 3) * GrowingCluster.second }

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

    private func watch(seconds: Int64, until isDone: () -> Bool = { false }) throws(SimulationFailure) {
        try watch(for: seconds * GrowingCluster.second, until: isDone)
    }

    /// Returns after that time at the latest.
    private func watch(for time: Int64, step: Int64 = GrowingCluster.second / 4, until isDone: () -> Bool = { false })
        throws(SimulationFailure)
    {
        let end = world.queue.now + time
        while world.queue.now < end, !isDone() {
            try world.run(until: min(end, world.queue.now + step))
            try stopLaw.check(cluster)
            try healingLaw?.check(cluster)
            let moves = cluster.image.moves
            if cluster.partitions.contains(where: { moves[$0.group] == $0.replicas }) { cluster.situations.insert(.healingCancelled) }
            if let next = pending.first, next.at <= world.queue.now { pending.removeFirst().step() }
        }
        try world.compareReplicas()
    }
}
