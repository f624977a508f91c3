import ClusterMetadata
import Environment
import Logging
import Node
import NodeConfig
import PeerProtocol
import Platform
import Replication
import TransportSecurity

/// How a node becomes part of a cluster: it runs alone, bootstraps a cluster with its peers, or joins an existing one.
struct ClusterEntry {
    /// The connections to the other nodes; nil for a node without peers.
    let mesh: PeerMesh?
    let cluster: ClusterIdentity
    private let router: PeerEventRouter?

    /// How often to check whether the other nodes have connected.
    private static let retry: Duration = .milliseconds(20)

    /// Returns once this node belongs to a cluster and has stored that on disk. Waits for the other nodes without a timeout.
    /// - Parameter tls: nil if the nodes use plaintext.
    static func make(
        _ options: ServeOptions, tls: TLSPeers?, requests: InitRequests, loops: LoopPool, environment: any NodeEnvironment, logger: Logger
    ) async throws -> ClusterEntry {
        let disk = environment.disk
        // From a generator of its own: SCRAM uses the directory id as a secret.
        var secret = environment.random(for: "directory id")
        try IdentityCopies(environment).reconcile()
        let own = try DirectoryIdentity.establish(options.node.id, disk: disk, newDirectoryID: secret.next()).voter
        let known = try ClusterIdentity.read(disk)
        guard let address = try options.peerAddresses() else {
            guard known != nil || !options.joinsOnly else {
                throw ConfigurationError(
                    "\(options.dataDirectory) is empty, and join-only forbids a new cluster: mount the data, or give --peers")
            }
            guard known != nil || options.expectedNodes == 1 else {
                throw ConfigurationError("\(options.dataDirectory) is empty, and expected-nodes waits for other nodes: give --peers")
            }
            let cluster = known ?? ClusterIdentity(bootstrappedBy: [own])
            guard cluster.founders == [own] else {
                throw ConfigurationError(
                    "\(options.dataDirectory) belongs to a cluster that was bootstrapped by \(cluster.founderNames): give their addresses with --peers"
                )
            }
            if known == nil { try store(cluster, environment) }
            requests.report(InitStatus(of: own, in: cluster), hasCluster: true)
            return ClusterEntry(mesh: nil, cluster: cluster, router: nil)
        }
        let peers = options.peers.others(than: options.node.id)
        var configuration = PeerMesh.Configuration(
            host: address.listen.host, port: Int(address.listen.port),
            peers: peers.map { PeerAddress(node: $0.node, host: $0.address.host, port: Int($0.address.port)) })
        configuration.limits = options.node.limits.peers
        configuration.features = PeerFeatures(known: options.node.features)
        if let tls {
            configuration.secure = { channel, _, dialled in try tls.secure(channel, dialled: dialled) }
            configuration.objection = { node, channel in tls.objection(to: node, on: channel) }
        }
        let mesh = PeerMesh(configuration, loops: loops, log: { level, message in environment.log(level, message) })
        let router = PeerEventRouter(
            Founding(own: own, peers: peers.map(\.node), nodeCount: options.expectedNodes, joinsOnly: options.joinsOnly))
        try await mesh.start(as: PeerIntroduction(voter: own, cluster: known?.number ?? 0, founders: known?.founders ?? []), events: router)
        if let known {
            requests.report(InitStatus(of: own, in: known), hasCluster: true)
            if known.founders == [own] { try await confirm(options, peers.map(\.node), router) }
            return ClusterEntry(mesh: mesh, cluster: known, router: router)
        }
        let search = ClusterSearch(options: options, router: router, requests: requests, disk: disk, logger: logger)
        let cluster = try await search.run()
        try store(cluster, environment)
        try search.removeFiles()
        requests.report(InitStatus(of: own, in: cluster), hasCluster: true)
        mesh.introduce(PeerIntroduction(voter: own, cluster: cluster.number, founders: cluster.founders))
        logger.info("this node \(cluster.founders.contains(own) ? "bootstraps" : "joins") the cluster of \(cluster.founderNames)")
        return ClusterEntry(mesh: mesh, cluster: cluster, router: router)
    }

    private static func store(_ cluster: ClusterIdentity, _ environment: any NodeEnvironment) throws(StartError) {
        try cluster.write(to: environment.disk)
        try IdentityCopies(environment).reconcile()
    }

    /// How long a node that bootstrapped its cluster alone tries to reach the other nodes in its list of peers.
    private static let lookMax: Duration = .seconds(2)

    /// Checks that the peers do not belong to another cluster. A node that bootstrapped alone may be a majority by itself, so if its disk
    /// was moved here from elsewhere, only the peers can reveal that. Otherwise two clusters would serve clients.
    private static func confirm(_ options: ServeOptions, _ others: [NodeID], _ router: PeerEventRouter) async throws {
        let deadline = ContinuousClock.now + lookMax
        while !router.hasTried(others), ContinuousClock.now < deadline { try await Task.sleep(for: .milliseconds(5)) }
        let strangers = router.strangers
        guard strangers.count * 2 > others.count + 1 else { return }
        // [wrong_cluster] The data directory belongs to another cluster than most nodes in `peers`. Remedy: Correct `peers` or `data-dir`.
        throw ConfigurationError(
            """
            \(options.dataDirectory) belongs to a different cluster than nodes \(strangers.map { "\($0)" }.joined(separator: ", ")): start this node \
            with an empty data directory to join their cluster, or without \
            --peers to keep its own [wrong_cluster]
            """)
    }

    /// Keeps a node whose metadata is below its levels out of Raft while nodes of an older release run. Otherwise a sole voter, or two
    /// nodes of three, would raise the level and lock the others out.
    func awaitStopOfOlderNodes(before node: Node, peers: [NodeID], logger: Logger) async throws {
        guard let router, node.startsBelowItsLevels else { return }
        let lowest = node.configuration.features.lowerBound
        var older: [NodeID] = []
        repeat {
            let deadline = ContinuousClock.now + Self.lookMax
            // The nodes that have joined a sole founder may be missing from its peers, but they keep dialling it.
            while ContinuousClock.now < deadline, !older.isEmpty || cluster.founders.count == 1 || !router.hasTried(peers) {
                if router.hasHeard(of: lowest) { return }
                try await Task.sleep(for: Self.retry)
            }
            let previous = older
            older = router.takePeers(below: lowest)
            guard !older.isEmpty, older != previous else { continue }
            ServiceManager(logger: logger).reportWaiting("waiting for the nodes of an older release to stop", needsOtherNodes: true)
            logger.warning(
                """
                nothing has changed, and this node serves nothing, because these nodes run a release before 0.8.0 or hold the feature \
                level below \(lowest): \(older.map { "\($0)" }.joined(separator: ", ")). Either \(FeatureLevel.waysFromOlderReleases) \
                [feature_level_unsupported]
                """)
        } while !older.isEmpty
    }

    /// Routes peer events to the node from now on.
    func open(_ node: Node) { router?.open(node) }
}

extension ServeOptions {
    /// This node's peer address, as it is registered in the metadata.
    func peerEndpoints() throws(ConfigurationError) -> [Endpoint] {
        try peerAddresses().map { [Endpoint(listener: Endpoint.peers, host: $0.advertised.host, port: $0.advertised.port)] } ?? []
    }
}
