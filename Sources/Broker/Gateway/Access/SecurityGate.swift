package import ClusterMetadata

/// Keeps one core from serving clients while the node's security settings are weaker than the cluster's. Confined to its core.
struct SecurityGate {
    private var version: UInt64?
    private var shortfall: SecurityShortfall?

    /// Why the node must serve no client now; nil if it may. Costs one atomic load while the metadata does not change.
    mutating func shortfall(of localNode: LocalNode, in metadata: MetadataCell) -> SecurityShortfall? {
        if version != metadata.version {
            version = metadata.version
            shortfall = localNode.security.flatMap { metadata.current.shortfall(of: $0) }
        }
        return shortfall
    }
}

extension SecurityShortfall {
    /// For the node's log, its readiness check and its admin port.
    package var refusal: String { "this node serves no client, because \(text): \(remedy)" }
}
