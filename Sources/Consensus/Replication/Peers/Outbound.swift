import Environment
import Raft

/// The messages that a core sends at the end of its turn: usually one frame per peer and connection.
struct Outbound {
    /// A cluster has few nodes, so a search is cheaper than a dictionary.
    private var frames: [(node: NodeID, frame: PeerFrame, isOpen: Bool)] = []
    private var notices: CommitNotices
    /// No client reads from the followers of a coordinator shard. Its notices wait longer, so that its next entry replaces most of them.
    private var shardNotices: CommitNotices

    init(_ limits: RaftLimits) {
        notices = CommitNotices(interval: limits.commitNoticeInterval)
        shardNotices = CommitNotices(interval: limits.commitNoticeInterval * 5)
    }

    /// - Parameter sleepsSoon: the heartbeat that puts the group to sleep will probably replace a commit notice.
    mutating func add(_ message: RaftMessage, of group: RaftGroupID, sleepsSoon: Bool = false) {
        let isHeld = group.isPartition ? notices.holds(message, of: group, sleepsSoon: sleepsSoon) : shardNotices.holds(message, of: group)
        if isHeld { return }
        add(PeerFrame.Message(group: group, message: message))
    }

    /// All appends of a partition use the bulk connection, even empty ones. An append that overtook earlier entries would be rejected, and
    /// those entries would be sent again.
    private mutating func add(_ framed: PeerFrame.Message) {
        var lane = PeerFrame.Lane.control
        if case .append = framed.message.kind, framed.group.isPartition { lane = .bulk }
        let place = place(of: lane, to: framed.message.to.node)
        frames[place].frame.messages.append(framed)
    }

    mutating func add(_ message: SnapshotMessage, on lane: PeerFrame.Lane) {
        let place = place(of: lane, to: message.to.node)
        frames[place].frame.snapshots.append(message)
    }

    mutating func add(_ note: PeerNote, to node: NodeID) {
        let place = place(of: .control, to: node)
        frames[place].frame.notes.append(note)
    }

    /// Makes later messages arrive after those that were added so far. Within a frame, echoes come after all entries.
    mutating func endFrame(on lane: PeerFrame.Lane, to node: NodeID) {
        if let place = openPlace(of: lane, to: node) { frames[place].isOpen = false }
    }

    private func openPlace(of lane: PeerFrame.Lane, to node: NodeID) -> Int? {
        frames.indices.first { frames[$0].node == node && frames[$0].frame.lane == lane && frames[$0].isOpen }
    }

    private mutating func place(of lane: PeerFrame.Lane, to node: NodeID) -> Int {
        if let place = openPlace(of: lane, to: node) { return place }
        frames.append((node, PeerFrame(lane), true))
        return frames.count - 1
    }

    /// - Returns: when the messages that were held back must be sent; nil if there are none.
    mutating func send(by peers: any PeerLinks, at now: Instant) -> Instant? {
        for notice in notices.take(at: now) { add(notice) }
        for notice in shardNotices.take(at: now) { add(notice) }
        for (node, frame, _) in frames where frame.lane == .control { peers.send(frame, to: node) }
        for (node, frame, _) in frames where frame.lane != .control { peers.send(frame, to: node) }
        frames.removeAll(keepingCapacity: true)
        return Instant.earliest(notices.due, shardNotices.due)
    }
}
