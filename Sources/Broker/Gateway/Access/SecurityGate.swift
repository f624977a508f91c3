package import Authorization
package import ClusterMetadata

/// Keeps one core from serving clients while the node's security settings are weaker than the cluster's. Confined to its core.
struct SecurityGate {
    private var version: UInt64?
    private var shortfall: SecurityShortfall?

    /// Why the node must serve no client now; nil if it may. Costs one atomic load while the metadata does not change.
    mutating func shortfall(on shared: GatewayShared) -> SecurityShortfall? {
        if version != shared.metadata.version {
            version = shared.metadata.version
            shortfall = shared.securityShortfall
        }
        return shortfall
    }
}

extension GatewayShared {
    /// Why this node must serve no client; nil if it may. Any thread.
    package var securityShortfall: SecurityShortfall? { security.flatMap { metadata.current.shortfall(of: $0) } }

    /// The node's authorizer settings, without the exemptions that the cluster does not share; nil if it has no authorizer.
    package func authorization(in image: MetadataImage) -> Authorizer.Settings? {
        guard var settings = authorization, let exemptions = security.flatMap({ image.exemptions(for: $0) }) else { return authorization }
        (settings.superUsers, settings.sharesUnruled) = (exemptions.superUsers, exemptions.allowsEveryone)
        return settings
    }
}

extension SecurityShortfall {
    /// For the node's log, its readiness check and its admin port.
    package var refusal: String { "this node serves no client, because \(text): \(remedy)" }
}
