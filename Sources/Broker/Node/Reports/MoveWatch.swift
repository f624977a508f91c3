import Environment
import Gateway
import Replication

/// Finds the reassignments that make no progress on a node. Only the copy of a snapshot can take long, and only its receiver sees it
/// advance.
struct MoveWatch {
    struct Move {
        var group: RaftGroupID
        var name: String
        var from: [NodeID]
        var to: [NodeID]
        /// The snapshot that this node's replica is receiving, if any.
        var snapshot: SnapshotReception?

        /// With several new replicas, one that has its copy may be waiting for another that is still copying.
        func isWatched(by node: NodeID) -> Bool {
            let added = to.filter { !from.contains($0) }
            if added.isEmpty { return to.first == node }
            return added.contains(node) && (added.count == 1 || snapshot != nil)
        }
    }

    private struct Progress {
        var to: [NodeID]
        /// The highest position reached. A copy that fails and starts again is no progress.
        var position: Int64 = 0
        var at: Instant
    }

    private var progress: [RaftGroupID: Progress] = [:]

    /// - Parameter moves: all reassignments of the core.
    /// - Returns: the names of those without progress for ``NodeHealth/moveStallMax``.
    mutating func stalled(among moves: [Move], on node: NodeID, at now: Instant) -> [String] {
        let before = progress
        progress = [:]
        var stalled: [String] = []
        for move in moves where move.to.contains(node) {
            var last = before[move.group].flatMap { $0.to == move.to ? $0 : nil } ?? Progress(to: move.to, at: now)
            switch move.snapshot {
            case .queued: last.at = now
            case .receiving(let position) where position > last.position:
                last.position = position
                last.at = now
            case .receiving, nil: break
            }
            progress[move.group] = last
            if move.isWatched(by: node), now - last.at >= CoreHealth.moveStallMax { stalled.append(move.name) }
        }
        return stalled
    }
}
