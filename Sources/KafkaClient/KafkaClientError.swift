public import KafkaProtocol

/// Why a call failed. Each description says where the error occurred and, if possible, what to do about it.
public enum KafkaClientError: Error, Hashable, Sendable {
    /// No connection could be established. Nothing was sent.
    case cannotConnect(to: String, reason: ConnectFailure)
    /// The connection closed before the response arrived. The request may have been executed.
    case closed(by: String, reason: String)
    /// No response arrived in time. The request may have been executed. The connection is closed, because a late response would be mistaken
    /// for that of another request.
    case timedOut(at: String, waitingFor: ApiKey, milliseconds: Int64)
    /// The node's response cannot be decoded.
    case badAnswer(from: String, to: ApiKey, ProtocolError)
    /// The request cannot be encoded in the version that the node supports, for example because a name is too long.
    case unwritable(ApiKey, ProtocolError)
    /// The node and this client have no version of the API in common.
    case unsupported(ApiKey, at: String)
    /// The cluster returned an error code.
    case refused(ErrorCode, about: String, detail: String?)
    /// The call is invalid, regardless of the cluster's state.
    case invalid(String)

    /// Whether a retry may succeed.
    public var isRetriable: Bool {
        switch self {
        case .cannotConnect, .closed, .timedOut: true
        case .refused(let code, _, _): code.retriable
        case .badAnswer, .unwritable, .unsupported, .invalid: false
        }
    }

    /// Whether the group has rebalanced without this member, or is rebalancing. The offsets were not committed, and the next poll rejoins.
    public var isRebalance: Bool { code == .rebalanceInProgress || code == .illegalGeneration || code == .unknownMemberId }

    /// The error code, if the server returned one.
    public var code: ErrorCode? {
        if case .refused(let code, _, _) = self { code } else { nil }
    }
}

extension KafkaClientError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .cannotConnect(let address, let reason): "cannot connect to \(address): \(reason)"
        case .closed(let address, let reason): "\(address) closed the connection before it responded: \(reason)"
        case .timedOut(let address, let api, let milliseconds):
            "\(address) did not respond to \(api) within \(milliseconds) ms; it may still execute the request. Is it overloaded, or without a leader?"
        case .badAnswer(let address, let api, let error):
            "\(address) responded to \(api) with bytes that cannot be decoded (\(error)); is that port a Kafka listener without TLS? For a TLS listener, use SSL://\(address)"
        case .unwritable(let api, let error): "the \(api) request cannot be encoded: \(error)"
        case .unsupported(let api, let address): "\(address) supports no version of \(api) that this client supports"
        case .refused(let code, let about, let detail):
            "\(about): \(detail.flatMap { $0.isEmpty ? nil : $0 } ?? code.message) (\(code.name))"
        case .invalid(let why): why
        }
    }
}
