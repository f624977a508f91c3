package import Environment

/// The feature levels that a node supports, and its cluster's level. Exchanged first, so that incompatible nodes are rejected early.
package struct PeerFeatures: Hashable, Sendable {
    /// The level that a node sends while it does not know its cluster's level.
    package static let unknown = FeatureLevel(0)

    package var level: FeatureLevel
    package var oldest: FeatureLevel
    package var newest: FeatureLevel

    package init(level: FeatureLevel = PeerFeatures.unknown, known: ClosedRange<FeatureLevel> = FeatureLevel.first...FeatureLevel.first) {
        self.init(level: level, oldest: known.lowerBound, newest: known.upperBound)
    }

    /// For the generated decoder. A hostile peer may send the bounds in either order.
    init(level: FeatureLevel, oldest: FeatureLevel, newest: FeatureLevel) {
        self.level = level
        self.oldest = oldest
        self.newest = newest
    }

    /// Why a node cannot join a cluster at this level; nil if it can, or if the level is unknown.
    func objection(to node: NodeID, knowing other: PeerFeatures) -> String? {
        level == Self.unknown ? nil : featureObjection(to: node, knowing: other.oldest, other.newest, at: level)
    }
}
