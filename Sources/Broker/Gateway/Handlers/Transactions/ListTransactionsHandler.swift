import Coordination
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import PeerCalls
import TransactionCoordinator

/// ListTransactions, v0-v2 (KIP-664): the transactional ids that this node coordinates, sorted. For Java, see ``ShardHomes``.
///
/// - v1: a filter by transaction duration (KIP-994).
/// - v2: a filter by a pattern of ids (KIP-1152).
struct ListTransactionsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: ListTransactionsRequest) in planner.coordinators.listTransactions(message, from: planner.servingNodes) }
    }

    let runtime: CoreRuntime
    let cluster: ClusterState
    let accessControl: AccessControl
    let shardLister: ShardLister
    let workers: RequestWorkers

    static func admit(_ message: inout ListTransactionsRequest, for access: Access) -> Admission<ListTransactionsResponse> {
        // `handle` omits the transactional ids that the client may not describe.
        .served
    }

    func handle(_ message: ListTransactionsRequest, _ request: Request) {
        let known = TransactionImage.Phase.allCases.map(\.kafkaName)
        let states = message.stateFilters.isEmpty ? known : known.filter(message.stateFilters.contains)
        let producers = Set(message.producerIdFilters)
        // The entry node of a single-address listener removes duplicates itself.
        let keepsDuplicates = !request.connection.traits.contains(.toleratesDuplicateListings) && !request.connection.isForwarded
        shardLister.list(cluster.metadata.transactionShards, byHomesOn: keepsDuplicates ? request.context.listener : nil) {
            ListTransactionsCall(shard: $0, states: states, duration: message.durationFilter)
        } done: { transactions, error in
            var response = ListTransactionsResponse()
            response.unknownStateFilters = message.stateFilters.filter { !known.contains($0) }
            response.transactionStates = transactions.filter { producers.isEmpty || producers.contains($0.producerId) }
            response.errorCode = error
            let access = accessControl.access(of: request)
            response.transactionStates.removeAll { !access.shows(.transactionalID, $0.transactionalId) }
            guard let pattern = message.transactionalIdPattern, !pattern.isEmpty else {
                return response.sendSorted(to: request, on: workers)
            }
            respond(with: response, matching: NamePattern(text: pattern), to: request)
        }
    }

    private func respond(
        with all: ListTransactionsResponse, matching pattern: NamePattern, to request: Request
    ) {
        runtime.runOnLane { environment in
            pattern.matches(all.transactionStates.map(\.transactionalId), environment.clock)
        } done: { matches in
            var response = all
            response.transactionStates = zip(all.transactionStates, matches ?? []).filter(\.1).map(\.0)
            if matches == nil { response.errorCode = .invalidRegularExpression }
            response.sendSorted(to: request, on: workers)
        }
    }
}
