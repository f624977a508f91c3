import struct ClusterMetadata.NodeRemoval
import DisplayText
import Environment
import KafkaClient

/// What `cluster remove-node` checks before it starts and while it waits. The controller enforces ``NodeRemoval`` too, but it waits for
/// nodes that are down, and a controller of an earlier release checks nothing.
package struct RemovalCheck: Sendable {
    package let node: Int32
    /// The voters of the metadata quorum and the coordinator shards.
    let voters: [Int32]

    package init(node: Int32, voters: [Int32]) {
        self.node = node
        self.voters = voters
    }

    /// - Returns: how the removal lowers fault tolerance, if it does.
    package func admit(_ layout: ClusterLayout, hasConsent: Bool) throws(CommandRefusal) -> String? {
        let topics = Dictionary(layout.partitions.map { ($0.place.topic, $0.replicas.count) }, uniquingKeysWith: max)
        let removal = NodeRemoval(
            of: NodeID(node), remaining: layout.stayingNodes.count { $0 != node }, voters: voters.count,
            topics: topics.map { ($0.key, $0.value) })
        if let reason = removal.refusal(hasConsent: hasConsent) { throw CommandRefusal(reason) }
        let fewerRacks = rackLoss(layout)
        if let fewerRacks, !hasConsent {
            throw CommandRefusal(
                "\(fewerRacks). Add a node to its rack first, or run `martlet cluster remove-node \(node) --allow-lower-fault-tolerance`")
        }
        if let obstacle = status(layout).obstacle ?? voterObstacle(layout) {
            throw CommandRefusal("node \(node) cannot be removed now: \(obstacle)", isTransient: true)
        }
        return removal.toleranceLoss ?? fewerRacks
    }

    /// Set if fewer racks remain than the metadata or one of the node's partitions spans now.
    private func rackLoss(_ layout: ClusterLayout) -> String? {
        func racks(_ nodes: [Int32]) -> Int { Set(nodes.map { layout.nodes[$0]?.rack }).count }
        let remaining = racks(layout.stayingNodes.filter { $0 != node })
        func loss(_ name: String, _ replicas: [Int32]) -> String? {
            guard replicas.contains(node), racks(replicas) > remaining else { return nil }
            return "removing node \(node) lowers fault tolerance: the number of racks that hold \(name) falls from "
                + "\(racks(replicas)) to \(remaining)"
        }
        for partition in layout.partitions {
            if let text = loss("\(partition.place)", partition.replicas) { return text }
        }
        return loss("the metadata", voters)
    }

    /// A replica counts until its move has ended, not only until the move has begun.
    package func status(_ layout: ClusterLayout) -> ReassignmentWait.Status {
        let left = layout.partitions.filter { $0.replicas.contains(node) || $0.move?.removing.contains(node) ?? false }
        let staying = layout.stayingNodes.filter { $0 != node }
        let obstacles = left.lazy.compactMap { partition -> String? in
            guard partition.move == nil else { return layout.obstacle(to: partition.replicas, for: partition) }
            let candidates = staying.filter { !partition.replicas.contains($0) }
            guard let successor = candidates.first(where: layout.isUp) ?? candidates.first else {
                return "every other node already has a replica of \(partition.place)"
            }
            return layout.obstacle(to: partition.replicas.map { $0 == node ? successor : $0 }, for: partition)
        }
        return ReassignmentWait.Status(left: left.count, obstacle: obstacles.first)
    }

    private func voterObstacle(_ layout: ClusterLayout) -> String? {
        guard voters.contains(node) else { return nil }
        let others = voters.filter { $0 != node }
        let spares = layout.stayingNodes.filter { !voters.contains($0) }
        let successor = spares.first(where: layout.isUp)
        if successor == nil, !spares.isEmpty, voters.count <= 3 {
            return "node \(spares.abridged) is down, so it cannot take over the metadata and the coordinators"
        }
        let after = others + (successor.map { [$0] } ?? [])
        return layout.hasMajority(after) ? nil : "too few of the nodes \(after.abridged) are running to keep the metadata available"
    }
}
