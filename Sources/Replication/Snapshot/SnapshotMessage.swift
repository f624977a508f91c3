public import Environment
public import NIOCore
public import Raft

/// What two members of a group say to each other while one brings the other up to date. The one that is behind asks, one question at a time; the
/// other only answers, and any member can: what is committed never changes. May be lost, repeated, delayed and reordered, like all messages.
public struct SnapshotMessage: Sendable {
    public var group: RaftGroupID
    public var from: VoterID
    public var to: VoterID
    /// Of the question; its answer repeats it.
    public var number: UInt64
    public var content: Content

    public enum Content: Sendable {
        case ask(Question)
        case answer(Answer)
    }

    public enum Question: Sendable {
        /// Your state, standing at this entry or later, from its first byte.
        case head(atLeast: LogIndex)
        /// More of the one that stands here, from this byte.
        case headPart(LogPosition, from: Int)
        /// The records from a position, whole batches, up to an end.
        case records(from: Int64, upTo: Int64)
    }

    public enum Answer: Sendable {
        /// `bytes` begin at byte `from` of `total`.
        case head(SnapshotMark, from: Int, total: Int, bytes: ByteBuffer)
        case records(from: Int64, bytes: ByteBuffer)
        /// That is no longer here: begin with a new head.
        case gone
        /// Not here yet, or not now: ask again later.
        case behind
    }

    public init(group: RaftGroupID, from: VoterID, to: VoterID, number: UInt64, content: Content) {
        self.group = group
        self.from = from
        self.to = to
        self.number = number
        self.content = content
    }
}
