import ClusterTools
import KafkaClient
import KafkaProtocol
import NodeConfig

/// Why the console rejects or fails a request.
struct ConsoleProblem: Error {
    /// HTTP status codes.
    enum Status: Int {
        case badRequest = 400
        case needsLogin = 401
        case forbidden = 403
        case notFound = 404
        case unavailable = 503
    }

    var status: Status
    var cause: String

    init(_ status: Status, _ cause: String) {
        self.status = status
        self.cause = cause
    }

    init(_ error: any Error) {
        switch error {
        case let problem as ConsoleProblem: self = problem
        case let error as KafkaClientError: self.init(Self.status(of: error), "\(error)\(Self.advice(for: error))")
        case let error as RegistryClient.Rejection:
            self.init(Status(rawValue: error.status) ?? (error.status < 500 ? .badRequest : .unavailable), "\(error)")
        case let error as ConfigurationError: self.init(.badRequest, "\(error)")
        case DecodingError.keyNotFound(let key, _): self.init(.badRequest, "the request lacks \(key.stringValue)")
        case DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context),
            DecodingError.dataCorrupted(let context):
            self.init(.badRequest, "\(context.codingPath.last?.stringValue ?? "the request") cannot be read: \(context.debugDescription)")
        default: self.init(.unavailable, "\(error)")
        }
    }

    private static func status(of error: KafkaClientError) -> Status {
        switch error.code ?? ErrorCode.none {
        case .saslAuthenticationFailed: .needsLogin
        case .topicAuthorizationFailed, .groupAuthorizationFailed, .clusterAuthorizationFailed, .transactionalIdAuthorizationFailed:
            .forbidden
        case .unknownTopicOrPartition, .groupIdNotFound: .notFound
        default: error.isRetriable ? .unavailable : .badRequest
        }
    }

    private static func advice(for error: KafkaClientError) -> String {
        switch error {
        case .cannotConnect(_, .tls): ". The console trusts the CAs of console.ca, or else of tls.ca"
        case .cannotConnect: ". If that node is running, set console.listener to a listener whose advertised addresses the nodes can reach"
        default: ""
        }
    }
}
