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
    /// Synced data is gone, and the node cannot repair that from other nodes.
    case lostHistory(String, isAlone: Bool)
    /// The device cannot read synced data. That may pass, so the node does not give the data up by itself.
    case unreadableJournal(String)
    /// The data directory belongs to an earlier cluster epoch.
    case retiredDirectory
    case checkpoint(ImageCheckpointError)
    /// The cluster's feature level is one that this release does not support.
    case featureLevel(String)
    /// A group's checkpoint and journal contradict each other, or its files are damaged.
    case group(RaftGroupID, String)

    package var description: String {
        switch self {
        case .disk(let error), .checkpoint(.disk(let error)): error.isShortage ? error.description : Self.unusable(error.description)
        case .journal(.disk(let text)): Self.unusable(text)
        case .unreadableIdentity(let path):
            "the file `\(path)` in the data directory cannot be parsed, and has no intact copy. If this is a Martlet data directory, restore "
                + "that file from a backup, or start this node with an empty directory if other nodes have its data. Otherwise choose "
                + "another with --data-dir"
        case .unreadableRestoreNotice:
            "the file `\(RestoreNotice.path)` in the data directory is damaged: delete it if the node has served clients since its "
                + "restore, and otherwise run `martlet cluster recover --execute --restored DATA_DIR` again"
        case .foreignDirectory(let owner, let node):
            "the data directory belongs to node \(owner), but this is node \(node): choose another with --data-dir, or set node.id to \(owner)"
        case .journal(let error): error.description
        case .lostHistory(let evidence, isAlone: true):
            // [data_lost] The journal or a checkpoint is damaged, and the node cannot repair it from others. Remedy: Restore a backup, or
            // start once with `--accept-data-loss`. See docs/operate/recovery.md.
            "\(evidence). Acknowledged data is lost, and no other node has a copy. Restore a backup, or start once with "
                + "--accept-data-loss to continue without that data [data_lost]"
        case .lostHistory(let evidence, isAlone: false):
            "\(evidence). Acknowledged data is lost, and this data directory has never been checked by other nodes, as before release 0.4.0. "
                + "If the other nodes have a majority without this one, start it with an empty data directory. Otherwise start this node "
                + "once with --accept-data-loss [data_lost]"
        case .unreadableJournal(let evidence):
            "\(evidence). If the disk recovers, start the node again. Otherwise start it once with --accept-data-loss: it then copies "
                + "what it lacks from the other nodes, and loses the damaged records of partitions that have no other replica [data_lost]"
        case .retiredDirectory:
            // [directory_retired] The cluster has continued without this data directory's history. Remedy: Start the node with its newer
            // directory or an empty one. To return to the old history instead, empty the other nodes and use `--accept-data-loss` once.
            "this data directory belongs to an earlier cluster epoch: the cluster has continued without its data, as it does after "
                + "`martlet cluster recover`. Keep a copy of it, and start this node with its newer data directory or an empty one [directory_retired]"
        case .checkpoint(let error): error.description
        case .featureLevel(let objection): objection
        case .group(let group, let reason): "Raft group \(group): \(reason)"
        }
    }

    // [unusable_file] The node cannot read or write a file that it needs. Remedy: Correct the owner, the permissions, the mount or the
    // disk, and start the node again.
    static func unusable(_ failure: String) -> String {
        "\(failure): remove the cause, such as a wrong owner, a read-only file system or a failing disk, and start this node again "
            + "[unusable_file]"
    }
}
