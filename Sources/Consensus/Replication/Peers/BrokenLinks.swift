public import Environment

/// The links that have failed between nodes which are both running. ``LinkWatch`` finds them.
public struct BrokenLinks: Equatable, Sendable {
    public struct Link: Hashable, Comparable, Sendable {
        public let lower: NodeID
        public let higher: NodeID

        public init(_ one: NodeID, _ other: NodeID) {
            lower = min(one, other)
            higher = max(one, other)
        }

        public static func < (a: Link, b: Link) -> Bool { (a.lower, a.higher) < (b.lower, b.higher) }

        /// Nil if `node` is not an end of the link.
        public func end(opposite node: NodeID) -> NodeID? { node == lower ? higher : node == higher ? lower : nil }
    }

    /// Sorted.
    public var all: [Link] = []
    /// The links whose ends both reach a majority of the cluster, and so still serve clients. Sorted.
    public var betweenServingNodes: [Link] = []
    /// The nodes that rank as ``LeaderRank/brokenLink``.
    public var unfit: Set<NodeID> = []

    public init() {}

    /// The nodes that serve clients, although they have no link to `node`.
    public func servingNodes(apartFrom node: NodeID) -> Set<NodeID> { Set(betweenServingNodes.compactMap { $0.end(opposite: node) }) }
}
