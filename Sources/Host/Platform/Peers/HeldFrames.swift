import Environment
import Replication

/// The frames that one core has sent since ``PeerMesh/holdFrames()``. Confined to the thread that runs its turn.
final class HeldFrames {
    /// A frame stops taking further notes at this count, so that it stays small.
    private static let notesMax = 64

    var isHolding = false
    private var frames: [(node: NodeID, frame: PeerFrame)] = []

    /// Adds a frame. Consecutive notes to a node share one frame, which the receiver reads and decodes in one step.
    func add(_ frame: PeerFrame, to node: NodeID) {
        if frame.messages.isEmpty, frame.snapshots.isEmpty,
            let last = frames.lastIndex(where: { $0.node == node && $0.frame.lane == frame.lane }),
            frames[last].frame.notes.count < Self.notesMax
        {
            frames[last].frame.notes += frame.notes
        } else {
            frames.append((node, frame))
        }
    }

    /// Stops holding, and passes the frames to `send` in order.
    func release(_ send: (PeerFrame, NodeID) -> Void) {
        isHolding = false
        for (node, frame) in frames { send(frame, node) }
        frames.removeAll(keepingCapacity: frames.count <= 16)
    }
}
