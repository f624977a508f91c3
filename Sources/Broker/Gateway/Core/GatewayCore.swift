package import ClusterMetadata
package import Environment
package import GroupCoordinator
package import KafkaProtocol
package import NIOCore
package import Storage
package import TransactionCoordinator

/// The gateway on one core: creates and connects its parts, and calls them in order for each turn and request. Confined to its core.
///
/// A request goes from its `Connection` to ``serve(_:)``, and from there to the handler that the ``Router`` has for its API. A handler
/// holds only the parts that it uses.
package final class GatewayCore {
    package let shared: GatewayShared
    package private(set) var connections: CoreConnections!
    /// The shards of the group coordinator that this core owns.
    package let coordinators = OwnedShards<ConsumerGroups>()
    /// The shards of the transaction coordinator that this core owns.
    package let transactions = OwnedShards<Transactions>(first: .firstOfTransactions)

    package let runtime: CoreRuntime
    package let engine: any StorageEngine
    package let cluster: ClusterState
    package let leaderWaits: LeaderWaits
    package let partitions: PartitionClient
    package let appendQueues: AppendQueues
    package let controllerClient: ControllerClient
    package let coordinatorClient: CoordinatorClient
    let shardLister: ShardLister
    package let topicCreator: TopicCreator

    let authenticator: Authenticator
    package let accessControl: AccessControl
    package let quotas: QuotaEnforcer
    package let workers: RequestWorkers
    let allowances = TurnAllowances()

    package let producerIDs: ProducerIDBlock
    package let transactionJoiner: TransactionJoiner
    let transactionalAppends: TransactionalAppends
    package let transactionParticipants: TransactionParticipants

    package let fetchWaits = FetchWaits()
    package let offsetSources = OffsetSources()
    package private(set) var groupAdmission: (any GroupAdmission)?
    // These need `connections`, which needs `self`.
    package private(set) lazy var clientTracer = ClientTracer(
        runtime: runtime, localNode: shared.localNode, liveCluster: shared.liveCluster, peerClient: shared.peerClient,
        connections: connections)
    package private(set) lazy var disconnects = GroupDisconnects(
        runtime: runtime, localNode: shared.localNode, coordinatorClient: coordinatorClient, clientTracer: clientTracer)

    package private(set) lazy var forwardingLinks = ForwardingLinks(
        runtime: runtime, localNode: shared.localNode, liveCluster: shared.liveCluster, metadataCell: shared.metadata, peers: shared.peers,
        inboxes: shared.inboxes, forwardingPeers: shared.forwardingPeers, connections: connections)
    private lazy var forwarder = Forwarder(
        runtime: runtime, localNode: shared.localNode, liveCluster: shared.liveCluster, forwardingPeers: shared.forwardingPeers,
        pauses: shared.pauses, cluster: cluster, links: forwardingLinks, workers: workers, accessControl: accessControl, router: router,
        decodingLimits: decodingLimits)
    package private(set) lazy var administration = Administration(router.adminRoutes, of: self, limits: decodingLimits)
    package private(set) var featureParts: [any FeaturePart] = []
    let router: Router
    /// Indexed by API key.
    private var handlers: [(any RequestHandler)?] = []
    private let decodingLimits: DecodingLimits
    private var securityGate = SecurityGate()

    package init(
        index: Int, shared: GatewayShared, engine: any StorageEngine, budget: NodeBudget, router: Router, features: [any GatewayFeature]
    ) {
        self.shared = shared
        self.engine = engine
        self.router = router
        decodingLimits = DecodingLimits(requests: shared.localNode.limits.connections)

        runtime = CoreRuntime(index: index, environment: shared.localNode.environment, inboxes: shared.inboxes)
        cluster = ClusterState(
            localNode: shared.localNode, liveCluster: shared.liveCluster, metadataCell: shared.metadata, meter: shared.quotas,
            featureParts: shared.featureParts)
        leaderWaits = LeaderWaits(
            runtime: runtime, leaders: shared.leaders, requestedWaitMax: shared.localNode.limits.metadata.leaderWaitMax)
        authenticator = Authenticator(runtime: runtime, localNode: shared.localNode, failedLogins: shared.failedLogins, cluster: cluster)
        accessControl = AccessControl(localNode: shared.localNode, refusals: shared.refusals, cluster: cluster)
        quotas = QuotaEnforcer(runtime: runtime, localNode: shared.localNode, meter: shared.quotas, cluster: cluster)
        workers = RequestWorkers(runtime: runtime, quotas: quotas, ordinary: shared.validationWorkers, large: shared.largeBatchWorker)

        partitions = PartitionClient(runtime: runtime, localNode: shared.localNode, cluster: cluster, engine: engine)
        appendQueues = AppendQueues(runtime: runtime, engine: engine, budget: budget, limits: shared.localNode.limits.connections)
        controllerClient = ControllerClient(runtime: runtime, owner: shared.localNode.owner(of: .metadata))
        coordinatorClient = CoordinatorClient(
            runtime: runtime, localNode: shared.localNode, inboxes: shared.inboxes, cluster: cluster,
            groupShards: coordinators, transactionShards: transactions)
        shardLister = ShardLister(
            runtime: runtime, localNode: shared.localNode, liveCluster: shared.liveCluster, peerClient: shared.peerClient,
            leaderWaits: leaderWaits, coordinatorClient: coordinatorClient, cluster: cluster)
        topicCreator = TopicCreator(
            localNode: shared.localNode, autoCreationLog: shared.autoCreationLog, cluster: cluster, controllerClient: controllerClient,
            leaderWaits: leaderWaits, quotas: quotas)

        producerIDs = ProducerIDBlock(
            cluster: cluster, controllerClient: controllerClient, clock: runtime.environment.clock, node: shared.localNode.id
        )
        transactionJoiner = TransactionJoiner(
            runtime: runtime, localNode: shared.localNode, liveCluster: shared.liveCluster, peerClient: shared.peerClient, cluster: cluster,
            leaderWaits: leaderWaits, coordinatorClient: coordinatorClient)
        transactionalAppends = TransactionalAppends(
            runtime: runtime, engine: engine, queues: appendQueues, transactionJoiner: transactionJoiner)
        transactionParticipants = TransactionParticipants(
            runtime: runtime, localNode: shared.localNode, engine: engine, groupShards: coordinators,
            transactionalAppends: transactionalAppends)

        connections = CoreConnections(
            core: index, environment: shared.localNode.environment, limits: shared.localNode.limits.connections, budget: budget,
            server: self)
        groupAdmission = features.compactMap { $0.makeGroupAdmission(of: self) }.first
        featureParts = features.flatMap { $0.makeParts(of: self) }
        handlers = router.makeHandlers(from: self)
    }

    /// The part that a feature has created on this core.
    package func part<Part: FeaturePart>(_: Part.Type) -> Part {
        // Each hop between cores comes here. Comparing the types is cheaper than a dynamic cast.
        for part in featureParts where type(of: part) == Part.self { return unsafeDowncast(part, to: Part.self) }
        violated("a feature must create the part that it uses")
    }

    /// The newest published metadata.
    package var metadata: MetadataImage { cluster.metadata }

    /// The metadata group's machine, on the core that owns it.
    package var controller: MetadataMachine? {
        get { controllerClient.machine }
        set { controllerClient.machine = newValue }
    }

    // MARK: - The turn

    /// Runs what other cores have sent, and the timers that are due. Call it before replication's part of the turn.
    package func beginTurn(at now: Instant) {
        runtime.beginTurn()
        connections.beginTurn()
        allowances.beginTurn()
        runtime.inbox.drain(for: self)
        runtime.fireTimers(at: now)
    }

    /// Sends the responses. Call it after replication's part of the turn.
    /// - Returns: when the next turn is due at the latest.
    package func endTurn(at now: Instant) -> Instant? {
        appendQueues.advance()
        runtime.mail.wakeReceivers(isInTurn: true)
        leaderWaits.checkLeaders()
        let deadline = connections.endTurn(at: now)
        forwardingLinks.flush()
        return runtime.endTurn(nextBy: deadline)
    }

    /// Call before a stopping node transfers its leaderships. Its members then get NOT_COORDINATOR while they are still connected.
    /// Sarama and KafkaJS would not look for another coordinator after a broken connection.
    package func endMemberRelays() { forwarder.relaysMembers = false }

    /// Begins to stop: reads no further requests, responds to long polls, and closes each connection after its last response.
    package func drain() {
        connections.drain(.shutdown)
        for connection in connections.all { connection.forwarding?.releaseHeldHeartbeat() }
        for shard in coordinators.all { shard.stop() }
        for shard in transactions.all { shard.stop() }
        fetchWaits.endAllLongPolls()
    }
}

extension GatewayCore: RequestServer, RequestStarter {
    package func serve(_ request: Request) {
        if let shortfall = securityGate.shortfall(of: shared.localNode, in: shared.metadata) {
            return request.connection.close(.server("this node serves no client: \(shortfall.text)"))
        }
        guard authenticator.isAdmitted(request) else { return }
        if let (offence, text) = request.connection.rates.count(request.apiKey, at: request.receivedAt) {
            connections.report(offence, of: request.connection, text)
        }
        guard let backlog = request.connection.produces.backlog else { return start(request, isCharged: false) }
        quotas.chargeArrival(of: request)
        backlog.add(request)
    }

    func start(_ request: Request, isCharged: Bool) {
        disconnects.releaseHeldHeartbeat(before: request)
        fetchWaits.endLongPolls(before: request)
        if !isCharged { quotas.chargeArrival(of: request) }
        let start = request.context.quotas.map { _ in runtime.now }
        let handler = request.isAdministration ? administration : handlers[Int(request.apiKey.rawValue)]
        guard let handler else { violated("the connection must reject unsupported APIs") }
        if !shared.recovery.intercepts(request, on: shared.localNode.id), !forwarder.forward(request) {
            handler.serve(request, limits: decodingLimits, accessControl: accessControl)
        }
        if let start { quotas.chargeTime(of: request, since: start) }
        if let pause = request.context.refusedNames.pause, request.connection.isOpen {
            connections.report(
                .oversizedRequests, of: request.connection,
                "\(request.apiKey) has \(request.context.refusedNames.count) refused names; the connection pauses for \(pause.milliseconds) ms"
            )
            quotas.pause(request.connection, for: pause)
        }
    }

    package func serve(token: ByteBuffer, _ slot: ResponseSlot, of connection: Connection) {
        authenticator.serveBareToken(token, slot, of: connection)
    }

    package func versions(of apiKey: ApiKey) -> ClosedRange<Int16>? { router.versions(of: apiKey) }

    package func connectionOpened(_ connection: Connection) {
        guard !connection.isForwarded else { return }
        if shared.localNode.isSingleAddress(connection.listener) {
            connection.forwarding = ForwardingSession(connection, forwarder: forwarder)
        }
        authenticator.connectionOpened(connection)
        if !quotas.admit(connection) { connection.close(.server("the client's address exceeded its connection rate quota")) }
    }

    package func endWaits(of connection: Connection) {
        fetchWaits.endLongPolls(of: connection)
        disconnects.releaseHeldHeartbeat(on: connection)
        connection.forwarding?.releaseHeldHeartbeat()
    }

    package func connectionClosed(_ connection: Connection, _ reason: CloseReason) {
        fetchWaits.abandonFetches(of: connection)
        for part in featureParts { part.connectionClosed(connection.id) }
        connection.groupSession?.relay?.connectionClosed(reason)
        disconnects.connectionClosed(connection, reason)
        connection.forwarding.take()?.connectionClosed(reason)
    }
}
