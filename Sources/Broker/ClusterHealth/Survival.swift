import Environment
import Placement

/// Which further failures the cluster would survive now, with every partition writable and every coordinator available.
package struct Survival: Sendable, Equatable, Encodable {
    /// Any nodes, up to this number.
    package let nodes: Int
    /// Any one rack; nil if no node has a rack.
    package let rack: Bool?
    /// The first Raft group that survives no more nodes than that, such as `orders-0`.
    package let weakest: String

    /// One sentence, without a full stop.
    package var text: String {
        let nodeText = nodes == 0 ? "no node" : nodes == 1 ? "any one node" : "any \(nodes) nodes"
        let rackText = rack.map { $0 ? ", or of any one rack" : nodes == 0 ? "" : ", but not of a rack" } ?? ""
        return "the cluster survives the loss of \(nodeText)\(rackText) (limited by \(weakest))"
    }
}

/// Finds what the cluster survives, and the problems of its racks.
struct SurvivalRules {
    /// With fewer racks, one of them has a majority of every Raft group.
    private static let racksMin = 3
    private static let votersName = "the metadata and the coordinators"

    /// Nil if the voters are unknown.
    private(set) var survival: Survival?
    private let facts: HealthFacts
    private var exposed = PartitionList()
    private var areVotersExposed = false

    init(_ facts: HealthFacts, down: Set<NodeID>) {
        self.facts = facts
        guard !facts.metadataVoters.isEmpty else { return }
        let names = Array(Set(facts.nodes.compactMap(\.rack)))
        let racks = Dictionary(facts.nodes.compactMap { node in node.rack.flatMap(names.firstIndex).map { (node.id, $0) } }) { first, _ in
            first
        }
        func tolerance(_ replicas: [NodeID], needed: Int? = nil, without missing: [NodeID]) -> FaultTolerance {
            FaultTolerance(voters: replicas.count, needed: needed, working: replicas.filter { !missing.contains($0) }.map { racks[$0] })
        }
        // A node without a rack has a problem of its own.
        let judgesRacks = names.count >= Self.racksMin && facts.nodes.allSatisfy { $0.rack != nil }
        func isExposed(_ replicas: [NodeID]) -> Bool {
            judgesRacks && replicas.count >= Self.racksMin && !tolerance(replicas, without: []).survivesRack
        }
        let down = Array(down)
        // The facts do not say which voter lags, or is still joining.
        let lagging =
            facts.shardsUnderReplicated > 0 && !facts.metadataVoters.contains(where: down.contains) ? facts.metadataVoters.suffix(1) : []
        let ofVoters = tolerance(facts.metadataVoters, without: down + lagging)
        var weakest = (nodes: ofVoters.nodes, name: Self.votersName)
        var survivesRack = ofVoters.survivesRack
        areVotersExposed = isExposed(facts.metadataVoters)
        for partition in facts.partitions {
            let voters = partition.voters
            let own = tolerance(
                voters, needed: partition.neededCount, without: partition.isMoving ? partition.missing + down : partition.missing)
            if own.nodes < weakest.nodes { weakest = (own.nodes, partition.name) }
            guard !own.survivesRack else { continue }
            survivesRack = false
            if isExposed(voters) { exposed.add(partition.name) }
        }
        survival = Survival(nodes: max(0, weakest.nodes), rack: names.isEmpty ? nil : survivesRack, weakest: weakest.name)
    }

    var problems: [HealthProblem] {
        var problems: [HealthProblem] = []
        if survival?.rack != nil {
            problems = facts.nodes.filter { $0.rack == nil && $0.state != .leaving }.map { node in
                HealthProblem(
                    .rackMissing, node: node.id, "node \(node.id) has no rack, although other nodes have one, so racks are not repaired",
                    remedy: "set `broker.rack` on node \(node.id), and restart it")
            }
        }
        let groups = (areVotersExposed ? [Self.votersName] : []) + (exposed.isEmpty ? [] : ["\(exposed)"])
        guard !groups.isEmpty else { return problems }
        let problem = HealthProblem(
            .rackMajority, "the loss of one rack would stop \(groups.joined(separator: ", and "))",
            remedy: "run `martlet cluster balance`, with --include-manual if the replicas were placed manually. If it leaves them, add "
                + "nodes to the smaller racks")
        return problems + [problem]
    }
}
