import Coordination
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// ListTransactions, v0-v2 (KIP-664): the transactional ids that this node coordinates, sorted.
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
    let coordinatorClient: CoordinatorClient
    let workers: RequestWorkers

    private typealias State = ListTransactionsResponse.TransactionState

    static func admit(_ message: inout ListTransactionsRequest, for access: Access) -> Admission<ListTransactionsResponse> {
        // `handle` omits the transactional ids that the client may not describe.
        .served
    }

    func handle(_ message: ListTransactionsRequest, _ request: Request) {
        let phases = Dictionary(uniqueKeysWithValues: TransactionImage.Phase.allCases.map { ($0.kafkaName, $0) })
        let states = Set(message.stateFilters.compactMap { phases[$0] })
        let producers = Set(message.producerIdFilters)
        let isFiltered = !message.stateFilters.isEmpty
        let duration = message.durationFilter
        let now = runtime.environment.clock.wallTime.milliseconds
        let shards = coordinatorClient.shardsLedHere(of: cluster.metadata.transactionShards)
        let collector = Collector<Result<[ListedTransaction], CoordinatorError>>(count: shards.count) { parts in
            var response = ListTransactionsResponse()
            response.unknownStateFilters = message.stateFilters.filter { phases[$0] == nil }
            for part in parts {
                switch part {
                case .success(let transactions):
                    response.transactionStates += transactions.map { transaction in
                        .with {
                            $0.transactionalId = transaction.name
                            $0.producerId = transaction.producerID
                            $0.transactionState = transaction.phase.kafkaName
                        }
                    }
                // The shard's leadership has just moved. Its new leader lists these transactions.
                case .failure(.notCoordinator): break
                case .failure(let error): response.errorCode = ErrorCode(error, to: request.apiKey)
                }
            }
            if !response.errorCode.isNone { response.transactionStates = [] }
            let access = accessControl.access(of: request)
            response.transactionStates.removeAll { !access.shows(.transactionalID, $0.transactionalId) }
            guard let pattern = message.transactionalIdPattern, !pattern.isEmpty else {
                return response.sendSorted(to: request, on: workers)
            }
            respond(with: response, matching: NamePattern(text: pattern), to: request)
        }
        for (position, shard) in shards.enumerated() {
            let list = CoordinatorCall<Transactions, [ListedTransaction]>(shard: shard) { transactions, reply, decision in
                transactions.list(
                    where: { transaction in
                        (!isFiltered || states.contains(transaction.phase))
                            && (producers.isEmpty || producers.contains(transaction.producer.id))
                            && (duration < 0 || now - (transaction.startedAt?.milliseconds ?? -1) > duration)
                    }, reply: reply, &decision)
            }
            coordinatorClient.ask(list, for: request, until: .origin) { collector.set(position, $0) }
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
