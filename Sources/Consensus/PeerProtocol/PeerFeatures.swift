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

    /// Whether the node serves nothing yet, because it does not know that its cluster has reached a level that it supports.
    private var awaitsLevel: Bool { level < oldest }

    /// What the node sends in its handshake.
    ///
    /// While it awaits its level, it sends its true range, so that the nodes of an older release reject it and go on undisturbed. Later it
    /// accepts any lower level: a node of the last release announces that of its checkpoint, which may be far behind.
    package var announced: PeerFeatures { awaitsLevel ? self : PeerFeatures(level: level, oldest: .first, newest: newest) }

    /// Why a node cannot join a cluster at this level; nil if it can.
    func objection(to node: NodeID, knowing other: PeerFeatures) -> String? {
        guard awaitsLevel else { return featureObjection(to: node, knowing: other.oldest, other.newest, at: level) }
        guard other.newest < oldest else { return nil }
        return "node \(node) supports no feature level above \(other.newest), but this release needs level \(oldest): "
            + "\(FeatureLevel.waysFromOlderReleases) [feature_level_unsupported]"
    }
}
