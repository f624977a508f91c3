public import Environment
public import NIOCore
public import Raft

/// What a core sends to one peer over one connection in a turn. An empty frame is a keep-alive.
public struct PeerFrame: Sendable {
    public struct Message: Sendable {
        public var group: RaftGroupID
        public var message: RaftMessage

        public init(group: RaftGroupID, message: RaftMessage) {
            self.group = group
            self.message = message
        }
    }

    /// Each pair of nodes has several connections, so that votes and commits never queue behind large messages.
    public enum Lane: UInt8, Sendable, CaseIterable {
        /// Votes, heartbeats, responses, entries of metadata and coordinators, and requests between nodes.
        case control
        /// Entries of partitions, snapshots, and large responses to requests between nodes.
        case bulk
        /// Client requests that one node forwards to another, and their responses. It exists from ``FeatureLevel/forwarding`` on.
        case forwarding
    }

    public var lane: Lane
    /// In sending order.
    public var messages: [Message]
    /// Snapshot requests and responses, and echoes.
    public var snapshots: [SnapshotMessage]
    /// Node-level messages. Control only, except for ``PeerNote/forwarded(_:)`` and large responses.
    public var notes: [PeerNote]

    public init(_ lane: Lane = .control, messages: [Message] = [], snapshots: [SnapshotMessage] = [], notes: [PeerNote] = []) {
        self.lane = lane
        self.messages = messages
        self.snapshots = snapshots
        self.notes = notes
    }
}

/// A message between nodes, as opposed to one between the members of a Raft group.
public enum PeerNote: Sendable {
    /// Announces the leaders of groups.
    case leaders([LeaderNote])
    /// A request. The sender matches the response by `number`. The payload is opaque to this module.
    case request(number: UInt64, ByteBuffer)
    /// The response to the request with this number.
    case answer(number: UInt64, ByteBuffer)
    /// Forwarding lane only.
    case forwarded(ForwardingPacket)
}

/// A group's leader and its term.
public struct LeaderNote: Hashable, Sendable {
    public var group: RaftGroupID
    public var leader: NodeID
    public var term: Term

    public init(group: RaftGroupID, leader: NodeID, term: Term) {
        self.group = group
        self.leader = leader
        self.term = term
    }
}
