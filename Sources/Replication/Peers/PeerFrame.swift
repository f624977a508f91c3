public import Environment
public import NIOCore
public import Raft

/// All that one core tells one peer in a turn, by one of the two connections between them. An empty one says: I am alive.
public struct PeerFrame: Sendable {
    public struct Message: Sendable {
        public var group: RaftGroupID
        public var message: RaftMessage

        public init(group: RaftGroupID, message: RaftMessage) {
            self.group = group
            self.message = message
        }
    }

    /// Two connections join two nodes, so that no vote and no commit waits behind what is large.
    public enum Lane: UInt8, Sendable, CaseIterable {
        /// Votes, heartbeats, answers, entries of metadata and coordinators, what nodes ask each other.
        case control
        /// Entries of partitions, snapshots.
        case bulk
    }

    public var lane: Lane
    /// In the order in which they were said.
    public var messages: [Message]
    /// Pieces of snapshots, and what asks for them: bulk only.
    public var snapshots: [SnapshotMessage]
    /// What the nodes themselves have to say: control only.
    public var notes: [PeerNote]

    public init(_ lane: Lane = .control, messages: [Message] = [], snapshots: [SnapshotMessage] = [], notes: [PeerNote] = []) {
        self.lane = lane
        self.messages = messages
        self.snapshots = snapshots
        self.notes = notes
    }
}

/// What one node tells another beside what its groups' members say.
public enum PeerNote: Sendable {
    /// Groups that the sender leads, or has ceased to (then with the leader that it knows).
    case leaders([LeaderNote])
    /// A question; whoever asked it finds it again by its number. What it says is the business of those who ask and answer.
    case request(number: UInt64, ByteBuffer)
    /// The answer to the question of that number.
    case answer(number: UInt64, ByteBuffer)
}

/// Who leads a group, and since which term.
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
