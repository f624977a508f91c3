import ClusterMetadata
package import Coordination
package import Environment
package import GroupCoordinator
import KafkaProtocol
import Replication
package import TransactionCoordinator

/// The state machine of a kind of coordinator that this node hosts.
protocol HostedLogic: CoordinatorLogic, SendableMetatype {
    /// The kind of state that its shards replicate.
    static var state: ReplicatedState { get }
    static func shards(in client: CoordinatorClient) -> OwnedShards<Self>
}

extension ConsumerGroups: HostedLogic {
    static let state = ReplicatedState.groups
    static func shards(in client: CoordinatorClient) -> OwnedShards<ConsumerGroups> { client.groupShards }
}

extension Transactions: HostedLogic {
    static let state = ReplicatedState.producers
    static func shards(in client: CoordinatorClient) -> OwnedShards<Transactions> { client.transactionShards }
}

/// An operation of a coordinator: see `ConsumerGroups` and `Transactions`.
package typealias CoordinatorOperation<Logic: CoordinatorLogic, Value> =
    @Sendable (Logic, @escaping Reply<Value>, inout Decision<Logic.Image.Record, Logic.Effect>) -> Void
package typealias GroupOperation<Value> = CoordinatorOperation<ConsumerGroups, Value>

/// An operation for a coordinator shard, with its options.
struct CoordinatorCall<Logic: HostedLogic, Value: Sendable> {
    var shard: RaftGroupID
    /// The approximate number of bytes that it writes to the log.
    var bytes = 0
    /// Whether it may run when the free disk space is below the reserve.
    var onFullDisk = true
    var operation: CoordinatorOperation<Logic, Value>
    /// Replaces `operation` in retries; nil retries the same operation.
    var again: CoordinatorOperation<Logic, Value>?
}

/// Passes operations to the group and transaction coordinators of this node, on the cores that own them. Confined to its core.
package final class CoordinatorClient: CorePart {
    package let runtime: CoreRuntime
    private let localNode: LocalNode
    private let inboxes: [Inbox<GatewayCore>]
    private let cluster: ClusterState
    package let groupShards: OwnedShards<ConsumerGroups>
    fileprivate let transactionShards: OwnedShards<Transactions>

    init(
        runtime: CoreRuntime, localNode: LocalNode, inboxes: [Inbox<GatewayCore>], cluster: ClusterState,
        groupShards: OwnedShards<ConsumerGroups>,
        transactionShards: OwnedShards<Transactions>
    ) {
        self.runtime = runtime
        self.localNode = localNode
        self.inboxes = inboxes
        self.cluster = cluster
        self.groupShards = groupShards
        self.transactionShards = transactionShards
    }

    package static func part(of core: GatewayCore) -> CoordinatorClient { core.coordinatorClient }

    /// Lets the coordinator of `group` decide on an operation. `done` gets the result on this core, unless the connection's
    /// ``CoordinatorRelay`` forwards the request to another coordinator.
    ///
    /// During an election the operation is retried for `GroupLimits.electionWaitMax`, but only while the connection is open. Otherwise the
    /// coordinator would take a request from an abandoned connection for the member's newest.
    /// - Parameters:
    ///   - request: the request that waits; nil: the operation runs even if no client waits.
    ///   - again: replaces the operation in retries; nil: the same operation is retried.
    package func onGroup<Value: Sendable>(
        _ group: String, for request: Request?, bytes: Int = 0, onFullDisk: Bool = true, again: GroupOperation<Value>? = nil,
        _ operation: @escaping GroupOperation<Value>, done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        guard let shard = cluster.metadata.shards?.group(for: group) else { return done(.failure(.notCoordinator(leader: nil))) }
        let call = CoordinatorCall(shard: shard, bytes: bytes, onFullDisk: onFullDisk, operation: operation, again: again)
        ask(call, for: request, until: nil, done)
    }

    /// Lets a shard of the transaction coordinator decide on an operation for which no client waits.
    package func onTransactionShard<Value: Sendable>(
        _ shard: RaftGroupID, _ operation: @escaping CoordinatorOperation<Transactions, Value>,
        done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        ask(CoordinatorCall(shard: shard, operation: operation), for: nil, until: nil, done)
    }

    /// Lets the coordinator of a transactional id decide on an operation, with the same retries.
    func onTransaction<Value: Sendable>(
        _ name: String, for request: Request?, onFullDisk: Bool = true, _ operation: @escaping CoordinatorOperation<Transactions, Value>,
        done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        guard let shard = cluster.metadata.transactionShards?.group(for: name) else { return done(.failure(.notCoordinator(leader: nil))) }
        ask(CoordinatorCall(shard: shard, onFullDisk: onFullDisk, operation: operation), for: request, until: nil, done)
    }

    /// The pause before a retry when no coordinator was found.
    static let electionRetry: Duration = .milliseconds(10)

    func ask<Logic, Value: Sendable>(
        _ call: CoordinatorCall<Logic, Value>, for request: Request?, until deadline: Instant?,
        _ done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        let (number, mustWait) = request?.connection.coordinatorRetries[call.shard, default: .init()].issue() ?? (0, false)
        if mustWait {
            retry(call, number, for: request, until: deadline, done)
        } else {
            send(call, number, for: request, until: deadline, done)
        }
    }

    private func send<Logic, Value: Sendable>(
        _ call: CoordinatorCall<Logic, Value>, _ number: Int, for request: Request?, until deadline: Instant?,
        _ done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        if let request, let relay = request.context.relay, relay.isForwarding(to: call.shard) {
            if !relay.takesOver(request) { done(.failure(.notCoordinator(leader: nil))) }
            return request.connection.endOperation(on: call.shard)
        }
        on(
            localNode.owner(of: call.shard), { owner, done in owner.perform(call, done) },
            done: { [unowned self] result in
                guard case .failure(let error) = result else {
                    request?.context.relay?.noteServed()
                    done(result)
                    request?.connection.endOperation(on: call.shard)
                    return
                }
                if case .notCoordinator(let leader) = error {
                    let deadline = deadline ?? runtime.now + localNode.limits.groups.electionWaitMax
                    if leader == nil || leader == localNode.id, runtime.now < deadline, request?.connection.isAwaited ?? true {
                        var call = call
                        call.operation = call.again ?? call.operation
                        return retry(call, number, for: request, until: deadline, done)
                    }
                } else {
                    request?.context.isInDoubt = true
                }
                guard let request else { return done(result) }
                guard request.context.relay?.mayRepeat(request, in: call.shard, after: error) == true else {
                    done(result)
                    return request.connection.endOperation(on: call.shard)
                }
                retry(call, number, for: request, until: deadline, relayingAfter: error, done)
            })
    }

    /// - Parameter miss: the error after which the request's relay is to repeat it; nil: this node's coordinator gets it again.
    @_semantics("optimize.sil.specialize.generic.never")
    private func retry<Logic, Value: Sendable>(
        _ call: CoordinatorCall<Logic, Value>, _ number: Int, for request: Request?, until deadline: Instant?,
        relayingAfter miss: CoordinatorError? = nil, _ done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        let resume: (Bool, Bool) -> Void = { [weak self] isOvertaken, hasMoved in
            guard isOvertaken || hasMoved || miss != nil else {
                self?.send(call, number, for: request, until: deadline, done)
                return
            }
            defer { request?.connection.endOperation(on: call.shard) }
            if let request, request.context.relay?.takesOver(request, isOvertaken: isOvertaken) == true { return }
            done(.failure(miss ?? .notCoordinator(leader: nil)))
        }
        let shard = call.shard
        let due = runtime.now + (miss == nil ? Self.electionRetry : localNode.limits.groups.electionWaitMax)
        guard let connection = request?.connection else {
            _ = runtime.setTimer(at: due) { resume(false, false) }
            return
        }
        let isFirst = connection.coordinatorRetries[shard, default: .init()].add(resume, as: number, isMiss: miss != nil)
        if connection.coordinatorRetries[shard]?.isReadyToRelay == true {
            connection.resumeOperations(on: shard, hasMoved: true)
        } else if isFirst {
            _ = runtime.setTimer(at: due) { connection.resumeOperations(on: shard, hasMoved: false) }
        }
    }

    /// Runs an operation that may give a transactional producer a new id. It is retried while the coordinator waits for the controller to
    /// allocate producer ids.
    func onTransactionWithProducerID(
        of name: String, for request: Request, onFullDisk: Bool, until deadline: Instant? = nil,
        _ operation: @escaping CoordinatorOperation<Transactions, ProducerResult>,
        done: @escaping (Result<ProducerResult, CoordinatorError>) -> Void
    ) {
        let deadline = deadline ?? runtime.now + localNode.limits.groups.electionWaitMax
        onTransaction(name, for: request, onFullDisk: onFullDisk, operation) { [unowned self] result in
            guard case .success(.failure(.coordinatorLoadInProgress)) = result, runtime.now < deadline, request.connection.isAwaited else {
                return done(result)
            }
            _ = runtime.setTimer(at: runtime.now + Self.electionRetry) { [weak self] in
                self?.onTransactionWithProducerID(of: name, for: request, onFullDisk: onFullDisk, until: deadline, operation, done: done)
            }
        }
    }

    /// Runs on the core that owns the shard.
    private func perform<Logic, Value>(_ call: CoordinatorCall<Logic, Value>, _ done: @escaping Reply<Value>) {
        guard let shard = Logic.shards(in: self)[call.shard] else { return done(.failure(.notCoordinator(leader: nil))) }
        shard.perform(bytes: call.bytes, onFullDisk: call.onFullDisk, reply: done) { logic, decision in
            call.operation(logic, done, &decision)
        }
    }

    /// Notifies the coordinator of `group` of an event. There is no response.
    func notifyGroup(_ group: String, _ event: @escaping @Sendable (ConsumerGroups, inout GroupDecision) -> Void) {
        guard let shard = cluster.metadata.shards?.group(for: group) else { return }
        let owner = localNode.owner(of: shard)
        guard owner != runtime.index else {
            groupShards[shard]?.submit(event)
            return
        }
        inboxes[owner].post { $0.coordinators[shard]?.submit(event) }
    }
}
