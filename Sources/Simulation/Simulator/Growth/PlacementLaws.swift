import ClusterMetadata
import Environment

/// Judges each change that the controller makes to the placement. It counts racks by itself, and shares no code with the planner.
struct PlacementLaws {
    /// The controller may need this long to notice that a node has stopped.
    private static let noticeTime: Int64 = 2_000_000_000
    /// And this long to hear that it has started again. A move that it decides meanwhile is cancelled, which `HealingLaw` checks.
    private static let returnTime: Int64 = 100_000_000

    private let capacities: [NodeID: Int64]
    private var before = MetadataImage()
    private var lostAt: [NodeID: Int64] = [:]
    private var returnedAt: [NodeID: Int64] = [:]

    init(capacities: [NodeID: Int64]) { self.capacities = capacities }

    mutating func noteLoss(of node: NodeID, at now: Int64) { lostAt[node] = now }

    mutating func noteReturn(of node: NodeID, at now: Int64) {
        if let since = lostAt.removeValue(forKey: node), now - since >= Self.noticeTime { returnedAt[node] = now }
    }

    /// No move lowers what a Raft group survives, and none takes a running node out of a manual placement, unless an operator has removed a
    /// node. A return to the nodes that healing has replaced may give up a rack that only the replacement provided.
    mutating func check(_ image: MetadataImage, at now: Int64) throws(SimulationFailure) -> Set<GrowthSimulation.Situation> {
        defer { before = image }
        let lost = Set(lostAt.filter { now - $0.value >= Self.noticeTime }.keys)
            .union(returnedAt.filter { now - $0.value < Self.returnTime }.keys)
        var situations: Set<GrowthSimulation.Situation> = []
        func judge(_ name: String, _ group: RaftGroupID, from old: [NodeID], to new: [NodeID], isManual: Bool) throws(SimulationFailure) {
            guard Set(old) != Set(new), !old.contains(where: { image.state(of: $0) == .leaving }) else { return }
            let was = Self.survival(of: old, without: lost, image)
            let becomes = Self.survival(of: new, without: lost, image)
            let keepsRack = becomes.rack || !was.rack || before.placement.homes[group].map { Set($0) } == Set(new)
            guard !isManual || lost.union(new).isSuperset(of: old), becomes.nodes >= was.nodes, keepsRack else {
                throw SimulationFailure(.safety, "\(name) moves from \(old) to \(new): it survived \(was), and now survives \(becomes)")
            }
            if becomes.rack, !was.rack, lost.isEmpty { situations.insert(.rackRepaired) }
            situations.insert(new.count > old.count ? .votersAdded : .replicaMoved)
        }
        if let old = before.shards, let new = image.shards {
            try judge("the metadata", .metadata, from: old.replicas, to: new.replicas, isManual: false)
        }
        for name in before.topicNamesInOrder {
            for (old, new) in zip(before.topics[name]?.partitions ?? [], image.topics[name]?.partitions ?? []) {
                // A cancelled move has never taken effect.
                guard before.moves[old.group] != new.replicas else { continue }
                let isManual = name == GrowingCluster.manualTopic
                try judge("group \(old.group)", old.group, from: old.replicas, to: new.replicas, isManual: isManual)
            }
        }
        return situations
    }

    static func survival(of replicas: [NodeID], without lost: Set<NodeID>, _ image: MetadataImage) -> (nodes: Int, rack: Bool) {
        let working = replicas.filter { !lost.contains($0) }
        let racks = working.compactMap { image.nodes[$0]?.rack }
        let survivesRack = !racks.isEmpty && racks.allSatisfy { rack in racks.count { $0 != rack } * 2 > replicas.count }
        return (working.count - replicas.count / 2 - 1, survivesRack)
    }

    /// After a balancing run, equal nodes of one rack differ by at most one replica of each topic.
    func checkSpread(in image: MetadataImage) throws(SimulationFailure) {
        let nodes = image.nodesInOrder
        for name in image.topicNamesInOrder where name != GrowingCluster.manualTopic {
            let replicas = image.topics[name]?.partitions.flatMap(\.replicas) ?? []
            for one in nodes {
                for other in nodes where other.rack == one.rack && capacities[other.id] == capacities[one.id] {
                    guard replicas.count(where: { $0 == one.id }) > replicas.count(where: { $0 == other.id }) + 1 else { continue }
                    throw SimulationFailure(.liveness, "nodes \(one.id) and \(other.id) have unequal shares of \(name): \(replicas)")
                }
            }
        }
    }

    /// If three racks have a running node with space, every partition survives the loss of a rack.
    func checkRacks(of partitions: [PartitionRecord], among usable: [NodeID], in image: MetadataImage) throws(SimulationFailure) {
        guard Set(usable.compactMap { image.nodes[$0]?.rack }).count >= 3 else { return }
        for partition in partitions where !Self.survival(of: partition.replicas, without: Set(lostAt.keys), image).rack {
            throw SimulationFailure(.liveness, "group \(partition.group) stays on \(partition.replicas), and would not survive a rack")
        }
    }
}
