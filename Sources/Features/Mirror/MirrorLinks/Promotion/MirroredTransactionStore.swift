import Coordination
import Environment
import Gateway
import KafkaProtocol
import PeerCalls
import TransactionCoordinator

/// Stores the transactional ids of a mirror's source in a shard that this node leads.
enum MirroredTransactionStore {
    static func adopt(_ call: AdoptTransactionsCall, on core: GatewayCore, done: @escaping (ErrorCode) -> Void) {
        let adoption: CoordinatorOperation<Transactions, ErrorCode> = { transactions, reply, decision in
            var code = ErrorCode.none
            for item in call.transactions {
                let producer = ProducerIdentity(id: item.producerID, epoch: item.producerEpoch)
                let isStored = MirroredIDs(transactions).adopt(item.name, producer, isCommitted: item.isCommitted, &decision)
                if !isStored { code = .policyViolation }
            }
            decision.respond(reply, code)
        }
        core.coordinatorClient.onTransactionShard(call.shard, adoption) { result in
            switch result {
            case .success(let code): done(code)
            case .failure(let error): done(ErrorCode(error, to: .endTxn))
            }
        }
    }
}
