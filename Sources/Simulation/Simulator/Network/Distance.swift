import Environment

/// The length and the width of the links of a whole run.
struct Distance: Sendable {
    var roundTrip: Duration
    var bytesPerSecond: Int64
    /// Whether only the links of the last node are long.
    var isOneNodeFar: Bool

    /// Gives a run such links, and the clients whose requests need calls between the nodes.
    static func adjust(_ profile: inout Profile, seed: UInt64) {
        var random = SeededRandom(seed: seed ^ 0x4449_5354_414E_4345)
        profile.distance = Distance(
            roundTrip: .milliseconds([2, 30, 80, 150, 220, 300].randomElement(using: &random) ?? 150),
            bytesPerSecond: Int64.random(in: 1_000_000...3_000_000, using: &random), isOneNodeFar: random.chance(0.4))
        profile.nodes = max(3, profile.nodes)
        ShareGroupWorkload.adjust(&profile)
        profile.duration = .seconds(15)
        profile.faultPause = .seconds(8)
        profile.traffic.transactors = 2
        profile.traffic.idempotentProducers = 2
        profile.traffic.admins = 1
        // Everything takes more simulated time, so a run has fewer Raft groups and fewer other clients.
        profile.limits.groups.shards = min(3, profile.limits.groups.shards)
        profile.partitions = min(2, profile.partitions)
        profile.producers = 1
        profile.consumers = 1
        profile.wireClients = 1
        profile.producePause = .milliseconds(100)
        profile.valueBytesMax = min(200, profile.valueBytesMax)
        // Other seeds shrink these to one entry or a few bytes per round trip, and to timeouts below one.
        let kept = profile.limits.raft.appliedEntriesKept
        profile.limits.raft = RaftLimits()
        profile.limits.raft.appliedEntriesKept = max(3, kept)
        profile.limits.snapshots.pieceBytesMax = 20_000
        profile.limits.memory = Limits().memory
        profile.limits.peers.socketBytesMax = 10_000
        profile.traffic.patience = Traffic().patience
        // The deadlines of these drills are for short links.
        profile.hasNetworkDrill = false
        profile.hasSickDisks = false
        profile.hasShortages = false
    }

    func shape(_ network: SimulatedNetwork, nodes: Int) {
        for one in 0..<nodes {
            for other in 0..<one {
                let time = isOneNodeFar && one != nodes - 1 ? .milliseconds(1) : roundTrip
                network.shape(between: one, and: other, roundTrip: time, bytesPerSecond: bytesPerSecond)
            }
        }
    }
}
