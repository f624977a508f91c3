import ClusterMetadata
import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import TransactionCoordinator

/// InitProducerId, v0-v5: assigns a producer id (KIP-98). A transactional producer gets it from its transaction coordinator, which fences
/// the previous producer with that transactional id.
///
/// - v2: flexible.
/// - v3: a producer may send its id and epoch to have the epoch bumped (KIP-360).
/// - v4: PRODUCER_FENCED. v5: as v4.
struct InitProducerIdHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule { $0.start($0.coordinators.initProducerID) }

    let cluster: ClusterState
    let coordinatorClient: CoordinatorClient
    let producerIDs: ProducerIDBlock

    static func admit(_ message: inout InitProducerIdRequest, for access: Access) -> Admission<InitProducerIdResponse> {
        func refusal(_ code: ErrorCode) -> InitProducerIdResponse {
            .with {
                $0.errorCode = code
                $0.producerId = -1
                $0.producerEpoch = -1
            }
        }
        if let name = message.transactionalId {
            return access.allows(.write, on: .transactionalID, name) ? .served : .refused(refusal(.transactionalIdAuthorizationFailed))
        }
        return access.hasSomewhere(.write, on: .topic) ? .served : access.toCluster(.idempotentWrite, else: refusal)
    }

    func handle(_ message: InitProducerIdRequest, _ request: Request) {
        // KIP-360: the request must have both an id and an epoch, or neither.
        guard (message.producerId == -1) == (message.producerEpoch == -1) else { return Self.fail(request, .invalidRequest) }
        if let name = message.transactionalId { return initialize(name, message, request) }
        producerIDs.next { result in
            switch result {
            case .success(let id): Self.respond(request, ProducerIdentity(id: id, epoch: 0))
            // A client would retry on the same connection.
            case .failure where cluster.isCutOffFromController: request.turnAway()
            case .failure(let error): Self.fail(request, error)
            }
        }
    }

    private func initialize(_ name: String, _ message: InitProducerIdRequest, _ request: Request) {
        guard !name.isEmpty else { return Self.fail(request, .invalidRequest) }
        if let refusal = cluster.metadata.transactionRefusal { return Self.fail(request, refusal) }
        let expected = message.producerId == -1 ? nil : ProducerIdentity(id: message.producerId, epoch: message.producerEpoch)
        let user = request.memoryOwner
        coordinatorClient.onTransactionWithProducerID(of: name, for: request, onFullDisk: false) { transactions, reply, decision in
            transactions.initialize(
                name, timeoutMilliseconds: message.transactionTimeoutMs, as: expected, by: user, reply: reply, &decision)
        } done: { result in
            switch result {
            case .success(.success(let producer)): Self.respond(request, producer)
            case .success(.failure(let code)): Self.fail(request, code.known(to: request))
            case .failure(let error): Self.fail(request, ErrorCode(error, to: request.apiKey))
            }
        }
    }

    private static func respond(_ request: Request, _ producer: ProducerIdentity) {
        request.respond(
            InitProducerIdResponse.with {
                $0.producerId = producer.id
                $0.producerEpoch = producer.epoch
            })
    }

    private static func fail(_ request: Request, _ code: ErrorCode) {
        request.respond(
            InitProducerIdResponse.with {
                $0.errorCode = code
                $0.producerId = -1
                $0.producerEpoch = -1
            })
    }
}
