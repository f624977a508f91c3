import ClusterMetadata
import Environment
import Gateway
import Raft

/// Keeps data directories from before a recovery out of the cluster. Together they could form a majority again, and undo the recovery.
///
/// An epoch is the set of the retired directories, not a number, because a node that was merely down during a recovery may return.
struct ClusterEpoch {
    private let node: Node

    init(_ node: Node) { self.node = node }

    func isRetired(_ peer: NodeID) -> Bool {
        let retired = node.history.ledger.update { $0.retired }
        return !retired.isEmpty && node.peerVoters[peer].map(retired.contains) == true
    }

    /// Before an unclean election: retires the earlier directories of this node, and of the Raft group's nodes that run with new ones.
    func begin(replacing configuration: Configuration) {
        guard node.history.ledger.current.isWitnessed else { return }
        let image = node.gateway.metadata.current
        let voters = configuration.voters + configuration.outgoing
        let own = node.identity.voter
        let running = node.acquaintances.filter { peer in voters.contains { $0.node == peer.node } } + [own]
        retire(
            running.flatMap { current in
                let registered = (image.directories[current.node] ?? []).map { VoterID(node: current.node, directory: $0.directory) }
                return (registered + voters).filter { $0.node == current.node && $0 != current }
            })
    }

    /// Retires a peer that has returned with entries which this node forgot unnoticed, and which the cluster has replaced since.
    func retireAfterFork(_ peer: VoterID) {
        node.history.ledger.update { $0.forkedPeers.append(peer) }
        retire([peer])
        node.environment.log(.error, Self.fork(at: peer.node).text)
    }

    /// Stops a node that has continued alone from outdated data. Its logs have diverged from its peers', so it cannot repair itself.
    func retireOwnDirectory(witness peer: NodeID) {
        retire([node.identity.voter])
        // [outdated_backup] The node ran alone from a backup, but other nodes have a later history. Remedy: Start it with its newer
        // directory, or with an empty one and `--join-only`. To keep the backup, empty the others and use `--accept-data-loss` once.
        node.environment.crash(
            "this node has run alone from an outdated data directory, but node \(peer) has a later history. Keep a copy of the directory. "
                + "Start this node with its newer one, or with an empty one and --join-only. To continue from this directory instead, "
                + "empty all other nodes and start it with --accept-data-loss [outdated_backup]")
    }

    /// Keeps each fork in the health verdict until its node has a new data directory or is removed.
    func reportForks() {
        for peer in node.history.ledger.current.forkedPeers {
            let isOver = node.hasCaughtUp && node.gateway.metadata.current.voter(on: peer.node) != peer
            node.problems.set("fork-\(peer)", isOver ? nil : Self.fork(at: peer.node))
            if isOver { node.history.ledger.update { $0.forkedPeers.removeAll { $0 == peer } } }
        }
    }

    private static func fork(at peer: NodeID) -> NodeProblem {
        NodeProblem(
            .lostHistory,
            "the node was started with an outdated data directory while node \(peer), the only one that could notice, was down; "
                + "acknowledged records may now exist only on that node, as do its partitions with one replica",
            remedy: "keep a copy of node \(peer)'s data directory, and start it with an empty one. To keep its history instead, empty all "
                + "other nodes, start it with --accept-data-loss, and run `martlet cluster recover --execute`")
    }

    /// Blocks for a write if any of the directories was not retired yet.
    func retire(_ voters: [VoterID]) {
        let ledger = node.history.ledger
        let new = Set(voters).subtracting(ledger.current.retired).sorted()
        guard !new.isEmpty else { return }
        ledger.update { $0.retire(new) }
        ledger.saveOrWarn()
        node.environment.log(
            .info, "new cluster epoch: the data directories \(new.map(\.description).joined(separator: ", ")) may not return")
    }
}
