package import Environment
package import Coordination
package import Journal

/// Why a node cannot start. The description tells the operator what to do.
package enum StartError: Error, Sendable, CustomStringConvertible {
    case disk(DiskError)
    case unreadableIdentity(String)
    case unreadableRestoreNotice
    case foreignDirectory(owner: NodeID, node: NodeID)
    case journal(JournalError)
    case checkpoint(ImageCheckpointError)
    /// The cluster's feature level is one that this release does not support.
    case featureLevel(String)
    /// A group's checkpoint and journal contradict each other, or its files are damaged.
    case group(RaftGroupID, String)

    package var description: String {
        switch self {
        case .disk(let error): error.description
        case .unreadableIdentity(let path):
            "the file `\(path)` in the data directory cannot be parsed: is this a Martlet data directory? Choose another with --data-dir"
        case .unreadableRestoreNotice:
            "the file `\(RestoreNotice.path)` in the data directory is damaged: delete it if the node has served clients since its "
                + "restore, and otherwise run `martlet cluster recover --execute --restored DATA_DIR` again"
        case .foreignDirectory(let owner, let node):
            "the data directory belongs to node \(owner), but this is node \(node): choose another with --data-dir, or set node.id to \(owner)"
        case .journal(let error): error.description
        case .checkpoint(let error): error.description
        case .featureLevel(let objection): objection
        case .group(let group, let reason): "Raft group \(group): \(reason)"
        }
    }
}
