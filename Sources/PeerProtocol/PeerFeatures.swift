import Environment
import Replication

/// The feature levels that a node supports, and its cluster's level. Exchanged first, so that incompatible nodes are rejected early.
package struct PeerFeatures: Hashable, Sendable {
    /// 0 if the node does not know its cluster's level yet.
    package var level: Int16
    package var oldest: Int16
    package var newest: Int16

    package init(level: Int16 = 0, known: ClosedRange<Int16> = FeatureLevel.first...FeatureLevel.first) {
        self.init(level: level, oldest: known.lowerBound, newest: known.upperBound)
    }

    /// For the generated decoder. A hostile peer may send the bounds in either order.
    init(level: Int16, oldest: Int16, newest: Int16) { (self.level, self.oldest, self.newest) = (level, oldest, newest) }

    /// Why a node cannot join a cluster at this level; nil if it can, or if the level is unknown.
    func objection(to node: NodeID, knowing other: PeerFeatures) -> String? {
        level == 0 ? nil : featureObjection(to: node, knowing: other.oldest, other.newest, at: level)
    }
}
