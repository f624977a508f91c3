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
