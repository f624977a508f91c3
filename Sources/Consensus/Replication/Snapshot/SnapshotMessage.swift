public import Environment
public import NIOCore
public import Raft

/// A message of a snapshot transfer. The lagging member requests each piece. Any member can respond, because committed state never
/// changes. Like all messages, it may be lost, duplicated, delayed or reordered.
public struct SnapshotMessage: Sendable {
    public var group: RaftGroupID
    public var from: VoterID
    public var to: VoterID
    /// The request's number, which the response echoes.
    public var number: UInt64
    public var content: Content

    public enum Content: Sendable {
        case ask(Request)
        case answer(Answer)
    }

    public enum Request: Equatable, Sendable {
        /// Requests the first part of a head at this index or later.
        case head(atLeast: LogIndex)
        /// Requests more of the head at this position, starting at byte `from`.
        case headPart(LogPosition, from: Int)
        /// Requests the complete record batches in `from..<upTo`.
        case records(from: Int64, upTo: Int64)

        /// Requests the piece after the last one that was requested with this number. From ``FeatureLevel/distantPeers`` on.
        static let nextRecords = Request.records(from: -1, upTo: -1)
        /// Requests nothing but a response, which shows that a connection has delivered or lost what was sent on it before. No head has
        /// this position, so every release responds with ``Answer/gone``.
        static let echo = Request.headPart(.zero, from: 0)
    }

    public enum Answer: Sendable {
        /// `bytes` begin at byte `from` of `total`.
        case head(SnapshotMark, from: Int, total: Int, bytes: ByteBuffer)
        case records(from: Int64, bytes: ByteBuffer)
        /// The data no longer exists: start again with a new head.
        case gone
        /// The data is not available yet, or the member is busy: retry later.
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
