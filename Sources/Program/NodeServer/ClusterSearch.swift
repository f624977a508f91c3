import Environment
import Logging
import Node
import NodeConfig

/// The wait of a node with an empty data directory, until it hears of a cluster or may bootstrap one (``Founding``).
struct ClusterSearch {
    let options: ServeOptions
    let router: PeerEventRouter
    let requests: InitRequests
    let disk: any Disk
    let logger: Logger

    private static let retry: Duration = .milliseconds(20)
    private static let warningInterval: Duration = .seconds(5)
    /// How long the handshake with a node at the greatest supported distance takes.
    private static let handshakeMax: Duration = .milliseconds(1500)

    /// Waits without a timeout.
    func run() async throws -> ClusterIdentity {
        // A node that joined later is not among the peers, but keeps dialling them. It needs this long to reveal its cluster.
        let quiet = options.node.limits.peers.retryMax * 1.25
        let began = ContinuousClock.now
        var earliest = began + quiet
        var nextWarning = began + Self.warningInterval
        try removeFiles()
        if options.joinsOnly { logger.info("the data directory is empty: waiting for \(awaited(in: router.founding))") }
        while true {
            let founding = router.founding
            if let cluster = founding.existingCluster { return cluster }
            try publish(status(in: founding))
            let isRequested = try takeRequest() && isFounder
            let now = ContinuousClock.now
            // A handshake takes several round trips. The time until the other founders have connected shows how long that is.
            if !founding.missing.isEmpty { earliest = min(now, began + Self.handshakeMax) + quiet }
            if now >= earliest, let cluster = founding.newCluster(isRequested: isRequested) { return cluster }
            if now >= nextWarning {
                nextWarning = now + Self.warningInterval
                warn(awaited(in: founding))
            }
            try await Task.sleep(for: Self.retry)
        }
    }

    /// Call it once the cluster is on disk, where `martlet cluster init` looks first.
    func removeFiles() throws {
        try disk.removeIfThere(InitStatus.path)
        try disk.removeIfThere(InitStatus.requestPath)
    }

    /// False for a node that is being added to the nodes in its `peers`.
    private var isFounder: Bool { options.peers.isEmpty || options.peers.contains(options.node.id) }

    private func takeRequest() throws -> Bool {
        let hasFile = try disk.exists(InitStatus.requestPath)
        if hasFile { try disk.removeIfThere(InitStatus.requestPath) }
        return requests.takeRequest() || hasFile
    }

    private func publish(_ status: InitStatus) throws {
        guard status != requests.status else { return }
        try disk.replace(InitStatus.path, with: Array("\(status.text)\n".utf8))
        requests.report(status, hasCluster: false)
    }

    private func status(in founding: Founding) -> InitStatus {
        guard isFounder else {
            return InitStatus(
                .refused, "node \(options.node.id) is not in its own peers, so it waits for their cluster, and cannot bootstrap one")
        }
        return InitStatus(.waiting, "node \(options.node.id) is empty, and waits for \(awaited(in: founding))")
    }

    private func awaited(in founding: Founding) -> String {
        let absent = absentNodes(in: founding)
        guard options.joinsOnly else { return "\(absent ?? "the node with the lowest id") to form the cluster" }
        let alternative = isFounder ? ", or for `martlet cluster init` if the cluster is new" : ""
        return "a node of an existing cluster\(alternative)\(absent.map { "; not connected: \($0)" } ?? "")"
    }

    private func absentNodes(in founding: Founding) -> String? {
        let missing = founding.missing.map { "\($0)" }
        guard missing.isEmpty else { return "\(missing.count == 1 ? "node" : "nodes") \(missing.joined(separator: ", "))" }
        return founding.missingCount > 0 ? "\(founding.missingCount) more of the expected-nodes" : nil
    }

    private func warn(_ awaited: String) {
        ServiceManager(logger: logger).reportWaiting("waiting for \(awaited)", needsOtherNodes: true)
        // [waiting_for_peers] The node is empty, and has not reached a node of a cluster. Remedy: Start the other nodes, and check their
        // addresses and certificates. For a new cluster, then run `martlet cluster init` on one of them.
        logger.warning("still waiting for \(awaited) [waiting_for_peers]")
    }
}
