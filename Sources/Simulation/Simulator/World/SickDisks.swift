import ClusterMetadata
import Environment
import Node
import Raft
import Replication

/// Stalled and slow disks, and a short erasure limit, for the seeds with ``Profile/hasSickDisks``. Uses a separate random stream.
struct SickDisks {
    private let world: SimulatedWorld
    private var random: SeededRandom

    /// The time within which other nodes must have taken over.
    private static let takeoverMax: Int64 = 2_000_000_000

    init(_ world: SimulatedWorld) {
        self.world = world
        random = SeededRandom(seed: world.seed ^ 0x534C_4F57_4449_534B)
    }

    /// Turns the feature on or off in a profile. Without it no node sends a disk report or begins an erasure.
    static func adjust(_ profile: inout Profile, isOn: Bool) {
        profile.hasSickDisks = isOn
        if isOn {
            profile.limits.disk.recovery = .seconds(1)
            profile.limits.disk.erasureMax = .seconds(4)
        } else {
            profile.limits.disk.slowSync = .seconds(1_000_000)
            profile.limits.disk.erasureMax = .seconds(1_000_000)
        }
    }

    /// Runs the world until `end`. Besides its other faults, one disk or all disks hang or are slow from time to time.
    mutating func run(until end: Int64) throws(SimulationFailure) {
        if world.profile.hasShortages { return try Shortages(world).run(until: end) }
        while world.profile.hasSickDisks, world.queue.now < end {
            try world.run(until: min(end, world.queue.now + Int64.random(in: 1...4_000_000_000, using: &random)))
            let until = min(end, world.queue.now + Int64.random(in: 1...4_000_000_000, using: &random))
            let delay = random.chance(0.5) ? .max : Int64.random(in: 50_000_000...1_000_000_000, using: &random)
            let victims = random.chance(0.2) ? Array(world.nodes.indices) : [Int.random(in: world.nodes.indices, using: &random)]
            world.trace.note("\(world.queue.now) the disks of nodes \(victims) are slow until \(until), by \(delay)")
            for index in victims { world.nodes[index].slowdown.begin(until: until, delay: delay) }
            try world.run(until: until)
        }
        try world.run(until: end)
    }

    /// Hangs one disk in a calm cluster. Other nodes must take over its leaderships within two seconds, and accept writes while it hangs.
    mutating func verifyWorkGoesOn() throws(SimulationFailure) {
        if world.profile.hasShortages { return try Shortages(world).verifyStuckFollowerIsReported() }
        guard world.profile.hasSickDisks, world.nodes.count >= 3 else { return }
        try wait(60, "a node still reports a problem") { world.nodes.allSatisfy { $0.passingProblems?.isEmpty ?? false } }
        try wait(60, "a group still counts on a lost disk") { isEveryVoterPresent }
        // A replica that is far behind cannot stand in for the hanging one.
        try wait(120, "a replica does not catch up") { haveReplicasCaughtUp }
        // The other nodes learn of a recovery a little later.
        try world.run(until: world.queue.now + 500_000_000)
        let victim = world.nodes[Int.random(in: world.nodes.indices, using: &random)]
        world.trace.note("\(world.queue.now) the disk of node \(victim.index) hangs")
        victim.slowdown.begin(until: world.queue.now + 10_000_000_000)
        let first = world.clients.count
        for group in world.groups { world.add { Producer(index: $0, group: group, isIdempotent: false, batchesMax: 1, random: $1) } }
        try wait(5, "no write reaches the hanging disk") { victim.alive?.node.journalWaitingBytes ?? 0 > 0 }
        let deadline = world.queue.now + Self.takeoverMax
        // At the deadline a group may be in the middle of an ordinary transfer between healthy nodes, so look a little earlier too.
        try world.run(until: deadline - 100_000_000)
        let ledEarlier = groupsLed(without: victim)
        try world.run(until: deadline)
        guard victim.alive?.node.problems.all.contains(where: { $0.kind == .slowDisk }) ?? false else {
            throw SimulationFailure(.liveness, "node \(victim.index) does not report its hanging disk")
        }
        for core in victim.alive?.cores ?? [] {
            for group in core.replication.groups where core.replication.replica(group)?.configuration.voters.count ?? 0 >= 3 {
                // A slow network delays the transfer and the election too.
                let isNetworkSlow = world.profile.delayMax > .milliseconds(30)
                try wait(isNetworkSlow ? 2 : 0, "no healthy node leads group \(group) while the disk of node \(victim.index) hangs") {
                    ledEarlier.contains(group) || groupsLed(without: victim).contains(group)
                }
            }
        }
        try wait(3, "writes stall while one disk hangs") { world.clients[first...].allSatisfy { ($0 as? Producer)?.acknowledged == 1 } }
        try wait(60, "node \(victim.index) does not recover") { victim.passingProblems?.isEmpty ?? false }
        // Let the node take its leaderships back.
        try world.run(until: world.queue.now + 3_000_000_000)
    }

    private func groupsLed(without victim: SimulatedNode) -> Set<RaftGroupID> {
        let cores = world.nodes.filter { $0 !== victim }.flatMap { $0.alive?.cores ?? [] }
        return Set(cores.flatMap { $0.replication.groups.filter($0.replication.isLed) })
    }

    private var haveReplicasCaughtUp: Bool {
        world.nodes.flatMap { $0.alive?.cores ?? [] }.allSatisfy { core in
            world.groups.compactMap(core.replication.replica).allSatisfy { $0.last.rawValue >= world.committed($0.group).lastIndex }
        }
    }

    var isEveryVoterPresent: Bool {
        let voters = world.nodes.map(\.voter)
        return world.nodes.flatMap { $0.alive?.cores ?? [] }.allSatisfy { core in
            core.replication.groups.filter(core.replication.isLed).compactMap(core.replication.replica).allSatisfy {
                !$0.configuration.isJoint && $0.configuration.voters.allSatisfy(voters.contains)
            }
        }
    }

    func wait(_ seconds: Int64, _ failure: String, _ condition: () -> Bool) throws(SimulationFailure) {
        let end = world.queue.now + seconds * 1_000_000_000
        while !condition() {
            guard world.queue.now < end else { throw SimulationFailure(.liveness, failure) }
            try world.run(until: world.queue.now + 20_000_000)
        }
    }
}
