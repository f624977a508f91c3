import ClusterMetadata
package import Environment
import KafkaProtocol
import NIOCore
import Replication
import Storage

/// One simulated run of a cluster: startup, a period of faults, and the calm period after them.
package struct Simulation: Sendable {
    package var seed: UInt64
    /// A deliberate bug to enable on every node, to test that the checks catch it.
    package var mutant: Mutant?
    /// The number of nodes; nil lets the seed decide.
    package var nodes: Int?
    /// Whether the clients use a single-address listener. In one seed in thirteen they do anyway.
    package var hasSingleAddress = false
    /// Receives every line of the trace.
    package var printer: (@Sendable (String) -> Void)?

    /// From this seed on, one in four combines features. The runs of the earlier ones stay the same.
    static let firstCombinedSeed: UInt64 = 100_000
    /// From this seed on, ten in twenty have a ``Distance``.
    static let firstDistantSeed: UInt64 = 200_000

    package init(seed: UInt64) { self.seed = seed }

    /// The result of a successful run.
    package struct Report: Sendable {
        /// A hash of the entire trace. The same seed gives the same hash in every process.
        package var traceHash: UInt64
        package var events: Int
        /// Batches acknowledged to the clients.
        package var acknowledged: Int
        /// The number of responses to clients that speak the Kafka protocol.
        package var answers: Int
        /// How often each event occurred.
        package var coverage: [Coverage: Int]
    }

    /// A failure and the trace that led to it.
    package struct Failed: Error, Sendable {
        package var failure: SimulationFailure
        package var traceHash: UInt64
        /// The newest lines of the trace, oldest first.
        package var recent: [String]
    }

    /// Runs the seed to its end.
    package func run() throws(Failed) -> Report {
        let trace = Trace(printer: printer)
        let world = SimulatedWorld(seed: seed, mutant: mutant, trace: trace) { profile in
            Self.weather(for: mutant, &profile)
            if seed > 100 ? !seed.isMultiple(of: 5) : seed % 4 == 1, mutant == nil { profile.bypassJournal(seed: seed) }
            if seed % 9 == 7, mutant == nil { Shortages.adjust(&profile) }
            // Tests rely on what the first hundred seeds do.
            if seed > 100, seed % 10 == 3, mutant == nil { profile.registrars = 3 }
            if seed > 100, seed.isMultiple(of: 2), mutant == nil { profile.traffic.groups.hasRejoiningMembers = true }
            if seed > 100, mutant == nil { profile.addCores(seed: seed) }
            if let nodes { profile.resize(to: nodes) }
            if hasSingleAddress || seed % 13 == 8 && mutant == nil { profile.useSingleAddress(seed: seed) }
            if [1, 2, 4].contains(seed % 9), mutant == nil { HistoryFaults.adjust(&profile) }
            // The first seeds keep their runs, on which the coverage test depends.
            if seed > 40, seed % 17 == 5, mutant == nil { ShareGroupWorkload.adjust(&profile) }
            if seed > 40, seed % 19 == 6, mutant == nil { ProcessKills.adjust(&profile) }
            if seed > 100, seed % 10 == 9, mutant == nil { profile.traffic.shortenTimeouts(seed: seed) }
            if seed > 100, seed.isMultiple(of: 3), mutant == nil { NetworkDrill.adjust(&profile) }
            if seed > 2000, seed % 29 < 4, mutant == nil { profile.hasOffsetsTopic = true }
            if seed > 2000, seed % 23 == 1, mutant == nil { StreamsGroupWorkload.adjust(&profile) }
            if seed >= Self.firstCombinedSeed, seed.isMultiple(of: 4), mutant == nil { Self.combineFeatures(&profile) }
            if seed > 100, seed % 7 < 3, mutant == nil {
                profile.limits.recordLog.delayingPartitionsMin = 0
                profile.limits.recordLog.delayingShareBytesMin = 0
            }
            // Small send windows.
            if seed > 100, seed % 31 < 8, mutant == nil { profile.limits.peers.socketBytesMax = 1000 }
            if seed >= Self.firstDistantSeed, seed % 20 < 10, mutant == nil, nodes ?? 3 >= 3 { Distance.adjust(&profile, seed: seed) }
            // No other choice depends on the remainder of 37, so this one meets all of them.
            if seed > 100, seed % 37 < 24, mutant == nil { ReplicationWorkload.adjust(&profile) }
        }
        trace.note("\(world.profile)")
        defer { world.end() }
        do throws(SimulationFailure) {
            try world.live()
            if let distance = world.profile.distance { try CatchUpDrill(distance, seed: seed, trace: trace).run() }
        } catch {
            throw Failed(failure: error, traceHash: trace.hash, recent: trace.recent)
        }
        return Report(
            traceHash: trace.hash, events: world.eventCount, acknowledged: world.acknowledgedCount, answers: world.responseCount,
            coverage: world.coverage)
    }

    /// Runs schemas and share groups on a cluster that archives its records and loses history. Other seeds rarely or never combine them.
    static func combineFeatures(_ profile: inout Profile) {
        ShareGroupWorkload.adjust(&profile)
        HistoryFaults.adjust(&profile)
        profile.registrars = 3
        profile.traffic.isArchived = true
    }
}

extension SimulatedWorld {
    /// Runs the simulation: the faults, the recovery and the final checks.
    func live() throws(SimulationFailure) {
        try endureFaults()
        try finish()
    }

    /// Starts the nodes, injects faults, and then waits until the controller and the partitions have leaders again.
    func endureFaults() throws(SimulationFailure) {
        for index in nodes.indices { queue.post(after: Int64.random(in: 0...200_000_000, using: &faultRandom), .start(node: index)) }
        queue.post(after: 1, .audit)
        queue.post(after: 1, .dials)
        queue.post(after: 1_000_000_000, .fault)
        var sickDisks = SickDisks(self)
        try sickDisks.run(until: profile.duration.nanosecondsSaturating)
        calm()
        // A job's duration is drawn when it is queued. So the reads that are queued now stay slow, even those that the node will skip.
        let readsEnd = nodes.compactMap { $0.alive?.environment.simulatedReadLane.freeAt }.max() ?? 0
        responsesDue = max(queue.now, readsEnd) + recoveryTime
        if let failure { throw failure }
        try recover()
    }

    /// Stops the simulation and releases its events and nodes.
    func end() {
        queue.close()
        for node in nodes { node.forget() }
    }

    /// Five election timeouts, plus time for restarts and clients.
    private var recoveryTime: Int64 {
        5 * 2 * Int64(profile.limits.raft.electionTicks) * 50_000_000 + 500_000_000 + 30
            * (profile.distance?.roundTrip.nanosecondsSaturating ?? 0)
    }

    private func recover() throws(SimulationFailure) {
        // If the faults prevented creating the topics, allow time for that. After a lost disk, a quorum needs both other nodes, and one
        // that lags must first fetch a snapshot chunk by chunk.
        let end = queue.now + recoveryTime * (groups.isEmpty ? 2 : 1) + (hasLostDisk ? 20_000_000_000 : 0)
        var entries: UInt64 = 0
        repeat {
            try run(until: queue.now + 500_000_000)
            guard let problem = missingLeader else { return }
            if queue.now >= end {
                // Catching up is slow at one entry per message, so keep waiting while the logs grow.
                let before = entries
                entries = entriesHeld
                if entries > before, queue.now < end + 120_000_000_000 { continue }
                noteGroupsInNeed()
                throw SimulationFailure(.liveness, problem)
            }
        } while true
    }

    /// The sum of the last log indexes of all Raft groups on all nodes.
    private var entriesHeld: UInt64 {
        nodes.flatMap { $0.alive?.cores ?? [] }.flatMap { $0.replication.inspect(all: true, atMost: .max) }.reduce(0) { $0 + $1.last }
    }

    /// Writes to the trace each node's view of the Raft groups for which some node knows no leader.
    func noteGroupsInNeed() {
        let known = nodes.map { node in (node.alive?.cores ?? []).flatMap { $0.replication.inspect(all: true, atMost: .max) } }
        let inNeed = Set(known.joined().filter { $0.leader == nil }.map(\.group))
        for (node, groups) in known.enumerated() {
            for group in groups where inNeed.contains(group.group) { trace.note("node \(node): \(group)") }
        }
    }

    private var missingLeader: String? {
        if groups.isEmpty { return "the topics cannot be made" }
        let leading = nodes.compactMap { node in
            node.alive?.cores.lazy.compactMap { $0.gateway.controller }.first { $0.isLeading }
        }
        if leading.isEmpty { return "the metadata group has no leader" }
        let orphan = groups.first { group in
            !nodes.contains { node in node.alive?.cores.contains { $0.engine.partition(group)?.isLeading ?? false } ?? false }
        }
        return orphan.map { "group \($0) has no leader" }
    }

    private func finish() throws(SimulationFailure) {
        for client in clients { client.finish() }
        let first = clients.count
        for group in groups { add { Producer(index: $0, group: group, isIdempotent: false, batchesMax: 1, random: $1) } }
        // Outstanding work must finish, and each partition must accept a new batch. Small fetches over a slow network take long.
        let end = queue.now + 120_000_000_000
        while queue.now < end {
            try run(until: queue.now + 200_000_000)
            let probed = clients[first...].allSatisfy { ($0 as? Producer)?.acknowledged == 1 }
            if probed, clients.allSatisfy(\.isIdle) { break }
        }
        for (offset, client) in clients[first...].enumerated() where (client as? Producer)?.acknowledged != 1 {
            throw SimulationFailure(.liveness, "group \(groups[offset]) takes no new batch")
        }
        if let stuck = clients.firstIndex(where: { !$0.isIdle }) {
            throw SimulationFailure(.liveness, "client \(stuck), \(type(of: clients[stuck])), still waits for an acknowledgement")
        }
        try awaitFeatureLevel()
        try bitRot?.awaitRepairs(in: self)
        var sickDisks = SickDisks(self)
        try sickDisks.verifyWorkGoesOn()
        try awaitFollowers()
        try compareReplicas()
        for group in groups { try verify(group) }
        try verifyGroups()
        for client in clients { try client.verify(self) }
        try verifyLeftovers()
        try ManifestCheck.run(in: self)
        try verifyOffsetFiles()
        try verifyPublished()
        try restoreCheck.run(in: self)
        try MajorityLoss(self)?.run()
        try NetworkDrill.run(in: self)
        try HealthCheck(self).run()
    }

    /// Waits for the controller to raise the feature level. It does so at its next check after all nodes have reported their levels.
    private func awaitFeatureLevel() throws(SimulationFailure) {
        let end = queue.now + 10_000_000_000
        var level = committed(.metadata).featureLevels
        while level.now != level.next {
            if queue.now >= end {
                throw SimulationFailure(.liveness, "every node knows feature level \(level.next), and the cluster stays at \(level.now)")
            }
            try run(until: queue.now + 200_000_000)
            level = committed(.metadata).featureLevels
        }
        if level.now > FeatureLevel.known.lowerBound, upgrades { saw(.featureLevelRaised) }
    }

    /// Waits until every replica has caught up.
    private func awaitFollowers() throws(SimulationFailure) {
        let end = queue.now + 20_000_000_000
        let groups = groups + (compacted.partitions + (transactional?.partitions ?? [])).map(\.group)
        while queue.now < end {
            try run(until: queue.now + 500_000_000)
            if groups.allSatisfy({ isEverywhere($0) }), isMetadataEverywhere { return }
        }
        let behind = groups.filter { !isEverywhere($0) }.map { group in
            let ends = highWatermarks(of: group).map { $0.map { "\($0)" } ?? "none" }
            return "group \(group) ends at \(ends.joined(separator: ", ")), \(model(group).acknowledgedEnd) is acknowledged"
        }
        throw SimulationFailure(.liveness, "followers do not catch up: \((behind.first ?? "the metadata"))")
    }

    private func highWatermarks(of group: RaftGroupID) -> [Int64?] {
        nodes.map { node in node.alive?.cores.lazy.compactMap { $0.engine.partition(group)?.highWatermark }.first }
    }

    private func isEverywhere(_ group: RaftGroupID) -> Bool {
        let ends = highWatermarks(of: group)
        return ends.allSatisfy { end in end.map { $0 >= model(group).acknowledgedEnd && $0 == ends[0] } ?? false }
    }

    private var isMetadataEverywhere: Bool {
        let applied = nodes.map { node in
            node.alive?.cores.lazy.compactMap { $0.replication.replica(.metadata)?.applied }.first
        }
        return applied.allSatisfy { $0 != nil && $0 == applied[0] }
    }

    func verify(_ group: RaftGroupID) throws(SimulationFailure) {
        let replicas = replicas(of: group)
        guard replicas.count == nodes.count else {
            throw SimulationFailure(.liveness, "group \(group): only \(replicas.count) replicas are there")
        }
        // The leader removes deleted records from the archive at once, possibly before a follower has applied the deletion.
        let deleted = archive == nil ? 0 : replicas.map(\.logStart).max() ?? 0
        for (node, partition) in replicas.enumerated() {
            if partition.logStart < partition.inspector.localStart { saw(.recordsInArchiveAlone) }
            try verify(partition, from: max(partition.logStart, deleted), on: node)
        }
    }

    /// Checks that a replica has every acknowledged batch from `start` on, and no batch that was never produced.
    func verify(_ partition: Partition, from start: Int64, on node: Int) throws(SimulationFailure) {
        var bytes = ByteBuffer()
        do throws(StorageError) {
            var offset = start
            while offset < partition.highWatermark {
                var gathered = WireBytes()
                let piece = try gathered.gather(try partition.replicatedRecords(from: offset, bytesMax: 1 << 20))
                let next = try PartitionModel.end(of: piece)
                guard next > offset else { throw .corrupt("nothing to read at \(offset)") }
                bytes.writeImmutableBuffer(piece)
                offset = next
            }
        } catch {
            throw SimulationFailure(.safety, "group \(partition.group): node \(node) cannot read its log: \(error)")
        }
        try model(partition.group).verify(bytes, logStart: start, end: partition.highWatermark, node: node)
    }

    var acknowledgedCount: Int { groups.reduce(0) { $0 + model($1).acknowledgedCount } }

    var responseCount: Int { clients.reduce(0) { $0 + $1.answers } }
}
