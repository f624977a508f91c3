/// Why a node whose release knows the feature levels from `oldest` to `newest` cannot be part of a cluster that has `level`; nil if it can. Said alike by
/// who greets it and by who reads the cluster's metadata.
public func featureObjection(to node: NodeID, knowing oldest: Int16, _ newest: Int16, at level: Int16) -> String? {
    if oldest <= level, level <= newest { return nil }
    let known = oldest == newest ? "level \(newest)" : "levels \(oldest) to \(newest)"
    return "the cluster has feature level \(level), but node \(node) supports \(known): "
        + (newest < level ? "upgrade it" : "upgrade the cluster to the previous release first")
}
