import Coordination
package import Environment
package import KafkaProtocol
import PeerCalls
package import TransactionCoordinator

/// Adds partitions or group coordinators to a producer's transaction, or verifies that they were added. A participant that the transaction
/// coordinator does not know would never get a marker.
package struct TransactionJoin: Sendable {
    /// The transactional id.
    package var name: String
    package var producer: ProducerIdentity
    package var participants: [RaftGroupID]
    /// True to add the participants (KIP-890). False to verify that the client has added them.
    package var adds: Bool

    package init(_ name: String, _ producer: ProducerIdentity, _ participants: [RaftGroupID], adds: Bool) {
        self.name = name
        self.producer = producer
        self.participants = participants
        self.adds = adds
    }
}

/// The transaction's number within its transactional id (see `OpenTransaction`), or the reason why the join failed.
package typealias TransactionNumber = Result<UInt64, ErrorCode>

/// Adds participants to a transaction, or verifies that they were added, at its coordinator on any node. Confined to its core.
package final class TransactionJoiner {
    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient
    private let cluster: ClusterState
    private let leaderWaits: LeaderWaits
    private let coordinatorClient: CoordinatorClient

    init(
        runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, peerClient: any PeerClient, cluster: ClusterState,
        leaderWaits: LeaderWaits, coordinatorClient: CoordinatorClient
    ) {
        self.runtime = runtime
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.peerClient = peerClient
        self.cluster = cluster
        self.leaderWaits = leaderWaits
        self.coordinatorClient = coordinatorClient
    }

    /// How long to wait for a coordinator on another node. That coordinator itself waits for the markers of the previous transaction.
    private static let joinTimeout: Duration = .seconds(2)

    /// Sends the join to the coordinator on any node. During an election it is retried for `GroupLimits.electionWaitMax`.
    func enter(_ join: TransactionJoin, until deadline: Instant? = nil, done: @escaping (TransactionNumber) -> Void) {
        guard let shard = cluster.metadata.transactionShards?.group(for: join.name) else { return done(.failure(.coordinatorNotAvailable)) }
        let deadline = deadline ?? runtime.now + localNode.limits.groups.electionWaitMax
        leaderWaits.whenLed([shard], within: max(.zero, deadline - runtime.now)) { [unowned self] in
            let answered: (TransactionNumber?) -> Void = { [unowned self] response in
                if let response { return done(response) }
                guard runtime.now < deadline else { return done(.failure(.coordinatorNotAvailable)) }
                _ = runtime.setTimer(at: runtime.now + CoordinatorClient.electionRetry) { [weak self] in
                    self?.enter(join, until: deadline, done: done)
                }
            }
            guard let leader = liveCluster.leader(of: shard)?.node else { return answered(nil) }
            guard leader != localNode.id else { return enterLocally(join, done: answered) }
            let call = JoinTransactionCall(
                transactionalID: join.name, producer: join.producer, participants: join.participants, adds: join.adds)
            runtime.ask(for: Self.joinTimeout) {
                peerClient.send(call, to: leader, done: $0)
            } done: {
                answered(($0 ?? nil) ?? nil)
            }
        }
    }

    /// Passes the join to this node's coordinator.
    /// - Parameter done: gets nil if this node does not coordinate the transaction.
    package func enterLocally(_ join: TransactionJoin, done: @escaping (TransactionNumber?) -> Void) {
        let participants = Set(join.participants)
        coordinatorClient.onTransaction(join.name, for: nil, onFullDisk: false) { transactions, reply, decision in
            if join.adds {
                transactions.join(join.name, join.producer, participants, reply: reply, &decision)
            } else {
                transactions.participants(join.name, join.producer, reply: reply, &decision)
            }
        } done: { (result: Result<OpenTransactionResult, CoordinatorError>) in
            switch result {
            case .failure: done(nil)
            case .success(.failure(let error)): done(.failure(error))
            case .success(.success(let open)):
                done(open.participants.isSuperset(of: participants) ? .success(open.number) : .failure(.invalidTxnState))
            }
        }
    }

    /// Passes a client's join to this node's coordinator. `done` gets the error code for the response.
    func enterLocally(_ join: TransactionJoin, for request: Request, _ done: @escaping (ErrorCode) -> Void) {
        guard cluster.metadata.transactionShards != nil else { return done(.notCoordinator) }
        enterLocally(join) { response in
            switch response {
            case nil: done(.notCoordinator)
            case .success: done(.none)
            case .failure(let error): done(error.known(to: request))
            }
        }
    }
}
