import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// EndTxn, v0-v5: commits or aborts a producer's transaction. Responds once the decision is durable. The markers are written afterwards.
///
/// - v1: throttle time. v2: PRODUCER_FENCED. v3: flexible. v5: the producer gets a new epoch for its next transaction (KIP-890).
struct EndTxnHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule { $0.start($0.coordinators.endTxn) }

    let coordinatorClient: CoordinatorClient

    static func admit(_ message: inout EndTxnRequest, for access: Access) -> Admission<EndTxnResponse> {
        access.allows(.write, on: .transactionalID, message.transactionalId)
            ? .served : .refused(.with { $0.errorCode = .transactionalIdAuthorizationFailed })
    }

    func handle(_ message: EndTxnRequest, _ request: Request) {
        let raisesEpoch = request.version >= 5
        coordinatorClient.onTransactionWithProducerID(of: message.transactionalId, for: request, onFullDisk: true) {
            transactions, reply, decision in
            let producer = ProducerIdentity(id: message.producerId, epoch: message.producerEpoch)
            transactions.end(
                message.transactionalId, producer, commits: message.committed, raisesEpoch: raisesEpoch, reply: reply, &decision)
        } done: { result in
            request.respond(
                EndTxnResponse.with { response in
                    switch result {
                    case .failure(let error): response.errorCode = ErrorCode(error, to: request.apiKey)
                    case .success(.failure(let code)): response.errorCode = code.known(to: request)
                    case .success(.success(let next)):
                        guard raisesEpoch else { return }
                        response.producerId = next.id
                        response.producerEpoch = next.epoch
                    }
                })
        }
    }
}
