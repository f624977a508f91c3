import ClusterMetadata
import Coordination
package import Environment
import GroupCoordinator
package import KafkaMessages
import KafkaProtocol
package import PeerCalls
import Replication
import TransactionCoordinator

/// A call that lists the contents of one coordinator shard.
package protocol ShardListCall: PeerCall where Response == [Entry]? {
    associatedtype Entry: Sendable

    var shard: RaftGroupID { get }

    /// - Parameter done: gets nil if this node cannot list the shard now.
    func run(on client: CoordinatorClient, done: @escaping ([Entry]?) -> Void)
}

/// Gathers this node's part of a listing that a client merges from all nodes. Confined to its core.
///
/// The nodes respond at different moments, so a shard that moves could be missing from all responses. To prevent that, a node waits for
/// elections, and also lists the shards that it has just lost, through their new leaders. An error would not do: Java repeats the request
/// only to the node that failed. A client that keeps the resulting duplicates is served by ``ShardHomes`` instead.
struct ShardLister {
    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let leaderWaits: LeaderWaits
    let coordinatorClient: CoordinatorClient
    let cluster: ClusterState

    /// How far apart a client's requests may reach the nodes. A pause does not count, because a node learns of its losses only afterwards.
    private static let overlap: Duration = .seconds(1)
    private static let retry: Duration = .milliseconds(100)

    /// - Parameter listener: set if the shards' homes are to list them for a client of this listener.
    func list<Call: ShardListCall>(
        _ placement: ShardPlacement?, byHomesOn listener: ListenerName? = nil, with call: @escaping (RaftGroupID) -> Call,
        done: @escaping (_ entries: [Call.Entry], _ error: ErrorCode) -> Void
    ) {
        guard let placement else { return done([], .none) }
        let began = runtime.now
        let homes = listener == nil ? [] : placement.replicas.filter { $0 != localNode.id }
        let confirmations = Collector<Void>(count: homes.count) { _ in
            gather(placement, byHomesOn: listener, since: began, with: call, done: done)
        }
        for (position, home) in homes.enumerated() {
            confirm(home, until: began + PeerTiming.electionMax) { confirmations.set(position, ()) }
        }
    }

    /// Waits until a node has responded, or is no longer a home. The node that gave the client its list of brokers may have noticed a kill
    /// before this one, and the client then does not ask that home. A home behind a broken link cannot respond, and is not awaited.
    private func confirm(_ home: NodeID, until deadline: Instant, done: @escaping () -> Void) {
        liveCluster.observeShardHomes(in: cluster.metadata, at: runtime.now)
        guard liveCluster.shardHomes.contains(home), !liveCluster.presence.apart.contains(home), runtime.now < deadline else {
            return done()
        }
        let timeout = Self.overlap + liveCluster.roundTrips.allowance(for: [home])
        runtime.ask(for: timeout, { peerClient.send(EndpointsCall(), to: home, done: $0) }) { (outcome: EndpointsCall.Response??) in
            if case .some(.some) = outcome { done() } else { confirm(home, until: deadline, done: done) }
        }
    }

    private func gather<Call: ShardListCall>(
        _ placement: ShardPlacement, byHomesOn listener: ListenerName?, since began: Instant, with call: @escaping (RaftGroupID) -> Call,
        done: @escaping ([Call.Entry], ErrorCode) -> Void
    ) {
        let deadline = runtime.now + PeerTiming.electionMax
        let unavailable = Set(liveCluster.unavailable(placement.groups, among: placement.replicas, liveCluster.presence))
        let available = placement.groups.filter { !unavailable.contains($0) }
        let duty = divide(available, byHomesOn: listener)
        leaderWaits.whenLed(available, within: PeerTiming.electionMax) {
            let areAllLed = unavailable.isEmpty && (runtime.now < deadline || !liveCluster.leaders(of: available).contains(nil))
            let shards = duty.always + liveCluster.shards(duty.ifLed, ledHereSince: began + (.zero - Self.overlap))
            let parts = Collector<[Call.Entry]?>(count: shards.count) { parts in
                // Java retries ListTransactions only after COORDINATOR_LOAD_IN_PROGRESS.
                let error: ErrorCode = parts.allSatisfy { $0 != nil } ? .none : .coordinatorLoadInProgress
                done(parts.flatMap { $0 ?? [] }, areAllLed ? error : .coordinatorNotAvailable)
            }
            for (position, shard) in shards.enumerated() { send(call(shard), until: deadline) { parts.set(position, $0) } }
        }
    }

    /// The shards that this node lists as their home, and those that it lists if it leads them.
    private func divide(_ shards: [RaftGroupID], byHomesOn listener: ListenerName?) -> (always: [RaftGroupID], ifLed: [RaftGroupID]) {
        guard let listener else { return ([], shards) }
        let image = cluster.metadata
        liveCluster.observeShardHomes(in: image, at: runtime.now)
        var always: [RaftGroupID] = []
        var ifLed: [RaftGroupID] = []
        for shard in shards {
            let listers = liveCluster.shardHomes.listers(of: shard)
            let reachable = listers.compactMap { $0 }.filter { image.nodes[$0]?.endpoint(listener: listener.rawValue) != nil }
            if reachable.contains(localNode.id) {
                always.append(shard)
            } else if reachable.count < listers.count {
                ifLed.append(shard)
            }
        }
        return (always, ifLed)
    }

    /// Repeats the call until the shard's leader responds.
    private func send<Call: ShardListCall>(_ call: Call, until deadline: Instant, done: @escaping ([Call.Entry]?) -> Void) {
        let finish: ([Call.Entry]?) -> Void = { entries in
            guard entries == nil, runtime.now < deadline else { return done(entries) }
            _ = runtime.setTimer(at: runtime.now + Self.retry) { send(call, until: deadline, done: done) }
        }
        guard let leader = liveCluster.leader(of: call.shard)?.node else { return finish(nil) }
        guard leader != localNode.id else { return call.run(on: coordinatorClient, done: finish) }
        runtime.ask(for: PeerTiming.electionMax, { peerClient.send(call, to: leader, done: $0) }) { (outcome: Call.Response??) in
            finish((outcome ?? nil) ?? nil)
        }
    }
}

extension ListGroupsCall: ShardListCall {
    package typealias Entry = ListGroupsResponse.ListedGroup

    package func run(on client: CoordinatorClient, done: @escaping ([Entry]?) -> Void) {
        let list = CoordinatorCall<ConsumerGroups, [Entry]>(shard: shard) { $0.list(states: states, types: types, reply: $1, &$2) }
        client.ask(list, for: nil, until: .origin) { result in
            if case .success(let groups) = result { done(groups) } else { done(nil) }
        }
    }
}

extension ListTransactionsCall: ShardListCall {
    package typealias Entry = ListTransactionsResponse.TransactionState

    package func run(on client: CoordinatorClient, done: @escaping ([Entry]?) -> Void) {
        let phases = TransactionImage.Phase.allCases.filter { states.contains($0.kafkaName) }
        let now = client.runtime.environment.clock.wallTime.milliseconds
        let list = CoordinatorCall<Transactions, [ListedTransaction]>(shard: shard) { transactions, reply, decision in
            transactions.list(
                where: { phases.contains($0.phase) && (duration < 0 || now - ($0.startedAt?.milliseconds ?? -1) > duration) },
                reply: reply, &decision)
        }
        client.ask(list, for: nil, until: .origin) { result in
            guard case .success(let transactions) = result else { return done(nil) }
            done(transactions.map(Self.entry))
        }
    }

    private static func entry(of transaction: ListedTransaction) -> Entry {
        .with {
            $0.transactionalId = transaction.name
            $0.producerId = transaction.producerID
            $0.transactionState = transaction.phase.kafkaName
        }
    }
}
