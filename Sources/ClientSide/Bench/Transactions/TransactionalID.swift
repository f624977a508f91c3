import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore

/// A producer id and epoch.
struct ProducerNumber: Sendable, Equatable {
    var id: Int64
    var epoch: Int16
}

/// A transactional id and the connection to its coordinator.
struct TransactionalID: Sendable {
    let name: String
    private let coordinator: KafkaConnection

    /// How long a request is retried after retriable errors.
    private let patience: TimeAmount
    private static let pause: Duration = .milliseconds(5)

    init(_ name: String, _ client: KafkaClient) async throws(KafkaClientError) {
        self.name = name
        patience = TimeAmount(client.options.retryTimeout)
        coordinator = try await client.retrying { () async throws(KafkaClientError) in
            try await client.connection(to: .transactionCoordinator(name))
        }
    }

    func begin() async throws -> ProducerNumber {
        let request = InitProducerIdRequest.with {
            $0.transactionalId = name
            $0.transactionTimeoutMs = 60_000
            $0.producerId = -1
            $0.producerEpoch = -1
        }
        let (response, _) = try await insist {
            try await coordinator.send(request)
        } code: {
            $0.errorCode
        }
        return ProducerNumber(id: response.producerId, epoch: response.producerEpoch)
    }

    /// Commits the open transaction.
    /// - Returns: the producer id and epoch for the next transaction. With transaction version 2 the server bumps the epoch for each
    ///   transaction, and sequence numbers restart.
    func commit(_ producer: ProducerNumber) async throws -> (next: ProducerNumber, retries: Int) {
        let request = EndTxnRequest.with {
            $0.transactionalId = name
            $0.producerId = producer.id
            $0.producerEpoch = producer.epoch
            $0.committed = true
        }
        let (response, retries) = try await insist {
            try await coordinator.send(request)
        } code: {
            $0.errorCode
        }
        return (response.producerId >= 0 ? ProducerNumber(id: response.producerId, epoch: response.producerEpoch) : producer, retries)
    }

    /// Sends a request, and retries it after retriable error codes for up to `patience`.
    func insist<Response: Sendable>(
        _ send: () async throws -> Response, code: (Response) -> ErrorCode
    ) async throws -> (answer: Response, retries: Int) {
        let deadline = NIODeadline.now() + patience
        var retries = 0
        while true {
            let response = try await send()
            let code = code(response)
            if code.isNone { return (response, retries) }
            guard code.retriable, NIODeadline.now() < deadline else {
                throw KafkaClientError.refused(code, about: "transactional id \(name)", detail: nil)
            }
            retries += 1
            try await Task.sleep(for: Self.pause)
        }
    }
}
