public import NIOCore

/// One entry of a group's log.
public struct LogEntry: Hashable, Sendable {
    public enum Kind: UInt8, Sendable {
        /// A leader's first entry in its term. It has no payload, and lets the leader commit entries of older terms (Raft §5.4.2, §8).
        case empty = 0
        /// A payload that the host proposed.
        case normal = 1
        /// A ``Configuration``; decode it with ``Configuration/init(decoding:)``.
        case configuration = 2
    }

    public var index: LogIndex
    public var term: Term
    public var kind: Kind
    public var payload: ByteBuffer

    public init(index: LogIndex, term: Term, kind: Kind, payload: ByteBuffer) {
        self.index = index
        self.term = term
        self.kind = kind
        self.payload = payload
    }

    public var position: LogPosition { LogPosition(index: index, term: term) }

    /// Whether the entry can directly follow this position in one log. A leader begins its term with an empty entry.
    public func follows(_ previous: LogPosition) -> Bool {
        index.previous == previous.index && (term == previous.term || term > previous.term && kind == .empty)
    }

    /// The entry's size for byte limits: its payload plus a fixed overhead, so that empty payloads count too.
    var cost: Int { payload.readableBytes + 32 }
}
