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
        // The first four bytes of a response are read as its length. These are "HTTP", and the start of a TLS alert.
        case .badAnswer(let address, .apiVersions, .invalidLength(0x4854_5450)):
            "\(address) responded with HTTP, not with the Kafka protocol: connect to a client listener, not to the admin port"
        case .badAnswer(let address, .apiVersions, .invalidLength(0x1503_0000...0x1503_FFFF)):
            "\(address) uses TLS, but the connection was made without it: connect to SSL://\(address)"
        case .badAnswer(let address, let api, let error):
            "\(address) responded to \(api) with bytes that cannot be decoded (\(error.words)); is that port a Kafka listener?"
        case .unwritable(let api, let error): "the \(api) request cannot be encoded: \(error.words)"
        case .unsupported(let api, let address): "\(address) supports no version of \(api) that this client supports"
        case .refused(let code, let about, let detail):
            "\(about): \(detail.flatMap { $0.isEmpty ? nil : $0 } ?? code.message) (\(code.name))"
        case .invalid(let why): why
        }
    }
}

extension ProtocolError {
    /// The cause, for an error message.
    fileprivate var words: String {
        switch self {
        case .truncated: "the message ends too early"
        case .invalidLength(let length): "\(length) is not a valid length"
        case .tooManyElements(let count): "a list of \(count) items does not fit in the message"
        case .tooMuchMemory: "the message has too many items"
        case .unexpectedNull: "a required field is null"
        case .invalidUTF8: "a string is not UTF-8"
        case .varintTooLong: "a number has too many bytes"
        case .invalidMarker, .tagSizeMismatch: "a field is malformed"
        case .trailingBytes(let count): "\(count) bytes follow the end of the message"
        case .unknownApiKey(let key): "API key \(key) is unknown"
        case .unsupportedVersion(let version): "version \(version) is not supported"
        case .unwritable: "a name or value is too long, or this version of the request has no place for it"
        }
    }
}
