import ClusterMetadata
import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol
import TransactionCoordinator

/// What decides for a kind of coordinator that this node hosts.
protocol HostedLogic: CoordinatorLogic, SendableMetatype {
    static func shards(of core: GatewayCore) -> OwnedShards<Self>
}

extension ConsumerGroups: HostedLogic {
    static func shards(of core: GatewayCore) -> OwnedShards<ConsumerGroups> { core.coordinators }
}

extension Transactions: HostedLogic {
    static func shards(of core: GatewayCore) -> OwnedShards<Transactions> { core.transactions }
}

/// An operation of a coordinator: see `ConsumerGroups` and `Transactions`.
typealias CoordinatorOperation<Logic: CoordinatorLogic, Value> =
    @Sendable (Logic, @escaping Reply<Value>, inout Decision<Logic.Image.Record, Logic.Effect>) -> Void
typealias GroupOperation<Value> = CoordinatorOperation<ConsumerGroups, Value>

/// What a coordinator is asked, and how.
struct CoordinatorCall<Logic: HostedLogic, Value: Sendable> {
    var shard: RaftGroupID
    /// About how much it logs.
    var bytes = 0
    /// Whether it may go on when the disk is below its reserve.
    var onFullDisk = true
    var operation: CoordinatorOperation<Logic, Value>
    /// What is asked in its place from the second time on; nil: the same.
    var again: CoordinatorOperation<Logic, Value>?
}

extension GatewayCore {
    /// Lets the coordinator of `group` decide on an operation; `done` gets its answer here. During an election it is asked again, for
    /// `GroupLimits.electionWaitMax` and while the client waits: what a member had asked over a connection that it has given up would be taken for its
    /// newest request.
    ///
    /// - Parameters:
    ///   - request: of the client that waits; nil: it is to be done whether anybody waits or not.
    ///   - again: what is asked in its place from the second time on; nil: the same.
    func onGroup<Value: Sendable>(
        _ group: String, for request: Request?, bytes: Int = 0, onFullDisk: Bool = true, again: GroupOperation<Value>? = nil,
        _ operation: @escaping GroupOperation<Value>, done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        guard let shard = metadata.shards?.group(for: group) else { return done(.failure(.notCoordinator(leader: nil))) }
        let call = CoordinatorCall(shard: shard, bytes: bytes, onFullDisk: onFullDisk, operation: operation, again: again)
        ask(call, for: request, until: nil, done)
    }

    /// The same of the coordinator of a transactional id.
    func onTransaction<Value: Sendable>(
        _ name: String, for request: Request?, onFullDisk: Bool = true, _ operation: @escaping CoordinatorOperation<Transactions, Value>,
        done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        guard let shard = metadata.transactionShards?.group(for: name) else { return done(.failure(.notCoordinator(leader: nil))) }
        ask(CoordinatorCall(shard: shard, onFullDisk: onFullDisk, operation: operation), for: request, until: nil, done)
    }

    /// How long after a coordinator was not to be found it is asked again.
    static let electionRetry: Duration = .milliseconds(10)

    func ask<Logic, Value: Sendable>(
        _ call: CoordinatorCall<Logic, Value>, for request: Request?, until deadline: Instant?,
        _ done: @escaping (Result<Value, CoordinatorError>) -> Void
    ) {
        on(
            shared.owner(of: call.shard), { core, done in core.perform(call, done) },
            done: { [unowned self] result in
                guard case .failure(.notCoordinator(let leader)) = result else { return done(result) }
                if let leader, leader != shared.node { return done(result) }
                let deadline = deadline ?? now + shared.limits.groups.electionWaitMax
                guard now < deadline, request?.connection.isOpen ?? true else { return done(result) }
                var call = call
                call.operation = call.again ?? call.operation
                _ = setTimer(at: now + Self.electionRetry) { [weak self] in self?.ask(call, for: request, until: deadline, done) }
            })
    }

    /// On the core that owns the shard.
    private func perform<Logic, Value>(_ call: CoordinatorCall<Logic, Value>, _ done: @escaping Reply<Value>) {
        guard let shard = Logic.shards(of: self)[call.shard] else { return done(.failure(.notCoordinator(leader: nil))) }
        shard.perform(bytes: call.bytes, onFullDisk: call.onFullDisk, reply: done) { logic, decision in
            call.operation(logic, done, &decision)
        }
    }

    /// Those of a kind of coordinator that this node leads, as far as it has heard.
    func shardsLedHere(of placement: ShardPlacement?) -> [RaftGroupID] {
        guard let shards = placement?.groups else { return [] }
        return zip(shards, shared.leaders.leaders(of: shards)).filter { $1?.node == shared.node }.map(\.0)
    }

    /// Tells the coordinator of `group` something that nobody waits for.
    func tellGroup(_ group: String, _ news: @escaping @Sendable (ConsumerGroups, inout GroupDecision) -> Void) {
        guard let shard = metadata.shards?.group(for: group) else { return }
        let owner = shared.owner(of: shard)
        guard owner != index else {
            coordinators[shard]?.submit(news)
            return
        }
        shared.inboxes[owner].post { $0.coordinators[shard]?.submit(news) }
    }
}
