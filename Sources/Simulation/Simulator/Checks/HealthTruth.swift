import RegistryService
import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import Node
import Replication

/// What is really wrong with a simulated cluster. It reads the processes, the disks and the Raft groups themselves, and none of the tables
/// from which a node forms its verdict.
struct HealthTruth {
    enum Fault: Hashable {
        /// A problem of one node, by the name of its kind.
        case node(NodeID, String)
        /// A Raft group has no leader, or one of its replicas is stopped, lagging or not a voter.
        case replicaMissing
        /// A Raft group would not survive the loss of a voter, although it has been given redundancy or has nodes for it.
        case tooFewVoters

        /// Nil for problems that follow from the profile's small limits, stalling consumers and unreliable object store. There is no truth
        /// for them here.
        init?(_ problem: HealthProblem) {
            switch problem.kind {
            case .limitNear, .limitReached, .notArchived, .notCompacted, .registryUnavailable, .rebalanceStuck, .noRoomToHeal: return nil
            // Retention may overtake publishing. `verifyPublished` checks the count.
            case .publishingSkipped: return nil
            case .noController, .noCoordinator, .noLeader, .noMajority, .underReplicated: self = .replicaMissing
            case .tooFewVoters: self = .tooFewVoters
            default: self = .node(problem.node ?? NodeID(-1), problem.kind.rawValue)
            }
        }
    }

    /// The cluster is calm, so a replica that lacks more entries than this has lacked them for long.
    private static let lagMax: UInt64 = 256

    /// The faults that every running node must report.
    private var common: Set<Fault> = []

    init(_ world: SimulatedWorld) {
        let image = Self.newestImage(in: world)
        var replicas: [RaftGroupID: [NodeID: RaftInspection]] = [:]
        for node in world.nodes {
            let id = node.configuration.id
            if node.alive == nil { add(.nodeDown, of: id) }
            if image.state(of: id) == .drained { add(.nodeDrained, of: id) }
            if image.state(of: id) == .leaving { add(.nodeLeaving, of: id) }
            for core in node.alive?.cores ?? [] {
                for replica in core.replication.inspect(all: true, atMost: .max) {
                    replicas[RaftGroupID(replica.group), default: [:]][id] = replica
                }
            }
        }
        var groups: [(group: RaftGroupID, wanted: [NodeID])] = [(.metadata, image.shards?.replicas ?? [])]
        for shards in image.coordinators { groups += shards.groups.map { ($0, shards.replicas) } }
        for topic in image.topics.values { groups += topic.partitions.map { ($0.group, $0.replicas) } }
        for (group, wanted) in groups {
            let running = replicas[group] ?? [:]
            guard let leader = running.values.filter({ $0.role == "leader" }).max(by: { $0.term < $1.term }) else {
                common.insert(.replicaMissing)
                continue
            }
            let inSync = wanted.filter { node in
                leader.voters.contains(node.rawValue) && running[node].map { $0.last + Self.lagMax >= leader.last } ?? false
            }
            if inSync.count < wanted.count { common.insert(.replicaMissing) }
            // Voters that are still being added count as missing replicas.
            let voters = Set(leader.voters + wanted.map(\.rawValue)).count
            let isFragile = voters == 2 && wanted.count == 2 || voters == 1 && !group.isPartition && world.nodes.count > 1
            if isFragile { common.insert(.tooFewVoters) }
        }
    }

    private mutating func add(_ kind: HealthProblem.Kind, of node: NodeID) { common.insert(.node(node, kind.rawValue)) }

    /// The faults of the cluster, and those of the node itself.
    func faults(knownTo node: SimulatedNode) -> Set<Fault> {
        let id = node.configuration.id
        var faults = common.union((node.passingProblems ?? []).map { .node(id, $0.kind.rawValue) })
        if node.disk.faults.capacity < .max { faults.insert(.node(id, HealthProblem.Kind.diskFull.rawValue)) }
        return faults
    }

    /// The metadata of the running node that has applied the most.
    static func newestImage(in world: SimulatedWorld) -> MetadataImage {
        var newest: (image: MetadataImage, applied: UInt64) = (MetadataImage(), 0)
        for core in world.nodes.flatMap({ $0.alive?.cores ?? [] }) {
            guard let image = core.gateway.controller?.image, let applied = core.replication.replica(.metadata)?.applied.rawValue,
                applied >= newest.applied
            else { continue }
            newest = (image, applied)
        }
        return newest.image
    }
}

extension SimulatedNode {
    /// The node's problems, except `publishing_skipped`, which lasts until an operator accepts the loss. nil if the node is down.
    var passingProblems: [NodeProblem]? { alive?.node.problems.all.filter { $0.kind != .publishingSkipped } }
}
