package import enum ClusterMetadata.NodeState
import DisplayText
package import KafkaClient
import Placement

/// Where the replicas are, and which nodes can accept some: what a command checks before it changes anything.
package struct ClusterLayout: Sendable {
    package struct Node: Equatable, Sendable {
        var rack: String?
        package var isUp = true
        /// Active also if the node did not report its state. The controller enforces it in any case.
        package var state = NodeState.active
        package var isCordoned = false
        /// It has failed the address check, so even a drained node keeps leading in its place.
        package var isWronglyAdvertised = false
        var disk: DiskSpace?
    }

    package struct Partition: Equatable, Sendable {
        package var place: TopicPartition
        /// During a reassignment, its target.
        package var replicas: [Int32]
        var hasLeader = true
        package var move: Move?
        /// Whether its leader needs no other replica.
        var mayBeLedAlone = false

        /// The replicas before the reassignment in progress, which a cancellation restores.
        package var formerReplicas: [Int32] {
            guard let move else { return replicas }
            let former = replicas.filter { !move.adding.contains($0) } + move.removing
            return Set(move.voters) == Set(former) ? move.voters : former
        }
    }

    /// A reassignment in progress.
    package struct Move: Equatable, Sendable {
        package var adding: [Int32] = []
        package var removing: [Int32] = []
        /// They show the order of the former replicas, which Kafka's responses lack. Empty if the cluster does not report them.
        var voters: [Int32] = []
    }

    /// All registered nodes.
    package var nodes: [Int32: Node]
    /// In order of topic and partition.
    package var partitions: [Partition]

    package func isUp(_ node: Int32) -> Bool { nodes[node]?.isUp ?? false }

    /// The nodes that are not being decommissioned, in order.
    package var stayingNodes: [Int32] { nodes.filter { $0.value.state != .leaving }.keys.sorted() }

    /// Why a partition cannot get these replicas until some node is back; nil if it can.
    package func obstacle(to target: [Int32], for partition: Partition) -> String? {
        let adding = partition.move?.adding ?? []
        if let down = target.first(where: { !isUp($0) && (adding.contains($0) || !partition.replicas.contains($0)) }) {
            return "node \(down) is down, so it cannot get a replica of \(partition.place)"
        }
        let present = partition.formerReplicas
        // Without a majority, one replica serves reads and is reported as the leader. Which replicas vote is unknown during a reassignment.
        guard partition.hasLeader, partition.move != nil || partition.mayBeLedAlone || hasMajority(present) else {
            return "\(partition.place) has no leader that could copy it (its replicas are on nodes \(present.abridged))"
        }
        return hasMajority(target) ? nil : "most of the nodes \(target.abridged) are down, so \(partition.place) cannot move to them"
    }

    func hasMajority(_ replicas: [Int32]) -> Bool { replicas.count(where: isUp) > replicas.count / 2 }
}
