import Environment
import Raft

/// The messages that a core sends at the end of its turn: one frame per peer and connection.
struct Outbound {
    private var control: [NodeID: PeerFrame] = [:]
    private var bulk: [NodeID: PeerFrame] = [:]

    /// All appends of a partition use the bulk connection, even empty ones. An append that overtook earlier entries would be rejected, and
    /// those entries would be sent again.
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
