import enum ClusterMetadata.NodeState
import ClusterTools
import DisplayText
import KafkaClient

/// Where the replicas are, and which nodes can accept some: what a command checks before it changes anything.
struct ClusterLayout: Sendable {
    struct Node: Equatable {
        var rack: String?
        var isUp = true
        /// Active also if the node did not report its state. The controller enforces it in any case.
        var state = NodeState.active
    }

    struct Partition: Equatable {
        var place: TopicPartition
        /// During a reassignment, its target.
        var replicas: [Int32]
        var hasLeader = true
        var move: Move?
    }

    /// A reassignment in progress.
    struct Move: Equatable {
        var adding: [Int32] = []
        var removing: [Int32] = []
    }

    /// All registered nodes.
    var nodes: [Int32: Node]
    /// In order of topic and partition.
    var partitions: [Partition]

    func isUp(_ node: Int32) -> Bool { nodes[node]?.isUp ?? false }

    /// The nodes that are not being decommissioned, in order.
    var stayingNodes: [Int32] { nodes.filter { $0.value.state != .leaving }.keys.sorted() }

    /// Why a partition cannot get these replicas until some node is back; nil if it can.
    func obstacle(to target: [Int32], for partition: Partition) -> String? {
        let adding = partition.move?.adding ?? []
        if let down = target.first(where: { !isUp($0) && (adding.contains($0) || !partition.replicas.contains($0)) }) {
            return "node \(down) is down, so it cannot get a replica of \(partition.place)"
        }
        let present = partition.replicas.filter { !adding.contains($0) } + (partition.move?.removing ?? [])
        // Without a majority, one replica serves reads and is reported as the leader. Which replicas vote is unknown during a reassignment.
        guard partition.hasLeader, partition.move != nil || hasMajority(present) else {
            return "\(partition.place) has no leader that could copy it (its replicas are on nodes \(present.abridged))"
        }
        return hasMajority(target) ? nil : "most of the nodes \(target.abridged) are down, so \(partition.place) cannot move to them"
    }

    func hasMajority(_ replicas: [Int32]) -> Bool { replicas.count(where: isUp) > replicas.count / 2 }
}
