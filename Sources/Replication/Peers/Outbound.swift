import Environment
import Raft

/// What a core has to tell the other nodes at the end of its turn: one frame a peer and lane.
struct Outbound {
    private var control: [NodeID: PeerFrame] = [:]
    private var bulk: [NodeID: PeerFrame] = [:]

    /// Entries of partitions go by the bulk lane, and so does every other append of their groups: one that overtakes the entries before it is refused,
    /// and they are sent again.
    mutating func add(_ message: RaftMessage, of group: RaftGroupID) {
        let framed = PeerFrame.Message(group: group, message: message)
        if case .append = message.kind, group.isPartition {
            bulk[message.to.node, default: PeerFrame(.bulk)].messages.append(framed)
        } else {
            control[message.to.node, default: PeerFrame()].messages.append(framed)
        }
    }

    mutating func add(_ message: SnapshotMessage) { bulk[message.to.node, default: PeerFrame(.bulk)].snapshots.append(message) }

    mutating func add(_ note: PeerNote, to node: NodeID) { control[node, default: PeerFrame()].notes.append(note) }

    mutating func send(by peers: any PeerLinks) {
        for frames in [control, bulk] where !frames.isEmpty {
            for (node, frame) in frames.sorted(by: { $0.key < $1.key }) { peers.send(frame, to: node) }
        }
        control.removeAll(keepingCapacity: true)
        bulk.removeAll(keepingCapacity: true)
    }
}
