public import Environment

/// What all nodes of a cluster may do together: the kinds of records that they write, and whatever else an older release would not understand.
///
/// A release knows a range of levels. The cluster has one; the controller raises it when every registered node knows the next, and it never goes back. So a release
/// that brings something new brings a level with it, and uses what is new only where ``MetadataImage/featureLevel`` has reached it. Nodes can then be upgraded one by
/// one, and go back to the release before until the last of them is done.
public enum FeatureLevel {
    /// Of this release.
    /// - 1: the first.
    /// - 2: logs are compacted.
    /// - 3: transactions.
    /// - 4: users with passwords.
    /// - 5: rules of who may do what.
    /// - 6: quotas, delegation tokens.
    /// - 7: who took part in a transaction takes part in the next one of its producer, too.
    /// - 8: partitions have a part in the archive.
    /// - 9: that part can be compacted.
    /// - 10: pending transactional offsets keep the order in which they were written; partitions evict producers by offset; the
    ///   carrying over of level 7 ends; nodes register their security settings; partitions index older aborted transactions on disk.
    public static let known: ClosedRange<Int16> = 1...10
    /// The one that transactions come with.
    public static let transactions: Int16 = 3
    /// The one that users come with.
    public static let users: Int16 = 4
    /// The one that rules come with.
    public static let rules: Int16 = 5
    /// The one that quotas come with.
    public static let quotas: Int16 = 6
    /// The one that delegation tokens come with.
    public static let tokens: Int16 = 6
    /// The one that the archive comes with.
    public static let archive: Int16 = 8
    /// The one from which on it takes compacted topics.
    public static let compactedArchive: Int16 = 9
    /// From this level on, nodes register their listeners and security settings.
    public static let nodeSecurity: Int16 = 10
    /// That a new cluster begins with.
    public static let first: Int16 = 1
}

extension MetadataImage {
    /// The newest level that every node knows, if that is beyond the cluster's.
    public var nextFeatureLevel: Int16? {
        guard let newest = nodes.values.map(\.features.upperBound).min(), newest > featureLevel,
            nodes.values.allSatisfy({ $0.features.contains(newest) })
        else { return nil }
        return newest
    }

    /// Why a node of some release cannot be part of the cluster; nil if it can.
    public func objection(to node: NodeID, knowing features: ClosedRange<Int16>) -> String? {
        featureObjection(to: node, knowing: features.lowerBound, features.upperBound, at: featureLevel)
    }
}
