import Environment
import KafkaProtocol
import Placement

/// Starts the moves of a plan, a window at a time. Pure.
///
/// Each copy takes bandwidth, but an empty replica takes only a few seconds of waiting. The window therefore holds 20 large replicas, or
/// 1,000 empty ones.
package struct MoveQueue: Sendable {
    private static let window = 1000
    private static let costMax = 50
    private static let bytesPerCost: Int64 = 256 << 10

    private var waiting: ArraySlice<PlannedReassignment> = []
    private var running: [PlannedReassignment] = []

    package init() {}

    package init(_ plan: MovePlan) {
        waiting = plan.moves[...]
        running = plan.running
    }

    package var hasWaitingMoves: Bool { !waiting.isEmpty }

    package mutating func dropWaitingMoves() { waiting = [] }

    /// The moves that fit into the window now. Call it again only when the image reflects them.
    package mutating func take(in image: MetadataImage, _ conditions: NodeConditions) -> [PlannedReassignment] {
        running.removeAll { image.moves[$0.group] == nil }
        func isUp(_ node: NodeID) -> Bool { conditions.outages[node] == nil }
        // A move that waits for a node or for a majority must not hold up the others.
        func hasLeader(_ move: PlannedReassignment) -> Bool {
            move.from.count(where: isUp) > move.from.count / 2
                || move.from.count == 2 && image.loneVoters[move.group].map { isUp($0.voter.node) } == true
        }
        var copying = running.filter { $0.adding.allSatisfy(isUp) && hasLeader($0) }
        // Nor does healing wait for the moves of healthy partitions, which may be throttled.
        if case .deadNode = waiting.first?.reason { copying.removeAll { $0.from.allSatisfy(isUp) } }
        var used = copying.reduce(0) { $0 + Self.cost(of: $1) }
        var taken: [PlannedReassignment] = []
        while let next = waiting.first, next.reason == nil || used + Self.cost(of: next) <= Self.window {
            if next.reason != nil { used += Self.cost(of: next) }
            taken.append(next)
            waiting = waiting.dropFirst()
        }
        running += taken.filter { $0.reason != nil }
        return taken
    }

    private static func cost(of move: PlannedReassignment) -> Int {
        let copies = move.adding.count
        guard copies > 0 else { return 1 }
        return copies * Int(min(Int64(costMax), 1 + (move.bytes ?? .max) / bytesPerCost))
    }

    /// Begins those of the moves whose partitions and nodes are still as the plan found them.
    /// - Returns: those moves.
    package static func begin(_ moves: [PlannedReassignment], in image: MetadataImage) -> MetadataDecision<[PlannedReassignment]> {
        let receivers = Set(image.nodesForReplicas.map(\.id))
        let current = moves.filter { move in
            guard let partition = image.partition(move.topic, move.partition), partition.group == move.group,
                partition.replicas == move.from
            else { return false }
            guard let reason = move.reason else {
                return image.formerReplicas(ofAutomaticMove: partition).map { move.adding.allSatisfy($0.contains) } ?? false
            }
            if case .returnedNode = reason, image.placement.homes[move.group] == nil { return false }
            return move.adding.allSatisfy(receivers.contains) && reason.mayChange(image.placement.manual[move.group])
        }
        let commands = Dictionary(grouping: current, by: \.topic).sorted { $0.key < $1.key }.map { _, moves in
            MetadataCommand.moveReplicas(topic: moves[0].topicID, moves.map { ReplicaMove(partition: $0.partition, replicas: $0.to) })
        }
        let homes = current.compactMap { home(after: $0, in: image) }
        return MetadataDecision(commands + (homes.isEmpty ? [] : [.placement(.setHomes(homes))]), current)
    }

    /// A reassignment deletes the partition's entry in ``PlacementState/homes``, so those of healing write it again.
    private static func home(after move: PlannedReassignment, in image: MetadataImage) -> PartitionRecord? {
        let known = image.placement.homes[move.group]
        switch move.reason {
        case .deadNode: return PartitionRecord(group: move.group, replicas: known ?? move.from)
        case .leavingNode, .returnedNode, .rackMajority, nil: return known.map { PartitionRecord(group: move.group, replicas: $0) }
        case .defaultFactor, .fillingDisk, .replicas, .bytes, .leaders: return nil
        }
    }
}

extension MoveReason {
    fileprivate func mayChange(_ manual: ManualPlacement?) -> Bool {
        switch self {
        case .deadNode, .leavingNode, .returnedNode: true
        case .defaultFactor, .rackMajority: manual != .replicas
        case .fillingDisk, .replicas, .bytes, .leaders: manual == nil
        }
    }
}
