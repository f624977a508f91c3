import Authorization
public import ClusterMetadata
public import Environment
public import GroupCoordinator
public import KafkaProtocol
import Quotas
public import Replication
public import Storage
public import TransactionCoordinator

/// The gateway on one core: its connections' requests, the partitions it owns, what it waits for. Confined to its core.
///
/// A request flows: `Connection` -> ``serve(_:)`` -> `Router` -> a handler -> ``onStorage(of:_:done:)`` or ``onController(_:done:)`` (which hop to
/// the owner's core if that is another) -> `Request.respond`.
public final class GatewayCore {
    public let index: Int
    public let shared: GatewayShared
    public let engine: any StorageEngine
    /// The coordinators of consumer groups that this core owns, and those of transactions.
    public var coordinators = OwnedShards<ConsumerGroups>()
    public var transactions = OwnedShards<Transactions>(first: .firstOfTransactions)
    public let inbox: Inbox<GatewayCore>
    /// The metadata group's machine, on the core that owns it.
    public weak var controller: MetadataMachine?
    public private(set) var connections: CoreConnections!

    private var timers = Timers()
    /// When the next turn comes at the latest; nil in the midst of one, whose end looks at all timers.
    private var turnBy: Instant? = .distantFuture
    var tickets = Tickets()
    private var cachedImage: MetadataImage
    var leaderWaits = LeaderWaits()
    var policies = TopicPolicies()
    var allowances = TurnAllowances()
    let searches = SearchSlots()
    let decodingLimits: DecodingLimits
    let producerIDs = ProducerIDBlock()
    package let fetchWaits = FetchWaits()
    var disconnects = Disconnects()
    var transactionalAppends = TransactionalAppends()
    /// nil: everybody may do everything.
    var authorizer: Authorizer?
    /// The ``MetadataImage/rulesVersion`` for which ``authorizer`` has its settings.
    var authorizerVersion: UInt64?
    private var securityGate = SecurityGate()

    public init(index: Int, shared: GatewayShared, engine: any StorageEngine, budget: NodeBudget) {
        self.index = index
        self.shared = shared
        self.engine = engine
        self.inbox = shared.inboxes[index]
        self.cachedImage = shared.metadata.current
        self.decodingLimits = DecodingLimits(requests: shared.limits.connections)
        self.authorizer = shared.authorization.map { Authorizer($0) }
        self.connections = CoreConnections(
            core: index, environment: shared.environment, limits: shared.limits.connections, budget: budget, server: self)
    }

    public var environment: any NodeEnvironment { shared.environment }
    public var now: Instant { shared.environment.clock.now }

    /// The newest published metadata.
    public var metadata: MetadataImage {
        if shared.metadata.version != cachedImage.version {
            cachedImage = shared.metadata.current
            shared.quotas.adopt(cachedImage.quotas, version: cachedImage.quotasVersion, at: now)
        }
        return cachedImage
    }

    // MARK: - The turn

    /// Before replication's part of the turn: what other cores sent, and what is due.
    public func beginTurn(at now: Instant) {
        turnBy = nil
        connections.beginTurn()
        allowances.beginTurn()
        inbox.drain(for: self)
        for action in timers.due(at: now) { action() }
    }

    /// After it: answers leave.
    /// - Returns: when the next turn is due at the latest.
    public func endTurn(at now: Instant) -> Instant? {
        checkLeaderWaits()
        let next = Instant.earliest(connections.endTurn(at: now), timers.next)
        turnBy = next ?? .distantFuture
        return next
    }

    /// Begins a graceful shutdown: no further request starts, long polls end, and each connection closes after its last response.
    public func drain() {
        connections.drain(.shutdown)
        for shard in coordinators.all { shard.stop() }
        for shard in transactions.all { shard.stop() }
        fetchWaits.endAllLongPolls()
    }

    // MARK: - Timers

    /// Runs `action` in the first turn at or after `deadline`.
    func setTimer(at deadline: Instant, _ action: @escaping () -> Void) -> Timers.ID {
        if let turnBy, deadline < turnBy {
            // Only a turn tells the core's host of an earlier deadline.
            self.turnBy = deadline
            environment.cores.wake(core: index)
        }
        return timers.set(at: deadline, action)
    }

    func cancelTimer(_ id: Timers.ID) { timers.cancel(id) }

    /// False once it has fired or was cancelled.
    func isTimerSet(_ id: Timers.ID) -> Bool { timers.isSet(id) }

    /// A producer id that nobody has had; nil: there is none at hand, but soon will be.
    public func takeProducerID() -> Int64? { producerIDs.take(on: self) }

    // MARK: - Other cores

    /// Runs `body` with the storage engine of the core that owns the partition; `done` gets its answer here.
    func onStorage<Value: Sendable>(
        of group: RaftGroupID, _ body: @escaping @Sendable (any StorageEngine, @escaping (Value) -> Void) -> Void,
        done: @escaping (Value) -> Void
    ) {
        on(shared.owner(of: group), { core, done in body(core.engine, done) }, done: done)
    }

    /// Lets the controller decide on an operation and answers when it is committed.
    public func onController<Value: Sendable>(
        _ decide: @escaping @Sendable (MetadataImage) -> MetadataDecision<Value>,
        done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        on(
            shared.owner(of: .metadata),
            { core, done in
                guard let controller = core.controller else { return done(.failure(.notController(leader: nil))) }
                controller.perform(decide, done: done)
            }, done: done)
    }

    /// Runs `body` on another core, or at once if it is this one.
    func on<Value: Sendable>(
        _ core: Int, _ body: @escaping @Sendable (GatewayCore, @escaping (Value) -> Void) -> Void, done: @escaping (Value) -> Void
    ) {
        guard core != index else { return body(self, done) }
        let ticket = tickets.issue(done)
        let home = inbox
        shared.inboxes[core].post { owner in
            body(owner) { answer in home.post { $0.redeem(ticket, answer) } }
        }
    }

    /// Runs work that takes long on a lane, that for reads unless another is given; `done` gets its answer here.
    public func offCore<Value: Sendable>(
        on lane: (any Lane)? = nil, _ work: @escaping @Sendable (any NodeEnvironment) -> Value, done: @escaping (Value) -> Void
    ) {
        let ticket = tickets.issue(done)
        let (home, environment) = (inbox, environment)
        (lane ?? environment.readLane).run {
            let answer = work(environment)
            home.post { $0.redeem(ticket, answer) }
        }
    }

    /// Asks what is answered on any thread, or never; `done` gets the answer here.
    /// - Parameter question: asks, and returns how it is given up.
    /// - Returns: gives it up.
    func ask<Value: Sendable>(
        _ question: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value) -> Void
    ) -> () -> Void {
        let ticket = tickets.issue(done)
        let home = inbox
        let giveUp = question { answer in home.post { $0.redeem(ticket, answer) } }
        return { [unowned self] in
            giveUp()
            _ = tickets.redeem(ticket)
        }
    }

    /// The same, and gives up after a while.
    /// - Parameters:
    ///   - question: see ``ask(_:done:)``.
    ///   - done: gets the answer here; nil: there was none in time.
    public func ask<Value: Sendable>(
        for patience: Duration, _ question: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value?) -> Void
    ) {
        var giveUp: (() -> Void)?
        let timer = setTimer(at: now + patience) {
            giveUp?()
            done(nil)
        }
        giveUp = ask(question) { [weak self] (answer: Value) in
            self?.cancelTimer(timer)
            done(answer)
        }
    }

    func redeem(_ ticket: UInt64, _ answer: any Sendable) {
        tickets.redeem(ticket)?(answer)
    }
}

extension GatewayCore: RequestServer {
    public func serve(_ request: Request) {
        if let shortfall = securityGate.shortfall(on: shared) {
            return request.connection.close(.server("this node serves no client: \(shortfall.text)"))
        }
        guard isAdmitted(request) else { return }
        if let (offence, text) = request.connection.rates.count(request.apiKey, at: request.receivedAt) {
            connections.report(offence, of: request.connection, text)
        }
        guard let backlog = request.connection.produces.backlog else { return start(request) }
        beginQuotas(of: request)
        backlog.add(request)
    }

    /// Passes an admitted request to its handler.
    /// - Parameter isCharged: whether `beginQuotas(of:)` was called for it already.
    func start(_ request: Request, isCharged: Bool = false) {
        releaseHeldHeartbeat(before: request)
        fetchWaits.endLongPolls(before: request)
        if !isCharged { beginQuotas(of: request) }
        let start = request.context.quotas.map { _ in now }
        Router.serve(request, on: self)
        if let start { endQuotas(of: request, since: start) }
        if let pause = request.context.refusedNames.pause, request.connection.isOpen {
            connections.report(
                .oversizedRequests, of: request.connection,
                "\(request.apiKey) has \(request.context.refusedNames.count) refused names; the connection pauses for \(pause.milliseconds) ms"
            )
            rest(request.connection, for: pause)
        }
    }

    public func versions(of apiKey: ApiKey) -> ClosedRange<Int16>? { Router.versions(of: apiKey) }

    public func connectionOpened(_ connection: Connection) {
        connection.authentication.login = shared.logins[connection.listener].map { Login($0) }
        if !takeConnection(connection) { connection.close(.server("the client's address exceeded its connection rate quota")) }
    }

    public func connectionClosed(_ connection: Connection, _ reason: CloseReason) {
        fetchWaits.abandonFetches(of: connection)
        groupConnectionClosed(connection, reason)
    }
}
