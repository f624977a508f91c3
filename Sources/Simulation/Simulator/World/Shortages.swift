import ClusterHealth
import Environment
import Gateway
import Node
import Replication
import SimulatedDisk

/// Exhausted descriptors and inodes, and stuck connections, for the seeds with ``Profile/hasShortages``. None of them may stop a node.
struct Shortages {
    private let world: SimulatedWorld

    init(_ world: SimulatedWorld) { self.world = world }

    static func adjust(_ profile: inout Profile) {
        profile.hasShortages = true
        profile.limits.raft.lagTimeMax = .seconds(2)
        profile.limits.raft.writeWaitMax = .seconds(2)
        // Searches queue up, and responses hold at most one open file.
        profile.limits.recordLog.descriptorsMax = 8
    }

    /// Runs the world until `end`. Besides its other faults, it has one of these from time to time.
    func run(until end: Int64) throws(SimulationFailure) {
        var random = SeededRandom(seed: world.seed ^ 0x5348_4F52_5441_4745)
        var round = Int.random(in: 0..<3, using: &random)
        while world.queue.now < end {
            try world.run(until: min(end, world.queue.now + Int64.random(in: 1...1_000_000_000, using: &random)))
            let until = min(end, world.queue.now + Int64.random(in: 1...3_000_000_000, using: &random))
            let nodes = world.nodes.shuffled(using: &random)
            round += 1
            switch round % 3 {
            case 0: try exhaust(\.lacksDescriptors, of: nodes[0], until: until, .descriptorsExhausted)
            case 1: try exhaust(\.lacksInodes, of: nodes[0], until: until, .inodesExhausted)
            default: if nodes.count > 1 { stick(from: nodes[0], to: nodes[1], until: until) }
            }
        }
    }

    private func stick(from sender: SimulatedNode, to receiver: SimulatedNode, until: Int64) {
        world.trace.note("\(world.queue.now) the bulk connection from node \(sender.index) to \(receiver.index) is stuck until \(until)")
        world.network.stickBulkConnection(from: sender.index, to: receiver.index, until: until)
    }

    /// The shortage spares the checks, which read the same disk, and a node that is starting, which may refuse to start.
    private func exhaust(
        _ fault: WritableKeyPath<DiskFaults, Bool>, of node: SimulatedNode, until: Int64, _ mark: Coverage
    ) throws(SimulationFailure) {
        guard node.alive?.node.isReady == true else { return }
        world.trace.note("\(world.queue.now) node \(node.index): \(mark) until \(until)")
        var isReported: Bool { node.alive?.node.problems.all.contains { $0.kind == .outOfFiles } ?? false }
        node.shortageEnd = until
        let key = node.key
        let wasReported = isReported
        while let event = world.queue.next(before: until) {
            switch event {
            case .turn(key, _), .deadline(key, _, _), .job(key, _, _): node.disk.faults[keyPath: fault] = true
            default: break
            }
            world.handle(event)
            node.disk.faults[keyPath: fault] = false
            if let failure = world.failure { throw failure }
        }
        if isReported, !wasReported { world.saw(mark) }
    }

    /// Keeps one record from one follower of a calm cluster. The write must succeed, and every node must report the follower.
    func verifyStuckFollowerIsReported() throws(SimulationFailure) {
        guard world.nodes.count >= 3, let group = world.groups.first else { return }
        let cluster = SickDisks(world)
        try cluster.wait(60, "the cluster does not become fully replicated") {
            cluster.isEveryVoterPresent && world.nodes.allSatisfy { lagging(in: group, seenBy: $0) == [] }
        }
        // Leaderships return to the preferred leaders.
        try world.run(until: world.queue.now + 7_000_000_000)
        guard let leader = world.nodes.first(where: { $0.alive?.cores.contains { $0.replication.isLed(group) } ?? false }) else { return }
        let follower = world.nodes[(leader.index + 1) % world.nodes.count]
        let until = world.queue.now + 10_000_000_000
        stick(from: leader, to: follower, until: until)
        let client = world.clients.count
        world.add { Producer(index: $0, group: group, isIdempotent: false, batchesMax: 1, random: $1) }
        try cluster.wait(3, "one stuck follower stalls a write") { (world.clients[client] as? Producer)?.acknowledged == 1 }
        // A late transfer of the leadership takes the records off the stuck connection.
        let hasMoved: () -> Bool = { leader.alive?.cores.contains { $0.replication.isLed(group) } != true }
        try cluster.wait(7, "node \(follower.index) gets no records, and counts as in sync") {
            hasMoved() || world.nodes.allSatisfy { lagging(in: group, seenBy: $0) == [follower.configuration.id] }
        }
        guard !hasMoved() else { return try world.run(until: until) }
        for node in world.nodes.compactMap({ $0.alive?.node }) where HealthVerdict(node.gateway.health.facts).blockers.isEmpty {
            throw SimulationFailure(.safety, "the health verdict of node \(node.configuration.id) misses a stuck follower")
        }
        world.saw(.stuckFollowerReported)
        try world.run(until: until)
    }

    /// - Returns: nil if the node knows no leader.
    private func lagging(in group: RaftGroupID, seenBy node: SimulatedNode) -> [NodeID]? {
        guard let gateway = node.alive?.node.gateway, let leader = gateway.leaders.leader(of: group) else { return nil }
        return gateway.liveCluster.sync.lacking(group, ledBy: leader.node)
    }
}
