/// Explains why a node that supports feature levels `oldest` to `newest` cannot join a cluster at `level`. Returns nil if it can. The peer
/// handshake and the metadata check share this message.
public func featureObjection(to node: NodeID, knowing oldest: FeatureLevel, _ newest: FeatureLevel, at level: FeatureLevel) -> String? {
    if oldest <= level, level <= newest { return nil }
    let known = oldest == newest ? "level \(newest)" : "levels \(oldest) to \(newest)"
    // [feature_level_unsupported] A node's release, or its `feature-level-max`, does not support the cluster's feature level. Remedy:
    // Upgrade the node, or remove the setting. See docs/reference/feature-levels.md.
    return "the cluster has feature level \(level), but node \(node) supports \(known): "
        + (newest < level ? "upgrade it" : FeatureLevel.waysFromOlderReleases) + " [feature_level_unsupported]"
}

extension FeatureLevel {
    /// What to do with a cluster whose level is below ``known``.
    public static let waysFromOlderReleases =
        "stop all nodes and start them with the new release, or first roll through release 0.8.0 without feature-level-max"
}
