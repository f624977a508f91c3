import Environment
import Node
import SimulatedDisk

/// The parameters of one simulation: cluster size, limits, workload and faults. Drawn from the seed, so that each seed tests a different
/// mix.
struct Profile: Sendable {
    var nodes = 1
    var cores = 1
    /// The number of partitions of the first topic. Each is replicated on all nodes.
    var partitions = 1
    /// How long the faults go on.
    var duration: Duration = .seconds(10)
    var limits = Limits()
    var segmentBytes: Int64 = 1 << 30
    var indexIntervalBytes = 4096
    var retentionBytes: Int64?
    var disk = DiskFaults()
    /// One node's files get damaged (``BitRot``). Needs three nodes.
    var hasBitRot = false
    /// See ``HistoryFaults`` and ``MajorityLoss``.
    var hasHistoryFaults = false
    /// See ``SickDisks``.
    var hasSickDisks = false
    /// See ``Shortages``.
    var hasShortages = false
    /// See ``NetworkDrill``.
    var hasNetworkDrill = false
    /// The listener is a single-address listener, and each connection of a client lands on a random node.
    var hasSingleAddress = false
    /// Groups have Kafka's default timeouts, and clients get no sign of a power loss. Otherwise a run is too short for their timeouts.
    var hasDefaultTimeouts = false
    /// See ``EdgeCaseWorkload``.
    var edgeCases: [EdgeCase] = []
    /// See ``ReplicationWorkload``.
    var hasReplicationWorkload = false

    var producers = 2
    var consumers = 2
    /// Clients that speak the Kafka protocol. `producers` and `consumers` call the storage engine directly.
    var wireClients = 2
    /// See ``SchemaRegistrar``.
    var registrars = 0
    /// See ``OffsetsTopicOperator``.
    var hasOffsetsTopic = false
    /// The longest pause between two batches of a producer.
    var producePause: Duration = .milliseconds(50)
    var recordsMax = 5
    var valueBytesMax = 200

    var traffic = Traffic()

    var misfortunes = NodeFault.allCases.filter { $0 != .killWhileWriting && $0 != .links }
    /// The longest pause between two faults; nil disables them.
    var faultPause: Duration?
    /// How long a node stays down, at most.
    var downMax: Duration = .seconds(2)
    var pauseMax: Duration = .seconds(2)
    /// See `NodeConfiguration.crashBackoff`. Without it, leaderships return after every crash, so more transfers meet faults.
    var crashBackoff = Duration.zero

    /// The probability that a frame is lost.
    var loss = 0.0
    var duplication = 0.0
    var delayMax: Duration = .milliseconds(1)
    /// Nil if the links have no lasting delay and no rate.
    var distance: Distance?
    /// How long a link stays cut, at most.
    var cutMax: Duration = .seconds(3)

    /// The longest duration of a journal write and its sync.
    var syncMax: Duration = .milliseconds(2)
    /// The longest duration of a background job, such as one step of a checkpoint.
    var backgroundMax: Duration = .milliseconds(20)
    /// The longest delay between waking a core and its turn.
    var wakeMax: Duration = .microseconds(100)
    /// The largest clock drift in either direction, in parts per million.
    var driftMax = 0

    /// Whether the nodes have the newest feature level from their first start.
    var startsRecent = false
    /// Zero, because a run is shorter than a day and its clocks may be wrong.
    var rollbackWindow = Duration.zero

    /// No random faults and the default limits: for scripted tests.
    init() {}

    init(using random: inout SeededRandom) {
        switch Double.random(in: 0..<1, using: &random) {
        case ..<0.35: nodes = 1
        case ..<0.8: nodes = 3
        case ..<0.9: nodes = 4
        default: nodes = 5
        }
        draw(using: &random)
    }

    /// Lowers limits so that a few partitions take the paths that otherwise only thousands take.
    mutating func crowd(seed: UInt64) {
        // A closed file whose unsynced bytes are damaged stops the node.
        if !hasBitRot { limits.recordLog.openFilesMax = 1 }
        limits.disk.checkpointsMax = seed.isMultiple(of: 4) ? 1 : 2
        limits.raft.groupsPerTurn = seed.isMultiple(of: 4) ? 1 : 2
        limits.raft.ticksMax = 2
        limits.metadata.inlinePartitionsMax = 1
    }

    /// Lets small appends bypass the journal: all of them, or those that share a flush with others.
    mutating func bypassJournal(seed: UInt64) { limits.journal.bypassBytesMin = [1, 300, 3000][Int(seed / 4 % 3)] }

    /// Gives the nodes of one seed in seven 4 to 8 cores, in place of the few that were drawn.
    mutating func addCores(seed: UInt64) {
        if seed % 7 == 4 { cores = 4 + Int(seed / 7 % 5) }
    }

    /// Sends all clients that speak the Kafka protocol through a single-address listener.
    mutating func useSingleAddress(seed: UInt64) {
        hasSingleAddress = true
        limits.forwarding.windowBytes = seed.isMultiple(of: 2) ? 8 << 20 : 20_000
        limits.forwarding.fetchBytesMax = seed.isMultiple(of: 3) ? 10_000 : 8 << 20
    }

    /// What the configurations of all nodes begin with.
    func nodeConfiguration(seed: UInt64) -> NodeConfiguration {
        var configuration = NodeConfiguration()
        configuration.limits = limits
        configuration.crashBackoff = seed % 23 == 22 ? max(crashBackoff, .milliseconds(250)) : crashBackoff
        return configuration
    }

    /// The broker settings of all nodes that depend on the profile.
    var settings: [String: String] {
        var settings = hasDefaultTimeouts ? [:] : GroupTraffic.settings
        settings["log.index.interval.bytes"] = "\(indexIntervalBytes)"
        // These limits apply only without a delay. At their defaults, the delay keeps its default too.
        let defaults = GroupLimits()
        if limits.groups.joinQuiet != defaults.joinQuiet || limits.groups.joinWaitMax != defaults.joinWaitMax {
            settings["group.initial.rebalance.delay.ms"] = "0"
        }
        if hasSingleAddress { settings["single.address.listeners"] = "PLAINTEXT" }
        return settings
    }

    /// Overrides the number of nodes that the seed chose.
    mutating func resize(to count: Int) {
        guard count != nodes else { return }
        nodes = count
    }

    mutating func draw(using random: inout SeededRandom) {
        cores = Int.random(in: 1...3, using: &random)
        partitions = Int.random(in: 1...4, using: &random)
        duration = .milliseconds(Int.random(in: 3000...15000, using: &random))
        producers = Int.random(in: 1...4, using: &random)
        consumers = Int.random(in: 1...3, using: &random)
        wireClients = Int.random(in: 1...3, using: &random)
        producePause = .milliseconds([2, 20, 100].randomElement(using: &random) ?? 20)
        recordsMax = [1, 5, 20].randomElement(using: &random) ?? 5
        valueBytesMax = [10, 200, 3000].randomElement(using: &random) ?? 200
        faultPause = .milliseconds([500, 1500, 5000].randomElement(using: &random) ?? 1500)
        downMax = .milliseconds([50, 1000, 4000].randomElement(using: &random) ?? 1000)
        pauseMax = .milliseconds([100, 1000, 3000].randomElement(using: &random) ?? 1000)
        loss = [0, 0, 0.01, 0.1].randomElement(using: &random) ?? 0
        duplication = [0, 0, 0.05, 0.2].randomElement(using: &random) ?? 0
        delayMax = .microseconds([200, 2000, 30000, 150_000].randomElement(using: &random) ?? 2000)
        syncMax = .microseconds([100, 3000, 20000, 100_000].randomElement(using: &random) ?? 3000)
        wakeMax = .microseconds([1, 50, 1000].randomElement(using: &random) ?? 50)
        driftMax = [0, 500, 50000].randomElement(using: &random) ?? 0
        if random.chance(0.5) { disk.flipChance = Double.random(in: 0...0.5, using: &random) }
        if random.chance(0.1) { disk.syncFailureChance = 0.002 }
        traffic.draw(using: &random)
        drawLimits(using: &random)
    }

    private mutating func drawLimits(using random: inout SeededRandom) {
        limits.raft.electionTicks = Int.random(in: 5...12, using: &random)
        limits.raft.heartbeatTicks = Int.random(in: 1...2, using: &random)
        limits.raft.appendBytesMax = [1, 1000, 1 << 20].randomElement(using: &random) ?? 1000
        limits.raft.inFlightAppendsMax = [1, 4, 64].randomElement(using: &random) ?? 64
        limits.raft.uncommittedBytesMax = [4000, 64 << 20].randomElement(using: &random) ?? 64 << 20
        limits.journal.growthBytes = [0, 4096, 65536].randomElement(using: &random) ?? 4096
        limits.journal.syncBytesMax = [1, 10000, 8 << 20].randomElement(using: &random) ?? 8 << 20
        limits.journal.spareSegmentsMax = Int.random(in: 0...2, using: &random)
        limits.journal.freeBytesReserve = [2000, 20_000, 200_000].randomElement(using: &random) ?? 20_000
        limits.fetchBytesMax = [3000, 55 << 20].randomElement(using: &random) ?? 55 << 20
        limits.recordLog.tailBytesMax = [0, 1000, 4 << 20].randomElement(using: &random) ?? 1000
        indexIntervalBytes = [1, 500, 4096].randomElement(using: &random) ?? 4096
        limits.journal.segmentBytes = [10_000, 200_000, 64 << 20].randomElement(using: &random) ?? 200_000
        limits.journal.totalBytesMax = limits.journal.segmentBytes * 4
        limits.journal.uncheckpointedBytesMax = [20_000, 500_000].randomElement(using: &random) ?? 500_000
        limits.journal.reappendBytesMax = [0, 2000, 1 << 20].randomElement(using: &random) ?? 2000
        segmentBytes = [2000, 50_000, 1 << 30].randomElement(using: &random) ?? 50_000
        if random.chance(0.3) { retentionBytes = 20_000 }
        limits.recordLog.retentionInterval = .seconds(2)
        drawSnapshotLimits(using: &random)
        drawGroupLimits(using: &random)
        limits.memory.bytesMax = [40_000, 1 << 30].randomElement(using: &random) ?? 1 << 30
    }

    /// Draws small limits, so that what takes minutes in production happens within seconds.
    private mutating func drawGroupLimits(using random: inout SeededRandom) {
        limits.groups.shards = [1, 3, 48].randomElement(using: &random) ?? 48
        limits.groups.joinQuiet = .milliseconds([0, 5, 50].randomElement(using: &random) ?? 5)
        limits.groups.joinWaitMax = .milliseconds([5, 100].randomElement(using: &random) ?? 100)
        limits.groups.heartbeatHoldMax = .milliseconds([100, 2500].randomElement(using: &random) ?? 2500)
        limits.groups.disconnectGrace = .milliseconds([0, 300, 3000].randomElement(using: &random) ?? 3000)
        limits.groups.disconnectNotice = limits.groups.disconnectGrace / 3
        limits.groups.disconnectReturn = limits.groups.disconnectGrace / 3
        limits.groups.unheardMin = limits.groups.disconnectGrace * 2
        limits.groups.disconnectStormMin = [0, 16].randomElement(using: &random) ?? 16
        limits.groups.pendingMembersMax = [2, 10_000].randomElement(using: &random) ?? 10_000
        limits.groups.pendingAwaitMax = .milliseconds([50, 1000].randomElement(using: &random) ?? 1000)
        limits.groups.deadlinesPerTurn = [1, 1000].randomElement(using: &random) ?? 1000
        limits.groups.offsetsRemovedMax = [1, 1000].randomElement(using: &random) ?? 1000
        limits.groups.membersPerConnectionMax = [1, 16].randomElement(using: &random) ?? 16
        if traffic.groups.checksHistory { OffsetHistorian.adjust(&limits.groups) }
    }

    /// Draws small limits, so that a node that was briefly down needs a snapshot and gets it in many chunks.
    private mutating func drawSnapshotLimits(using random: inout SeededRandom) {
        limits.raft.appliedEntriesKept = [0, 3, 30, 256].randomElement(using: &random) ?? 30
        limits.snapshots.pieceBytesMax = [20, 300, 20_000, 1 << 20].randomElement(using: &random) ?? 300
        // Tiny chunks exercise the code, but take too long over a slow network.
        if delayMax > .milliseconds(2) { limits.snapshots.pieceBytesMax = max(300, limits.snapshots.pieceBytesMax) }
        limits.snapshots.fetchesMax = Int.random(in: 1...4, using: &random)
        limits.snapshots.readsMax = [1, 8].randomElement(using: &random) ?? 8
        limits.snapshots.headsMax = Int.random(in: 1...4, using: &random)
        limits.snapshots.saveBytes = [1, 5000, 64 << 20].randomElement(using: &random) ?? 5000
    }
}
