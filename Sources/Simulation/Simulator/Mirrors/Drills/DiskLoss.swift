import ClusterMetadata
import Environment
import KafkaRecords
import Node
import Raft
import Replication
import SimulatedDisk
import Storage

/// Takes disks from a cluster of three nodes while its applications run, and recovers it as an operator would.
///
/// With a recovery the operator accepts the loss of what no surviving disk has, and of nothing else.
struct DiskLoss {
    /// Longer than any frame is in flight. On real connections, no frame of an earlier process arrives after one of the next.
    private static let frameLife: Int64 = 200_000_000
    private static let repairTimeMax = Duration.seconds(120)

    private let admin: DrillAdmin
    private let ledger: DrillLedger
    private let pair: ClusterPair
    private let world: SimulatedWorld

    init(_ admin: DrillAdmin, _ ledger: DrillLedger) {
        self.admin = admin
        self.ledger = ledger
        pair = admin.pair
        world = admin.world
    }

    /// Needs no recovery, because the node has no partition's only replica.
    func rollBackNode() throws(SimulationFailure) {
        let node = world.nodes[(try holderOfMail().index + pair.random.pick(1, 2)) % world.nodes.count]
        guard let running = node.alive?.node else { throw SimulationFailure(.liveness, "node \(node.index) has stopped") }
        let disk = node.disk.snapshot()
        let flush = running.durableFlush
        let history = running.history.ledger.current
        // Only a peer that remembers a later state can notice a rollback.
        try pair.wait(for: "the peers of node \(node.index) to remember its later writes") {
            world.nodes.filter { $0 !== node }.allSatisfy { peer in
                peer.alive?.node.history.ledger.saved.witness(of: node.configuration.id).map { !history.covers($0, flush: flush) } ?? false
            }
        }
        stop(node)
        HistoryFaults.rollBack(node, to: disk, in: world)
        try awaitRepair()
    }

    func loseOnlyReplica() throws(SimulationFailure) -> DrillRecovery { try loseDisks(of: [holderOfMail()]) }

    /// - Parameter meanwhile: runs while the survivor is cut off from the other nodes.
    func loseMajority(meanwhile: () throws(SimulationFailure) -> Void) throws(SimulationFailure) -> DrillRecovery {
        let nodes = world.nodes.shuffled(using: &pair.random)
        let survivor = nodes[0].index
        let victims = Array(nodes[1...])
        let links = victims.flatMap { [(survivor, $0.index), ($0.index, survivor)] }
        for (from, to) in links { world.network.cut(from: from, to: to) }
        try meanwhile()
        for (from, to) in links { world.network.mend(from: from, to: to) }
        return try loseDisks(of: victims)
    }

    func awaitRepair() throws(SimulationFailure) { try pair.wait(atMost: Self.repairTimeMax) { damage } }

    private func holderOfMail() throws(SimulationFailure) -> SimulatedNode {
        guard let id = admin.image.topics[DrillNames.mail.topic]?.partitions.first?.replicas.first else {
            throw SimulationFailure(.safety, "\(DrillNames.mail) is gone")
        }
        return world.nodes[id.linkIndex]
    }

    private func stop(_ node: SimulatedNode) {
        world.end(node.index, power: false)
        world.freeze(node.index, for: Self.frameLife)
    }

    private func loseDisks(of victims: [SimulatedNode]) throws(SimulationFailure) -> DrillRecovery {
        admin.cluster.stopObserving()
        for node in victims {
            pair.note("node \(node.index) loses its disk")
            stop(node)
            node.replaceDisk(seed: pair.random.next(), directory: pair.random.next(), faults: DiskFaults())
        }
        ledger.beginEra()
        var lostTopics: [String] = []
        for partition in DrillNames.partitions {
            if let records = try survivingRecords(of: partition.topic) {
                ledger.keep(records, of: partition)
            } else {
                ledger.acceptLossOfRecords(in: [partition])
                lostTopics.append(partition.topic)
            }
        }
        // One lost disk leaves the registry its majority.
        if victims.count > 1 { ledger.acceptLossOfSchemas(except: try survivingRecords(of: RegistryTopic.name) ?? []) }
        guard let survivor = world.nodes.first(where: { $0.alive != nil }) else { violated("one node keeps its disk") }
        var recovery = DrillRecovery(admin, lostTopics: lostTopics)
        try pair.wait(atMost: Self.repairTimeMax, every: .milliseconds(300)) { () throws(SimulationFailure) in
            guard let damage else { return nil }
            try recovery.requestElections(from: survivor)
            return "the recovery does not finish: \(damage)"
        }
        try recovery.checkConsent()
        return recovery
    }

    /// The committed records on the disks of the running nodes; nil if they have no replica of the topic.
    private func survivingRecords(of topic: String) throws(SimulationFailure) -> [Record]? {
        let replicas = (admin.image.topics[topic]?.partitions ?? []).flatMap { world.replicas(of: $0.group) }
        guard let longest = replicas.max(by: { $0.highWatermark < $1.highWatermark }) else { return nil }
        return try LoggedBatch.read(longest, from: longest.inspector.localStart).flatMap(\.records)
    }

    /// Why the cluster is not fully replicated on its current disks; nil if it is.
    private var damage: String? {
        if let node = world.nodes.first(where: { !HistoryFaults.isIntact($0) || $0.alive?.isOpen != true }) {
            return "node \(node.index) has not recovered: \(node.alive?.node.obstacle() ?? "its history is incomplete")"
        }
        let image = admin.image
        let disks = Set(world.nodes.map(\.voter))
        let cores = world.nodes.flatMap { $0.alive?.cores ?? [] }
        var wanted: [(group: RaftGroupID, count: Int)] = ([.metadata] + image.coordinators.flatMap(\.groups)).map { ($0, disks.count) }
        wanted += image.topicNamesInOrder.flatMap { image.topics[$0]?.partitions ?? [] }.map { ($0.group, $0.replicas.count) }
        for (group, count) in wanted {
            let members = cores.compactMap { $0.replication.replica(group)?.configuration }
            let isComplete = members.allSatisfy { $0.outgoing.isEmpty && $0.voters.count == count && disks.isSuperset(of: $0.voters) }
            if members.count != count || !isComplete { return "Raft group \(group) has the members \(members)" }
        }
        return nil
    }
}
