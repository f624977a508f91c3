import Environment
import Replication

/// The feature levels that a node's release knows, and the one that its cluster has: nodes that cannot live together are told so before either hears anything else.
package struct PeerFeatures: Hashable, Sendable {
    /// 0: it does not know its cluster's yet.
    package var level: Int16
    package var oldest: Int16
    package var newest: Int16

    package init(level: Int16 = 0, known: ClosedRange<Int16> = FeatureLevel.first...FeatureLevel.first) {
        self.init(level: level, oldest: known.lowerBound, newest: known.upperBound)
    }

    /// For the layout. Those of a hostile peer may stand in any order.
    init(level: Int16, oldest: Int16, newest: Int16) { (self.level, self.oldest, self.newest) = (level, oldest, newest) }

    /// Why a node cannot be part of the cluster that has this level; nil if it can, or none is known.
    func objection(to node: NodeID, knowing other: PeerFeatures) -> String? {
        level == 0 ? nil : featureObjection(to: node, knowing: other.oldest, other.newest, at: level)
    }
}
