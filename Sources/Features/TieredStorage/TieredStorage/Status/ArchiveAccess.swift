package import ArchiveFormat

/// What a node may do in the object store at the moment.
package struct ArchiveAccess: Sendable {
    package let store: OwnedArchive
    /// nil if the cluster is not known to own the archive.
    let scope: OwnedArchive.Scope?
    /// Why the node cannot write; nil if it can, or is still finding out.
    package let obstacle: String?

    package init(_ store: OwnedArchive, obstacle: String?) {
        self.store = store
        scope = store.scope
        self.obstacle = obstacle
    }
}
