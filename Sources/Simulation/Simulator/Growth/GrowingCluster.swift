import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import Replication
import SimulatedDisk
import Storage

/// The world of a ``GrowthSimulation`` or a ``HealingComparison``, and what an operator can do to it.
final class GrowingCluster {
    static let founders = 3
    static let manualTopic = "manual"
    static let second: Int64 = 1_000_000_000
    private static let tinyDiskBytes: Int64 = 4 << 20

    let world: SimulatedWorld
    var random: SeededRandom
    var situations: Set<GrowthSimulation.Situation> = []
    private(set) var laws: PlacementLaws
    private var capacities: [NodeID: Int64] = [:]

    /// - Parameter mode: nil lets the seed choose the mode, and disks of different sizes.
    init(seed: UInt64, nodes: Int?, mode: BalanceMode? = nil, trace: Trace, adjust: (inout Profile) -> Void = { _ in }) {
        var random = SeededRandom(seed: seed ^ 0x4752_4F57_5448)
        var profile = Self.profile(nodes: max(Self.founders + 1, nodes ?? Int.random(in: 5...9, using: &random)), using: &random)
        adjust(&profile)
        // The world's own choices of workload depend on its seed. This one selects none of them.
        world = SimulatedWorld(seed: 1, trace: trace) { $0 = profile }
        world.faultRandom = random.fork()
        let firstRacks: [String?] = [["a", "b", "c"], ["a", "b", "c"], ["a", "a", "b"], [nil, nil, nil]][Int(seed % 4)]
        let laterRacks = random.chance(0.3) ? ["a", "b", "c", "d"] : ["a", "b", "c"]
        let founders = world.nodes.prefix(Self.founders).map(\.voter)
        for node in world.nodes {
            let isFounder = node.index < Self.founders
            let rack = isFounder ? firstRacks[node.index] : firstRacks[0] == nil ? nil : laterRacks.randomElement(using: &random)
            node.upgrade(to: FeatureLevel.known)
            node.configure {
                $0.firstVoters = founders
                $0.rack = rack
                $0.settings[BrokerConfigs.autoBalanceMode.name] = (mode ?? (seed % 5 == 0 ? .balance : nil))?.rawValue
            }
            let isTiny = seed % 3 == 0 && node.index == Self.founders
            node.disk.faults.capacity = isTiny ? Self.tinyDiskBytes : random.chance(0.25) ? 64 << 20 : 32 << 20
            if mode != nil { node.disk.faults.capacity = 32 << 20 }
            capacities[node.configuration.id] = node.disk.faults.capacity
        }
        self.random = random
        laws = PlacementLaws(capacities: capacities)
        world.committed(.metadata).onCommit = { [unowned self] in
            world.check { () throws(SimulationFailure) in situations.formUnion(try laws.check(image, at: world.queue.now)) }
        }
    }

    private static func profile(nodes: Int, using random: inout SeededRandom) -> Profile {
        var profile = Profile()
        profile.nodes = nodes
        profile.cores = [1, 1, 2, 8].randomElement(using: &random) ?? 1
        profile.producePause = .milliseconds(600)
        profile.valueBytesMax = 1000
        profile.limits.groups.shards = 2
        profile.limits.metadata.healDelay = .seconds(8)
        profile.limits.raft.appliedEntriesKept = [3, 256].randomElement(using: &random) ?? 3
        profile.limits.journal.segmentBytes = 50_000
        profile.limits.journal.totalBytesMax = 200_000
        profile.limits.journal.uncheckpointedBytesMax = 50_000
        profile.limits.journal.growthBytes = 4096
        profile.limits.journal.spareSegmentsMax = 0
        profile.limits.journal.freeBytesReserve = 20_000
        return profile
    }

    // MARK: - The truth

    /// The newest committed metadata.
    var image: MetadataImage { world.committed(.metadata).metadata }
    var partitions: [PartitionRecord] { image.topicNamesInOrder.flatMap { image.topics[$0]?.partitions ?? [] } }
    var automaticPartitions: [PartitionRecord] { partitions.filter { image.placement.manual[$0.group] == nil } }
    var groups: [RaftGroupID] { [.metadata] + image.coordinators.flatMap(\.groups) + partitions.map(\.group) }
    var runningNodes: [NodeID] { world.nodes.filter { $0.alive != nil }.map(\.configuration.id) }
    var acknowledged: Int { partitions.reduce(0) { $0 + world.model($1.group).acknowledgedCount } }
    var verdict: HealthVerdict? { controller?.alive.map { HealthVerdict($0.node.gateway.health.facts) } }

    func hasLargeDisk(_ node: NodeID) -> Bool { capacities[node] != Self.tinyDiskBytes }

    func isLed(_ group: RaftGroupID) -> Bool { leader(of: group) != nil }

    private var controller: SimulatedNode? {
        world.nodes.first { $0.alive?.cores.contains { $0.gateway.controller?.isLeading ?? false } ?? false }
    }

    func leader(of group: RaftGroupID) -> Replica? {
        world.nodes.flatMap { $0.alive?.cores ?? [] }.first { $0.replication.isLed(group) }?.replication.replica(group)
    }

    // MARK: - Operations

    func form() throws(SimulationFailure) {
        world.queue.post(after: 1, .dials)
        try join(upTo: Self.founders)
        try wait(for: "the feature level to rise") { image.placement.healsByDefault }
    }

    /// Starts three nodes, creates topics, and starts producers that fill them unevenly.
    func bootstrap() throws(SimulationFailure) {
        try form()
        var wanted = (0..<Int.random(in: 1...3, using: &random)).map { number in
            TopicCreation(
                name: "topic-\(number)", id: .random(using: &random), partitions: Int32.random(in: 1...6, using: &random),
                replicationFactor: 3)
        }
        var manual = TopicCreation(name: Self.manualTopic, id: .random(using: &random))
        manual.assignments = [.init(partition: 0, replicas: runningNodes)]
        wanted.append(manual)
        try decide("create the topics", until: { $0.topics.count == wanted.count && !$0.placement.manual.isEmpty }) { [wanted] image in
            image.createTopics(wanted, defaults: TopicDefaults(partitions: 1, replicationFactor: 3), limits: MetadataLimits()).commands
        }
        try wait(for: "the partitions to have leaders") { partitions.map(\.group).allSatisfy(isLed) }
        for partition in partitions {
            let batches = [3, 20, 100].randomElement(using: &random) ?? 20
            world.add { Producer(index: $0, group: partition.group, isIdempotent: true, batchesMax: batches, random: $1) }
        }
        try run(for: 4 * Self.second)
    }

    func join(upTo count: Int) throws(SimulationFailure) {
        for index in image.nodes.count..<count { world.start(index) }
        try wait(for: "\(count) nodes to register") { image.nodes.values.count { !$0.endpoints.isEmpty } == count }
    }

    /// Has the controller commit commands, again if it loses them.
    func decide(
        _ what: String, until isDone: (MetadataImage) -> Bool, _ commands: @escaping @Sendable (MetadataImage) -> [MetadataCommand]
    ) throws(SimulationFailure) {
        var next = world.queue.now
        try wait(for: "the controller to \(what)", step: Self.second / 200) {
            guard !isDone(image) else { return true }
            guard world.queue.now >= next, let gateway = controller?.alive?.node.gateway else { return false }
            next = world.queue.now + Self.second
            gateway.inboxes[gateway.owner(of: .metadata)].post {
                $0.controller?.perform({ MetadataDecision(commands($0), ()) }, done: { _ in })
            }
            return false
        }
    }

    func requestBalance() throws(SimulationFailure) {
        try decide("request a balancing run", until: { $0.placement.isBalanceRequested }) {
            BalanceRun.start(in: $0, includesManual: false).commands
        }
    }

    func awaitBalance() throws(SimulationFailure) {
        try wait(for: "the balancing run to end") { !image.placement.isBalanceRequested && image.moves.isEmpty }
    }

    /// Stops the controller or another node a few times. Each restarts before it would count as dead.
    func crashNodes() throws(SimulationFailure) {
        for _ in 0..<Int.random(in: 0...2, using: &random) {
            try run(for: Int64.random(in: 1...4 * Self.second, using: &random))
            let controller = controller
            guard let victim = random.chance(0.5) ? controller : world.nodes.filter({ $0.alive != nil }).randomElement(using: &random)
            else {
                continue
            }
            if victim === controller, image.placement.isBalanceRequested { situations.insert(.controllerLostDuringRun) }
            world.end(victim.index, power: random.chance(0.5))
            try wait(for: "node \(victim.index) to restart") { victim.alive != nil }
        }
    }

    func stopForGood(_ nodes: [NodeID]) {
        for node in world.nodes where nodes.contains(node.configuration.id) {
            node.staysDown = true
            laws.noteLoss(of: node.configuration.id, at: world.queue.now)
            world.end(node.index, power: true)
        }
    }

    /// Starts a node that ``stopForGood(_:)`` has stopped.
    func bringBack(_ node: SimulatedNode) {
        node.staysDown = false
        laws.noteReturn(of: node.configuration.id, at: world.queue.now)
        world.start(node.index)
    }

    /// Waits until the controller has had time to plan, and every Raft group has the voters that the metadata gives it.
    func awaitVoters() throws(SimulationFailure) {
        try run(for: 12 * Self.second)
        try wait(for: "the Raft groups to reach their voters") {
            let shards = image.coordinators.flatMap { placement in placement.groups.map { ($0, placement.replicas) } }
            let groups = [(.metadata, image.shards?.replicas ?? [])] + shards + partitions.map { ($0.group, $0.replicas) }
            return groups.allSatisfy { group, wanted in
                leader(of: group).map { !$0.configuration.isJoint && Set($0.configuration.voters.map(\.node)) == Set(wanted) } ?? false
            }
        }
        try run(for: 2 * Self.second)
    }

    /// Every running replica has every acknowledged batch.
    func verifyRecords() throws(SimulationFailure) {
        for client in world.clients { client.finish() }
        try wait(for: "the producers to finish") { world.clients.allSatisfy(\.isIdle) }
        for partition in partitions {
            var replicas: [Partition] {
                let assigned = image.topics.values.flatMap(\.partitions).first { $0.group == partition.group }?.replicas ?? []
                let nodes = world.nodes.filter { assigned.contains($0.configuration.id) }
                return nodes.flatMap { $0.alive?.cores ?? [] }.compactMap { $0.engine.partition(partition.group) }
            }
            try wait(for: "the replicas of group \(partition.group) to catch up") {
                replicas.count >= 2 && replicas.allSatisfy { $0.highWatermark >= world.model(partition.group).acknowledgedEnd }
            }
            for (number, replica) in replicas.enumerated() { try world.verify(replica, from: 0, on: number) }
        }
    }

    // MARK: - Time

    func wait(for what: String, step: Int64 = second / 4, _ condition: () -> Bool) throws(SimulationFailure) {
        let end = world.queue.now + 120 * Self.second
        while !condition() {
            guard world.queue.now < end else {
                world.noteGroupsInNeed()
                throw SimulationFailure(.liveness, "waited in vain for \(what): \(verdict?.problems.map(\.text) ?? [])")
            }
            try world.run(until: world.queue.now + step)
        }
        try world.compareReplicas()
    }

    private func run(for time: Int64) throws(SimulationFailure) { try world.run(until: world.queue.now + time) }
}
