import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication

/// Breaks the links of a calm cluster whose topics and groups are quiet, and keeps them broken. It checks two laws:
///
/// - No partition has two members whose heartbeats both keep succeeding (``ConfirmedOwners``).
/// - While a majority is connected, a client that reaches every node makes progress.
///
/// The other workloads never let a Raft group sleep, and their faults end before a session does. They take no part in the drill.
struct NetworkDrill {
    private static let second: Int64 = 1_000_000_000

    private let world: SimulatedWorld
    private let topic: TopicRecord
    private let firstClient: Int
    private var random: SeededRandom

    init(_ world: SimulatedWorld, topic: TopicRecord) {
        self.world = world
        self.topic = topic
        firstClient = world.clients.count
        random = SeededRandom(seed: world.seed ^ 0x4E45_5457_4F52_4B53)
    }

    static func adjust(_ profile: inout Profile) {
        LinkFaults.adjust(&profile)
        profile.hasNetworkDrill = true
        profile.crashBackoff = NodeConfiguration().crashBackoff
    }

    /// Runs two random faults, if the profile has the drill and the cluster can survive it.
    static func run(in world: SimulatedWorld) throws(SimulationFailure) {
        let profile = world.profile
        guard profile.hasNetworkDrill, world.nodes.count >= 3, !profile.hasHistoryFaults, profile.traffic.patience == Traffic().patience
        else { return }
        var drill = NetworkDrill(world, topic: world.topics[0])
        let faults = LinkFault.allCases.shuffled(using: &drill.random)
        try drill.run(faults[0])
        if drill.random.chance(0.3) { try drill.flap(faults[1]) } else { try drill.run(faults[1]) }
    }

    /// The time within which clients must work again. An election and a write take several syncs, and a client behind a single address
    /// is sent on only after its entry node has waited.
    private var patience: Int64 {
        let forwarding = world.profile.hasSingleAddress ? world.profile.limits.forwarding.retryMax * 3 : .zero
        return (Duration.seconds(5) + world.profile.syncMax * 10 + forwarding).nanosecondsSaturating
    }

    /// Keeps one fault on the leader of a partition until a session has had time to expire.
    mutating func run(_ fault: LinkFault) throws(SimulationFailure) {
        let victim = try prepare()
        let partner = (victim + Int.random(in: 1..<world.nodes.count, using: &random)) % world.nodes.count
        let groups = QuietMember.Kind.allCases.map { (kind: $0, owners: ConfirmedOwners(group: groupName($0, ledBy: victim))) }
        var members = groups.map { addMember($0.kind, $0.owners) }
        let readers = world.nodes.indices.map { addClient(.reader, asking: $0) }
        for reader in readers { reader.seekToEnd(world) }
        try expectProgress("before the fault", since: world.queue.now, writersAsking: [victim], readers: readers, members: members)
        try run(for: 3 * Self.second)

        let begin = world.queue.now
        let end = begin + 2 * patience + QuietMember.exclusionTime(world.profile)
        LinkFaults(world).begin(fault, on: victim, partner: partner, for: end - begin)
        // Only a write reveals a wrong MTU. For the other faults, nothing must wake the victim's Raft groups.
        if fault != .wrongMTU { try run(for: 2 * Self.second) }
        members += groups.map { addMember($0.kind, $0.owners) }
        try expectProgress("after \(fault)", since: begin, writersAsking: [partner], readers: readers, members: [])
        let everyNode = Array(world.nodes.indices)
        try expectProgress("during \(fault)", since: world.queue.now, writersAsking: everyNode, readers: readers, members: [])
        try run(for: max(0, end - patience - world.queue.now))
        try expectProgress("late in \(fault)", since: world.queue.now, writersAsking: [victim], readers: readers, members: members)
        if fault == .brokenLink { try expectVerdictsToName(victim, partner) }
        try run(for: max(0, end - world.queue.now))
        try finish()
    }

    /// Repeats a short fault. The victim must not get a leadership back before each outage.
    mutating func flap(_ fault: LinkFault) throws(SimulationFailure) {
        let victim = try prepare()
        let partner = (victim + 1) % world.nodes.count
        var outages: [RaftGroupID: Int] = [:]
        // After a false alarm, the nodes may sit out the first outage. Only the second one is then the victim's first loss.
        let outagesMax = isAnyNodePatient ? 3 : 2
        for _ in 0..<outagesMax + 2 {
            for partition in topic.partitions where leader(of: partition.group) == victim { outages[partition.group, default: 0] += 1 }
            let end = world.queue.now + (fault == .wrongMTU ? 6 : 3) * Self.second
            LinkFaults(world).begin(fault, on: victim, partner: partner, for: end - world.queue.now)
            try expectProgress("while \(fault) flaps", since: world.queue.now, writersAsking: [partner], readers: [], members: [])
            try run(for: max(0, end - world.queue.now) + 6 * Self.second)
        }
        // A drained or leaving peer may rank below the victim.
        let image = HealthTruth.newestImage(in: world)
        let areAllActive = image.nodes.keys.allSatisfy { image.state(of: $0) == .active }
        if areAllActive, let group = outages.filter({ $0.value > outagesMax }).keys.min() {
            throw SimulationFailure(.liveness, "node \(victim) leads group \(group) again before each \(fault)")
        }
        try finish()
    }

    // MARK: - Steps

    /// - Returns: the leader of a random partition, once the cluster is fully replicated.
    private mutating func prepare() throws(SimulationFailure) -> Int {
        world.responsesDue = nil
        try wait(120 * Self.second, "the cluster does not become fully replicated before the network drill") {
            SickDisks(world).isEveryVoterPresent && verdicts.allSatisfy { !$0.contains { HealthTruth.Fault($0) == .replicaMissing } }
        }
        // The nodes must have forgotten the last outage, and have returned the leaderships that they may.
        try run(for: 6 * Self.second)
        let group = topic.partitions[Int.random(in: topic.partitions.indices, using: &random)].group
        try wait(patience, "group \(group) has no leader before the network drill") { leader(of: group) != nil }
        return leader(of: group) ?? 0
    }

    private func finish() throws(SimulationFailure) {
        for client in world.clients[firstClient...] { client.finish() }
        try wait(patience, "a verdict names a link that works again") { verdicts.allSatisfy { !$0.contains { $0.kind == .nodesApart } } }
        try world.compareReplicas()
        world.saw(.networkDrilled)
    }

    /// New writers must write to every partition, the readers must get those records, and the members must be confirmed.
    private func expectProgress(
        _ situation: String, since begin: Int64, writersAsking nodes: [Int], readers: [ProgressClient], members: [QuietMember]
    ) throws(SimulationFailure) {
        let writers = nodes.map { addClient(.writer, asking: $0) }
        var left: Int64 { begin + patience - world.queue.now }
        for (node, writer) in zip(nodes, writers) {
            try wait(left, "\(situation), a producer that first asks node \(node) makes no progress") { writer.hasWritten }
            writer.finish()
        }
        for (node, reader) in readers.enumerated() {
            try wait(left, "\(situation), a consumer that first asked node \(node) starves") { writers.allSatisfy(reader.hasRead) }
        }
        for member in members {
            try wait(left, "\(situation), a member of \(member.owners.group) finds no coordinator") { member.confirmedAt >= begin }
        }
    }

    private func expectVerdictsToName(_ one: Int, _ other: Int) throws(SimulationFailure) {
        let ends = Set([one, other].map { world.nodes[$0].configuration.id })
        for (node, problems) in verdicts.enumerated() {
            let named = problems.filter { $0.kind == .nodesApart && Set($0.culprits + [$0.node].compactMap { $0 }) == ends }
            guard named.isEmpty || problems.contains(where: { $0.kind == .nodeDown }) else { continue }
            throw SimulationFailure(.safety, "the verdict of node \(node) does not name the broken link: \(problems.map(\.text))")
        }
    }

    // MARK: - The world

    private var verdicts: [[HealthProblem]] {
        world.nodes.compactMap { $0.alive.map { HealthVerdict($0.node.gateway.health.facts).problems } }
    }

    private var isAnyNodePatient: Bool {
        world.nodes.compactMap(\.alive).contains { $0.node.nodes.extraPatience(at: $0.environment.clock.now) > .zero }
    }

    private func leader(of group: RaftGroupID) -> Int? {
        world.nodes.firstIndex { $0.alive?.cores.contains { $0.replication.isLed(group) } ?? false }
    }

    /// A new group, which the node coordinates if it leads any shard.
    private func groupName(_ kind: QuietMember.Kind, ledBy node: Int) -> String {
        let shards = HealthTruth.newestImage(in: world).shards
        let names = (0..<50).map { "quiet-\(kind)-\(world.clients.count)-\($0)" }
        return names.first { name in shards.flatMap { leader(of: $0.group(for: name)) } == node } ?? names[0]
    }

    private func addClient(_ role: ProgressClient.Role, asking node: Int) -> ProgressClient {
        add { ProgressClient(index: $0, role: role, topic: topic, firstNode: node, nodes: world.nodes.count, random: $1) }
    }

    private func addMember(_ kind: QuietMember.Kind, _ owners: ConfirmedOwners) -> QuietMember {
        add { QuietMember(index: $0, kind: kind, topic: topic, owners: owners, nodes: world.nodes.count, random: $1) }
    }

    private func add<Client: SimulatedClient>(_ make: (Int, SeededRandom) -> Client) -> Client {
        let client = make(world.clients.count, SeededRandom(seed: world.seed &+ UInt64(world.clients.count)))
        world.add { _, _ in client }
        return client
    }

    private func wait(_ time: Int64, _ failure: String, _ condition: () -> Bool) throws(SimulationFailure) {
        let end = world.queue.now + time
        while !condition() {
            guard world.queue.now < end else {
                world.noteGroupsInNeed()
                throw SimulationFailure(.liveness, failure)
            }
            try run(for: Self.second / 10)
        }
    }

    /// Lets time pass for the nodes and the drill's own clients.
    private func run(for time: Int64) throws(SimulationFailure) {
        let end = world.queue.now + time
        while let event = world.queue.next(before: end) {
            switch event {
            case .reply, .request, .audit: continue
            case .client(let client), .connected(let client, _, _), .toClient(let client, _, _), .closed(let client, _):
                if client >= firstClient { world.handle(event) }
            default: world.handle(event)
            }
            if let failure = world.failure { throw failure }
        }
    }
}
