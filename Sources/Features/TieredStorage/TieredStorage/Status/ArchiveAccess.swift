package import ArchiveFormat

/// What a node may do in the object store at the moment.
package struct ArchiveAccess: Sendable {
    package let store: OwnedArchive
    /// nil if the cluster is not known to own the archive.
    let scope: OwnedArchive.Scope?
    /// Whether the archive is known to be another cluster's, or ahead of this one.
    let isBarred: Bool
    /// Why the node cannot write; nil if it can, or is still finding out.
    package let obstacle: String?

    package init(_ store: OwnedArchive, obstacle: String?) {
        let scope = store.scope
        self.store = store
        self.scope = scope
        self.obstacle = obstacle
        isBarred = scope == nil && store.standing.isBarred
    }
}
