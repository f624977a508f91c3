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

/// An entry's index and term, which together identify it uniquely (Raft §5.3, log matching).
public struct LogPosition: Hashable, Sendable, CustomStringConvertible {
    public var index: LogIndex
    public var term: Term

    public init(index: LogIndex, term: Term) {
        self.index = index
        self.term = term
    }

    public static let zero = LogPosition(index: .zero, term: .zero)

    /// Raft §5.4.1: the later last term wins; in the same term the longer log.
    public func isAtLeastAsUpToDate(as other: LogPosition) -> Bool {
        term != other.term ? term > other.term : index >= other.index
    }

    public var description: String { "\(index)@\(term)" }
}

/// The index of an entry in a group's log. The first entry has index 1, and 0 is the position before it.
public struct LogIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var rawValue: UInt64

    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    public static let zero = LogIndex(0)
    /// No log gets this long. Larger indexes from peers are rejected, so that arithmetic on accepted ones cannot overflow.
    public static let limit = LogIndex(1 << 62)

    /// The index after this one. Saturates, so that an index from the wire cannot trap.
    public var next: LogIndex { LogIndex(rawValue == .max ? .max : rawValue + 1) }
    /// The index before this one; zero stays zero.
    public var previous: LogIndex { LogIndex(rawValue == 0 ? 0 : rawValue - 1) }

    public static func < (a: LogIndex, b: LogIndex) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(rawValue)" }
}

/// A Raft term (Raft §5.1): it only grows, and has at most one leader. 0 is the term before any election.
public struct Term: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var rawValue: UInt64

    public init(_ rawValue: UInt64) { self.rawValue = rawValue }

    public static let zero = Term(0)
    /// No group reaches this term. Larger terms from peers are rejected, because no later term would be left to campaign in.
    public static let limit = Term(1 << 62)

    /// The next term. Saturates, so that a peer cannot cause a trap by sending the largest term.
    public var next: Term { Term(rawValue == .max ? .max : rawValue + 1) }

    public static func < (a: Term, b: Term) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(rawValue)" }
}
