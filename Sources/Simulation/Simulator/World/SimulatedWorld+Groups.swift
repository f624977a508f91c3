import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import NIOCore
import Raft

// The checks of the group coordinators.

extension GroupImage {
    fileprivate var classic: ClassicMembership? {
        switch membership {
        case .classic(let classic): classic
        case .consumer, .share, .streams: nil
        }
    }
}

extension GroupsImage {
    /// The image with all fields encoded, regardless of the cluster's feature level.
    var encoded: ByteBuffer {
        var writer = EntryWriter(featureLevel: FeatureLevel.known.upperBound)
        encode(into: &writer)
        return writer.buffer
    }
}

extension SimulatedWorld {
    /// Checks a shard's image against its replayed log. With no proposal in flight, the leader's pending image must equal it too.
    func compare<Logic: CoordinatorLogic>(
        _ shard: CoordinatorShard<Logic>, at applied: LogIndex, _ node: Int
    ) throws(SimulationFailure) where Logic.Image: Equatable {
        try committed(shard.group).check(shard.image.encoded, at: applied, node: node)
        if shard.isLeading, shard.proposedCount == 0, shard.logic.image != shard.image {
            throw SimulationFailure(.safety, "group \(shard.group): node \(node) leads, and decides on what is not committed")
        }
    }

    // MARK: - Final checks

    /// Checks that every replica shows each group settled with exactly its running members, and that the offsets are linearizable.
    func verifyGroups() throws(SimulationFailure) {
        let end = queue.now + 20_000_000_000
        while let problem = unsettled() {
            guard queue.now < end else { throw problem }
            try run(until: queue.now + 200_000_000)
        }
        for (_, history) in groupHistories.sorted(by: { $0.key < $1.key }) { try history.verify() }
    }

    private func unsettled() -> SimulationFailure? {
        for (name, _) in groupHistories.sorted(by: { $0.key < $1.key }) {
            let living = clients.compactMap { $0 as? SimulatedMember }.filter { $0.history.name == name }.compactMap(\.livingID).sorted()
            // Check the shard's replicas, and any node that does not know the shards' placement.
            for node in nodes where shards(as: node)?.replicas.contains(node.configuration.id) ?? true {
                guard let shard = shard(of: name, on: node) else {
                    return SimulationFailure(.liveness, "node \(node.index) has no coordinator of \(name)")
                }
                let group = shard.image.groups[name]?.classic
                let members = group?.members.keys.sorted() ?? []
                if let stranger = members.first(where: { !living.contains($0) }) {
                    return SimulationFailure(
                        .safety, "consumer group \(name): node \(node.index) has \(stranger), which is dead, as a member")
                }
                let phase: GroupPhase = living.isEmpty ? .empty : .stable
                if members != living || group?.phase ?? .empty != phase {
                    return SimulationFailure(
                        .liveness,
                        "consumer group \(name): on node \(node.index) \(members.count) members, of \(living.count) that live, do not settle"
                    )
                }
            }
        }
        return nil
    }

    private func shard(of name: String, on node: SimulatedNode) -> GroupShard? {
        guard let placement = shards(as: node) else { return nil }
        return node.alive?.cores.lazy.compactMap { $0.gateway.coordinators[placement.group(for: name)] }.first
    }

    /// The Raft group that coordinates a transactional id; nil if there is none yet.
    func transactionShard(of name: String) -> RaftGroupID? {
        nodes.lazy.compactMap { $0.alive?.cores.lazy.compactMap { $0.gateway.controller?.image.transactionShards }.first }.first?.group(
            for: name)
    }

    /// The placement of the coordinator shards, according to this node's metadata.
    private func shards(as node: SimulatedNode) -> ShardPlacement? {
        node.alive?.cores.lazy.compactMap { $0.gateway.controller?.image.shards }.first
    }
}
