package import Environment

/// The planner's result. Each partition appears at most once, so the moves can run in any order.
package struct PlacementPlan: Sendable {
    package struct Move: Sendable, Equatable {
        /// Positions in the planner's input.
        package let topic: Int
        package let partition: Int
        package let replicas: [NodeID]
        package let reason: MoveReason
    }

    package internal(set) var moves: [Move] = []
    package internal(set) var obstacles: [PlacementObstacle] = []
}

/// Why a partition moves. The most urgent reason comes first.
package enum MoveReason: Sendable, Comparable {
    case deadNode(NodeID)
    case leavingNode(NodeID)
    case returnedNode(NodeID)
    case defaultFactor
    case rackMajority(String)
    case fillingDisk(NodeID)
    case replicas
    case bytes
    case leaders

    package var explanation: String {
        switch self {
        case .deadNode(let node): "node \(node) is dead"
        case .leavingNode(let node): "node \(node) is being decommissioned"
        case .returnedNode(let node): "node \(node) has returned"
        case .defaultFactor: "the default replication factor has grown with the cluster"
        case .rackMajority(let rack): "rack \(rack) holds too many of its replicas"
        case .fillingDisk(let node): "the disk of node \(node) is filling"
        case .replicas: "spreads the topic's replicas"
        case .bytes: "evens out the nodes' bytes"
        case .leaders: "spreads the leaders"
        }
    }
}

/// Why replicas that must leave a node cannot.
package struct PlacementObstacle: Sendable, Equatable {
    package enum Cause: Sendable, Equatable {
        case noMajority
        case placedManually
        case noOtherNode
        /// The node's own disk is filling.
        case noSpaceElsewhere
        /// The node that should get them is down, is cordoned, or lacks the space.
        case down(NodeID)
        case cordoned(NodeID)
        case noSpace(NodeID)
    }

    package let node: NodeID
    package let cause: Cause
    /// The first of these partitions, by its positions in the planner's input.
    package let topic: Int
    package let partition: Int
    package internal(set) var count = 1

    package var explanation: String {
        switch cause {
        case .noMajority: "most of the replicas are down"
        case .placedManually: "they were placed manually"
        case .noOtherNode: "every other node already has a replica"
        case .noSpaceElsewhere: "its disk is filling, but no other node can take them"
        case .down(let target): "node \(target) should get them, and is down"
        case .cordoned(let target): "node \(target) should get them, and is cordoned"
        case .noSpace(let target): "node \(target) should get them, and lacks the disk space"
        }
    }
}
