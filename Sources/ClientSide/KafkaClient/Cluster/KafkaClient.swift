import KafkaMessages
public import KafkaProtocol
public import NIOCore
public import NIOPosix
import Synchronization

/// A client of one cluster. It routes each request to the right node, manages the connections, and retries after retriable errors.
///
/// Works with any Kafka-protocol server. Close it when done.
public actor KafkaClient {
    /// The destination of a request.
    public enum Target: Hashable, Sendable {
        /// Any reachable node, preferably a bootstrap node.
        case any
        /// The node that handles administrative requests.
        case controller
        case node(Int32)
        /// The coordinator of the consumer group of that name.
        case coordinator(String)
        /// The coordinator of that transactional id.
        case transactionCoordinator(String)
    }

    public nonisolated let options: ClientOptions
    private let bootstrap: [BrokerAddress]
    private let group: any EventLoopGroup
    private var connections: [BrokerAddress: KafkaConnection] = [:]
    /// Tasks that need the same node share one connection attempt, so that thousands of them do not open a socket each.
    private var connecting: [BrokerAddress: Task<Result<KafkaConnection, KafkaClientError>, Never>] = [:]
    private var view: ClusterView?
    /// Cached topic metadata, discarded together with `view`.
    private var topics: [String: ClusterView.Topic] = [:]
    /// The last known node addresses. They are kept when `view` is discarded, because the bootstrap nodes may be the ones that died.
    private var addresses: [BrokerAddress] = []
    /// Nodes whose last connection failed. They are tried last, because an unresponsive node costs a full timeout.
    private nonisolated let suspects = Mutex<Set<BrokerAddress>>([])
    /// Cached coordinators, discarded whenever an attempt fails.
    var coordinators: [CoordinatorKind: [Name: ClusterView.Broker]] = [:]
    /// The error that every request throws once the client is permanently closed.
    private var ending: KafkaClientError?

    /// Creates a client. It connects on first use.
    ///
    /// - Parameter bootstrap: the nodes to contact first. One reachable node is enough.
    public init(
        bootstrap: [BrokerAddress], options: ClientOptions = ClientOptions(),
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.bootstrap = bootstrap
        self.options = options
        self.group = group
    }

    /// - Parameter bootstrap: `HOST:PORT`, or a comma-separated list of them.
    public init(bootstrap: String, options: ClientOptions = ClientOptions()) throws(KafkaClientError) {
        guard !bootstrap.contains("/"), let addresses = BrokerAddress.list(bootstrap) else {
            throw .invalid("bootstrap '\(bootstrap)': expected HOST:PORT, or a comma-separated list of them")
        }
        self.init(bootstrap: addresses, options: options)
    }

    /// A client of the same cluster with its own connections. A node responds in order, so a waiting request blocks later ones.
    package nonisolated func sibling(retryTimeout: Duration, requestTimeout: Duration? = nil) -> KafkaClient {
        var options = options
        options.retryTimeout = retryTimeout
        options.requestTimeout = requestTimeout ?? options.requestTimeout
        let sibling = KafkaClient(bootstrap: bootstrap, options: options, group: group)
        let known = suspects.withLock { $0 }
        sibling.suspects.withLock { $0 = known }
        return sibling
    }

    /// Closes all connections.
    public func close() {
        for connection in connections.values { connection.close() }
        connections = [:]
    }

    /// Like ``close()``, but calls in progress throw `error` instead of reconnecting.
    func closeForGood(_ error: KafkaClientError) {
        ending = error
        close()
    }

    /// Sends a request once, without retries.
    ///
    /// - Parameter newest: the highest version to use; nil for the highest that both sides support.
    public func send<Request: RequestMessage>(
        _ request: Request, to target: Target, newest: Int16? = nil, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Request.Response {
        try await send(request, over: try await connection(to: target), newest: newest, timeout: timeout)
    }

    func send<Request: RequestMessage>(
        _ request: Request, over connection: KafkaConnection, newest: Int16?, timeout: Duration?
    ) async throws(KafkaClientError) -> Request.Response {
        do throws(KafkaClientError) {
            return try await connection.send(request, newest: newest, timeout: timeout)
        } catch {
            forget(connection, after: error)
            throw error
        }
    }

    /// The highest version of a request that both the target node and this client support; nil if there is none.
    public func version<Request: RequestMessage>(
        of request: Request.Type, at target: Target
    ) async throws(KafkaClientError) -> Int16? {
        try await connection(to: target).versions.highest(request)
    }

    /// Requests the current cluster metadata from any node.
    ///
    /// - Parameters:
    ///   - topics: the topics to describe; nil for all.
    ///   - creating: whether the node may auto-create missing topics.
    public func cluster(topics: [String]? = [], creating: Bool = false) async throws(KafkaClientError) -> ClusterView {
        let connection = try await connection(to: .any)
        var request = MetadataRequest()
        request.allowAutoTopicCreation = creating
        request.topics = topics.map { names in names.map { name in .with { $0.name = name } } }
        // In v0 an empty list means all topics, and there is no way to request none.
        if topics == [], connection.versions.highest(MetadataRequest.self) == 0 { request.topics = [] }
        do throws(KafkaClientError) {
            let view = ClusterView(try await connection.send(request, timeout: options.metadataTimeout))
            self.view = view
            if topics == nil { self.topics = [:] }
            for topic in view.topics { self.topics[topic.name] = topic.error.isNone ? topic : nil }
            if !view.brokers.isEmpty { addresses = view.brokers.map(\.address) }
            return view
        } catch {
            forget(connection, after: error)
            throw error
        }
    }

    /// The cluster metadata with all topics and with the fenced nodes, which Metadata omits after a long absence (KIP-1073).
    public func wholeCluster() async throws(KafkaClientError) -> ClusterView {
        var whole = try await cluster(topics: nil)
        // Older servers do not report fenced nodes.
        guard try await version(of: DescribeClusterRequest.self, at: .any) ?? 0 >= 2 else { return whole }
        whole.add(absent: try await send(DescribeClusterRequest.with { $0.includeFencedBrokers = true }, to: .any))
        view = whole
        return whole
    }

    /// Returns the connection to a target, and opens it if necessary.
    public func connection(to target: Target) async throws(KafkaClientError) -> KafkaConnection {
        switch target {
        case .any: return try await anyConnection()
        case .controller:
            let view = try await known()
            guard let controller = view.controller, let broker = view.broker(controller) else { return try await anyConnection() }
            return try await open(broker.address)
        case .node(let id):
            var broker = try await known().broker(id)
            if broker == nil { broker = try await cluster().broker(id) }
            guard let broker else { throw .refused(.brokerNotAvailable, about: "node \(id)", detail: nil) }
            return try await open(broker.address)
        case .coordinator(let group): return try await open(try await coordinator(of: group).address)
        case .transactionCoordinator(let id): return try await open(try await coordinator(of: id, .transaction).address)
        }
    }

    /// Runs `attempt` until it succeeds, fails fatally, or `retryTimeout` expires. Discards the cached metadata before each retry.
    @_semantics("optimize.sil.specialize.generic.never")
    public func retrying<Value: Sendable>(
        _ attempt: () async throws(KafkaClientError) -> Value
    ) async throws(KafkaClientError) -> Value {
        let deadline = ContinuousClock.now + options.retryTimeout
        var silence: ContinuousClock.Instant? = .now + .seconds(1)
        while true {
            do throws(KafkaClientError) {
                return try await attempt()
            } catch {
                guard error.isRetriable, ContinuousClock.now < deadline else { throw error }
                // No node has been reached yet, so the address is probably wrong. Fail now rather than after the retry timeout.
                if case .cannotConnect = error, addresses.isEmpty { throw error }
                if let end = silence, ContinuousClock.now >= end {
                    options.waits(error)
                    silence = nil
                }
                doubtView()
                try await pause(options.retryBackoff)
            }
        }
    }

    /// The cached metadata of a topic; nil if there is none.
    func knownTopic(_ name: String) -> ClusterView.Topic? { topics[name] }

    /// Like ``knownTopic(_:)``, but requests the metadata if it is not cached.
    func recentTopic(_ name: String) async throws(KafkaClientError) -> ClusterView.Topic {
        if let topic = knownTopic(name) { return topic }
        return try await topic(name)
    }

    /// Discards the cached metadata, so that the next request looks up leaders and coordinators again.
    func doubtView() {
        view = nil
        topics = [:]
        coordinators = [:]
    }

    func pause(_ duration: Duration) async throws(KafkaClientError) {
        do {
            try await Task.sleep(for: duration)
        } catch {
            throw .invalid("cancelled")
        }
    }

    func known() async throws(KafkaClientError) -> ClusterView {
        if let view { return view }
        return try await cluster()
    }

    private func anyConnection() async throws(KafkaClientError) -> KafkaConnection {
        var candidates = bootstrap
        for address in addresses where !candidates.contains(address) { candidates.append(address) }
        if let open = candidates.lazy.compactMap({ self.connections[$0] }).first(where: \.isUsable) { return open }
        var failure = KafkaClientError.invalid("no address to connect to was given")
        let suspects = suspects.withLock { $0 }
        for address in candidates.filter({ !suspects.contains($0) }) + candidates.filter({ suspects.contains($0) }) {
            do throws(KafkaClientError) {
                return try await open(address)
            } catch {
                failure = error
            }
        }
        throw failure
    }

    func open(_ address: BrokerAddress) async throws(KafkaClientError) -> KafkaConnection {
        if let ending { throw ending }
        if let connection = connections[address] {
            if connection.isUsable { return connection }
            // Whoever uses a connection directly does not report its failure.
            connections[address] = nil
            connection.close()
        }
        let attempt = connecting[address] ?? Task { await connect(address) }
        connecting[address] = attempt
        return try await attempt.value.get()
    }

    private func connect(_ address: BrokerAddress) async -> Result<KafkaConnection, KafkaClientError> {
        defer { connecting[address] = nil }
        do throws(KafkaClientError) {
            let connection = try await KafkaConnection.connect(to: address, on: group, options: options)
            if let ending {
                connection.close()
                throw ending
            }
            connections[address] = connection
            suspects.withLock { _ = $0.remove(address) }
            return .success(connection)
        } catch {
            suspects.withLock { _ = $0.insert(address) }
            return .failure(error)
        }
    }

    func forget(_ connection: KafkaConnection, after error: KafkaClientError) {
        guard error.breaksConnection else { return }
        if connections[connection.address] === connection { connections[connection.address] = nil }
        connection.close()
        suspects.withLock { _ = $0.insert(connection.address) }
        doubtView()
    }
}
