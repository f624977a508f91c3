import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// AddOffsetsToTxn, v0-v4: adds a consumer group's coordinator to a transaction, so that the producer can commit offsets in it.
///
/// - v1: throttle time. v2: PRODUCER_FENCED. v3: flexible. v4: as v3.
struct AddOffsetsToTxnHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...4
    static let forwarding = ForwardingRule { $0.start($0.coordinators.addOffsetsToTxn) }

    let cluster: ClusterState
    let transactionJoiner: TransactionJoiner

    static func admit(_ message: inout AddOffsetsToTxnRequest, for access: Access) -> Admission<AddOffsetsToTxnResponse> {
        guard access.allows(.write, on: .transactionalID, message.transactionalId) else {
            return .refused(.with { $0.errorCode = .transactionalIdAuthorizationFailed })
        }
        return access.toGroup(message.groupId, .read) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: AddOffsetsToTxnRequest, _ request: Request) {
        func respond(_ code: ErrorCode) { request.respond(AddOffsetsToTxnResponse.with { $0.errorCode = code }) }
        guard let shard = cluster.metadata.shards?.group(for: message.groupId) else { return respond(.coordinatorNotAvailable) }
        let producer = ProducerIdentity(id: message.producerId, epoch: message.producerEpoch)
        transactionJoiner.enterLocally(TransactionJoin(message.transactionalId, producer, [shard], adds: true), for: request, respond)
    }
}
