import ClusterMetadata
import Environment
import KafkaProtocol
import Node
import Raft
import Replication
import SimulatedDisk
import Storage

/// A cluster, its clients and its faults on one event queue. Runs the production code of entire nodes, driven by a seed.
final class SimulatedWorld {
    let seed: UInt64
    let profile: Profile
    let mutant: Mutant?
    let queue = EventQueue()
    let trace: Trace
    let network: SimulatedNetwork
    private(set) var nodes: [SimulatedNode] = []
    private(set) var clients: [any SimulatedClient] = []
    /// When each client's next step is due.
    private var wakes: [Int64] = []
    private(set) var failure: SimulationFailure?
    private var models: [RaftGroupID: PartitionModel] = [:]
    /// By group id.
    var groupHistories: [String: GroupHistory] = [:]
    private var logs: [RaftGroupID: CommittedLog] = [:]
    private var random: SeededRandom
    var faultRandom: SeededRandom
    var isCalm: Bool { queue.isCalm }
    /// The time from which nodes must respond to requests promptly; nil while faults are injected.
    var responsesDue: Int64?
    /// Nodes that start after this time run a release that supports a newer feature level.
    private let upgradeAt: Int64
    /// Whether the nodes begin with the last release.
    let upgrades: Bool
    /// Whether a node has lost its disk.
    var hasLostDisk = false
    var bitRot: BitRot?
    private(set) lazy var historyFaults = HistoryFaults(self)
    /// When a node's clock last jumped.
    var clockJumpedAt: Int64 = -1
    /// The Raft groups of the partitions of `topics`; empty until the topics exist.
    private(set) var groups: [RaftGroupID] = []
    let topics: [TopicRecord]
    /// A compacted topic with one partition. The checks for the other topics' records do not apply to it.
    let compacted: TopicRecord
    /// The topic that transactions write to; nil if the run has no transactors.
    let transactional: TopicRecord?
    let transactionHistory = TransactionHistory()
    /// The archive, and the system that the first topic is published to; nil without tiered storage.
    let (archive, published): (SimulatedStore?, PublishedHistory?)
    private let isRestored: Bool
    let restoreCheck = RestoreCheck()
    var producerIDs = ProducerIDs()
    /// Which partitions were read without a majority, and when.
    var readOnlyHistory = ReadOnlyHistory()
    /// The history of the topics that admin clients create.
    let topicHistory = TopicHistory()
    /// Numbers the clients' connections.
    var nextConnection: UInt64 = 1
    private(set) var eventCount = 0
    /// How often each event occurred.
    private(set) var coverage: [Coverage: Int] = [:]

    /// - Parameters:
    ///   - mutant: the deliberate bug whose workload is to run.
    ///   - lost: a cluster of which only the archive is left. The new cluster restores its topics from there, and has no clients.
    ///   - adjust: modifies the profile after it is drawn.
    init(
        seed: UInt64, mutant: Mutant? = nil, trace: Trace = Trace(), after lost: SimulatedWorld? = nil,
        adjust: (inout Profile) -> Void = { _ in }
    ) {
        self.seed = seed
        self.mutant = mutant
        self.trace = trace
        isRestored = lost != nil
        var random = SeededRandom(seed: seed)
        var profile = Profile(using: &random)
        // Select these features by seed number, not by a random draw, so that the runs of other seeds stay the same.
        if seed % 7 == 4 { profile.traffic.transactors = 2 }
        if seed.isMultiple(of: 7) { profile.traffic.guests = 1 }
        if seed % 5 == 2 { profile.traffic.isArchived = true }
        profile.hasBitRot = seed % 6 == 3 && lost == nil
        SickDisks.adjust(&profile, isOn: seed % 9 == 5 && mutant == nil && lost == nil)
        if mutant == nil, seed % 4 != 0 { LateReader.adjust(&profile, seed: seed) }
        if seed % 3 != 0 { profile.limits.recordLog.checkpointPageEntries = 2 }
        if seed % 11 == 2, mutant == nil { profile.edgeCases = EdgeCase.allCases }
        if seed % 8 == 6, mutant == nil { profile.traffic.groups.consumerGroups = ProtocolMix.all(forSeed: seed) }
        adjust(&profile)
        if lost == nil { ConsumerGroupWorkload.adjust(&profile, seed: seed) }
        if lost == nil { EdgeCaseWorkload.adjust(&profile) }
        if seed % 6 == 4, mutant == nil { profile.crowd(seed: seed) }
        if profile.hasBitRot, profile.nodes > 2 {
            BitRot.adjust(&profile)
            bitRot = BitRot(seed: seed, nodes: profile.nodes)
        }
        profile.disk.copiesOnWrite = seed.isMultiple(of: 4)
        // Use a separate random stream, so that the rest of a seed's run does not depend on these draws.
        var chance = SeededRandom(seed: seed ^ 0x5550_4752_4144_4544)
        upgradeAt = Int64.random(in: 0...profile.duration.nanosecondsSaturating, using: &chance)
        if profile.traffic.isArchived, profile.traffic.shrinksArchiveLimits { profile.limits.archive.shrink(using: &chance) }
        archive =
            profile.traffic.isArchived
            ? SimulatedStore(queue: queue, random: SeededRandom(seed: seed ^ 0x5354_4F52), copying: lost?.restoreCheck.source) : nil
        published = profile.traffic.isArchived ? PublishedHistory(queue: queue, random: SeededRandom(seed: seed ^ 0x5055_4253)) : nil
        self.profile = profile
        // In half of the seeds, the nodes begin with the feature levels of the last release.
        upgrades = chance.chance(0.5) && !profile.startsRecent
        let features = upgrades ? FeatureLevel.known.lowerBound...FeatureLevel.known.lowerBound : FeatureLevel.known
        network = SimulatedNetwork(profile, queue: queue, random: random.fork())
        faultRandom = random.fork()
        let everybody = (0..<profile.nodes).map { NodeID(Int32($0 + 1)) }
        var identity = random.fork()
        topics =
            lost.map { lost in lost.topics.compactMap { lost.restoreCheck.restored($0, using: &identity) } }
            ?? Self.topics(profile, on: everybody, using: &identity)
        compacted =
            lost?.restoreCheck.restored(lost?.compacted, using: &identity)
            ?? Self.compactedTopic(profile, after: topics, on: everybody, using: &chance)
        let fresh =
            profile.traffic.transactors > 0 ? Self.transactionalTopic(profile, after: compacted, on: everybody, using: &chance) : nil
        transactional = lost?.restoreCheck.restored(lost?.transactional, using: &identity) ?? fresh
        let voters = everybody.map { VoterID(node: $0, directory: identity.next()) }
        self.random = random
        for index in 0..<profile.nodes {
            var configuration = profile.nodeConfiguration(seed: seed)
            configuration.id = voters[index].node
            configuration.endpoints = [Endpoint(listener: "PLAINTEXT", host: "node-\(index + 1)", port: 9092)]
            if profile.traffic.guests > 0 { configuration.authorization = Guest.authorization }
            configuration.firstVoters = voters
            configuration.newDirectoryID = voters[index].directory
            if seed % 17 == 16 { configuration.backgroundWindow = .milliseconds(10) }
            if !profile.edgeCases.isEmpty { configuration.firstProducerEpoch = EdgeCaseWorkload.firstProducerEpoch }
            configuration.features = features
            configuration.limits.metadata.rollbackWindow = profile.rollbackWindow
            configuration.rack = Self.rack(ofNode: index)
            configuration.settings = profile.settings
            configuration.settings["replica.selector.class"] = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
            configuration.settings["log.cleaner.backoff.ms"] = "200"
            configuration.settings["quota.window.num"] = "2"
            let drift = Int.random(in: -profile.driftMax...profile.driftMax, using: &self.random)
            nodes.append(
                SimulatedNode(
                    index, configuration: configuration, clock: SimulatedClock(queue: queue, drift: drift),
                    disk: SimulatedDisk(seed: self.random.next(), faults: profile.disk), random: self.random.fork()))
        }
    }

    // MARK: - Helpers for clients and checkers

    func model(_ group: RaftGroupID) -> PartitionModel {
        if let known = models[group] { return known }
        let model = PartitionModel(name: "\(group)", retains: profile.retentionBytes == nil)
        models[group] = model
        return model
    }

    func committed(_ group: RaftGroupID) -> CommittedLog {
        if let known = logs[group] { return known }
        let log = CommittedLog(group)
        logs[group] = log
        return log
    }

    /// Whether a partition's deletion is committed. A node that starts from older metadata recreates the partition, empty, until it replays
    /// the deletion. Such a replica does not match the Raft group's history.
    func isDeleted(_ group: RaftGroupID) -> Bool {
        group != .metadata && committed(.metadata).deletedGroups.contains(group)
    }

    /// Whether this incarnation of a node is still running.
    func lives(_ key: NodeKey) -> Bool { nodes[key.node].key == key && nodes[key.node].alive != nil }

    func saw(_ what: Coverage) { coverage[what, default: 0] += 1 }

    /// Records why the run failed. Only the first failure is kept.
    func fail(_ reason: SimulationFailure) {
        guard failure == nil else { return }
        failure = reason
        if reason.kind == .liveness { noteGroupsInNeed() }
        trace.note("\(queue.now) failure: \(reason)")
    }

    func check(_ body: () throws(SimulationFailure) -> Void) {
        do throws(SimulationFailure) { try body() } catch { fail(error) }
    }

    /// Schedules a client's next step after `delay`, unless an earlier one is already scheduled.
    func wake(_ client: Int, after delay: Int64) {
        let time = queue.now + max(1, delay)
        guard time < wakes[client] else { return }
        wakes[client] = time
        queue.post(at: time, .client(client))
    }

    func send(_ request: ClientRequest, to node: Int) { queue.post(after: network.clientDelay(), .request(request, to: node)) }

    func add(_ make: (Int, SeededRandom) -> any SimulatedClient) {
        let index = clients.count
        clients.append(make(index, random.fork()))
        wakes.append(.max)
        wake(index, after: Int64.random(in: 0...100_000_000, using: &random))
    }

    func drawChance(_ probability: Double) -> Bool { random.chance(probability) }

    /// Called once the topics exist. Starts the clients.
    func begin() {
        groups = topics.flatMap { $0.partitions.map(\.group) }
        if !isRestored { addClients() }
    }

    // MARK: - Events

    /// Runs until the simulated time `end`, or until the first failure.
    func run(until end: Int64) throws(SimulationFailure) {
        while let event = queue.next(before: end) {
            eventCount += 1
            handle(event)
            if let failure { throw failure }
        }
    }

    func handle(_ event: Event) {
        switch event {
        case .turn(let key, let core):
            act(key, event) { node, alive in
                alive.environment.simulatedCores.turnBegins(core: core)
                turn(node, alive, core)
            }
        case .deadline(let key, let core, let time):
            act(key, event) { node, alive in
                guard alive.deadlines[core] == time else { return }
                turn(node, alive, core)
            }
        case .job(let key, let lane, let job):
            act(key, event) { node, _ in
                trace.note(.job(at: queue.now, node: node.index, lane: lane.rawValue))
                job()
            }
        case .frame(let from, let to, let frame):
            guard !network.isCut(from: from, to: to), let alive = nodes[to].alive else { return }
            trace.note(frame.traceLine(at: queue.now, from: from, to: to))
            alive.node.receive(frame, from: NodeID(Int32(from + 1)))
        case .parted(let from, let at): nodes[at].alive?.node.disconnected(from: nodes[from].configuration.id)
        case .dials: dial()
        case .request(let request, let to): serve(request, on: to)
        case .reply(let reply):
            trace.note("\(queue.now) client \(reply.client): answer \(reply.number) from \(reply.from)")
            clients[reply.client].received(reply, self)
        case .connect, .connected, .toNode, .hungUp, .toClient, .closed: handleConnection(event)
        case .client(let index):
            guard wakes[index] == queue.now else { return }
            wakes[index] = .max
            clients[index].step(self)
        case .fault: misfortune()
        case .start(let index): start(index)
        case .goesOn(let index): if nodes[index].pausedUntil <= queue.now { release(nodes[index]) }
        case .powerLoss(let key):
            if nodes[key.node].key == key, nodes[key.node].alive != nil { end(key.node, power: true) }
        case .mend(let from, let to): network.mend(from: from, to: to)
        case .space(let index): nodes[index].disk.faults.capacity = .max
        case .audit: audit()
        }
    }

    /// Whether this incarnation is paused. If so, holds the event until the node resumes.
    func isPaused(_ key: NodeKey, _ event: Event) -> Bool {
        let node = nodes[key.node]
        // An event must not overtake those that are already held.
        guard node.key == key, node.pausedUntil > queue.now || !node.held.isEmpty else { return false }
        node.held.append(event)
        return true
    }

    func pause(_ node: SimulatedNode, for time: Int64) {
        node.pausedUntil = max(node.pausedUntil, queue.now + time)
        queue.post(at: node.pausedUntil, .goesOn(node: node.index))
    }

    /// Ends a pause and handles the held events in order.
    func release(_ node: SimulatedNode) {
        node.pausedUntil = 0
        let held = node.held
        node.held = []
        for event in held { handle(event) }
    }

    /// Runs `body` if this incarnation is running, or defers it during a pause. Stops the node if it has crashed itself.
    private func act(_ key: NodeKey, _ event: Event, _ body: (SimulatedNode, SimulatedNode.Alive) -> Void) {
        let node = nodes[key.node]
        guard node.key == key, let alive = node.alive else { return }
        if isPaused(key, event) { return }
        body(node, alive)
        if node.disk.killedAt != nil { return end(key.node, power: false) }
        guard let reason = alive.environment.crashReason else { return }
        if node.disk.hasRefused(below: "journal") { saw(.journalStoppedByFullDisk) }
        if !alive.environment.isCrashExplained { fail(SimulationFailure(.crash, "node \(key.node) ends itself: \(reason)")) }
        end(key.node, power: faultRandom.chance(0.5))
    }

    private func turn(_ node: SimulatedNode, _ alive: SimulatedNode.Alive, _ core: Int) {
        let now = queue.now
        let next = alive.cores[core].turn(at: node.clock.now)
        trace.note(.turn(at: now, node: node.index, core: core))
        let due = next.flatMap(node.clock.worldTime(of:)).map { max($0, now + 1) }
        check { () throws(SimulationFailure) in try alive.spins.noteTurn(of: core, on: node.index, leavesWorkDue: due == now + 1) }
        alive.deadlines[core] = due
        if let due { queue.post(at: due, .deadline(node.key, core: core, time: due)) }
    }

    // MARK: - Starting and stopping nodes

    func start(_ index: Int) {
        let node = nodes[index]
        guard node.alive == nil, failure == nil, isCalm || !node.staysDown else { return }
        if queue.now >= upgradeAt { node.upgrade(to: FeatureLevel.known) }
        trace.note("\(queue.now) node \(index): starts")
        do throws(StartError) {
            try node.start(in: self)
            check { () throws(SimulationFailure) in try BypassCheck.noteStart(of: node, in: self) }
        } catch {
            guard node.disk.isDead || node.disk.faults.syncFailureChance > 0 || node.disk.faults.capacity < .max else {
                return fail(SimulationFailure(.crash, "node \(index) does not start: \(error)"))
            }
            trace.note("\(queue.now) node \(index): does not start: \(error)")
            node.end(power: node.disk.killedAt == nil)
            queue.post(after: 100_000_000, .start(node: index))
        }
    }

    func end(_ index: Int, power: Bool) {
        let node = nodes[index]
        guard node.alive != nil else { return }
        trace.note("\(queue.now) node \(index): \(power ? "loses its power" : "is killed")")
        if !power || !profile.hasDefaultTimeouts { breakConnections(of: node) }
        readOnlyHistory.ended(node.key, at: queue.now)
        // Peers notice a killed process at once, because its connections break. A machine without power just stops responding.
        for other in nodes.indices where other != index && !power && !network.isCut(from: index, to: other) {
            queue.post(after: network.clientDelay(), .parted(from: index, at: other))
        }
        if node.hasDelayedWrites { saw(.crashedWithDelayedWrites) }
        node.end(power: power)
        release(node)
        let down = isCalm ? 1 : profile.downMax.nanosecondsSaturating
        queue.post(after: Int64.random(in: 1...max(1, down), using: &faultRandom), .start(node: index))
    }
}
