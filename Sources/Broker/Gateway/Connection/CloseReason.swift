package import Environment
package import KafkaProtocol

/// Why a client connection ended.
package enum CloseReason: Error, Hashable, Sendable, CustomStringConvertible {
    /// The client closed it.
    case peer
    /// A network error, with the system's message.
    case transport(String)
    /// No request for `ConnectionLimits.idleMax`.
    case idle
    /// An incomplete request received no byte for `ConnectionLimits.stalledFrameMax`.
    case stalledFrame
    /// A request was read beyond its client's share of memory, and stayed incomplete while other requests waited for it.
    case slowFrame
    /// An incomplete request waited for its client's share of memory for `ConnectionLimits.stalledFrameMax`, or too many wait already.
    case noFrameMemory
    /// A request has too many elements or too long a string, with the details.
    case oversizedRequest(String)
    /// An invalid length prefix: zero, negative, or above `ConnectionLimits.frameBytesMax`.
    case frameLength(Int32)
    /// A frame that does not begin with a request header.
    case malformedHeader(String)
    /// The API key is unknown or not supported.
    case unservedApi(Int16)
    case unservedVersion(ApiKey, Int16)
    /// The server closed it for the given reason, such as a malformed body or a failed produce with acks=0.
    case server(String)
    /// The client failed to authenticate. `FailedLogins` decides whether that is logged above the debug level.
    case authentication(String)
    /// The cluster waits for `martlet cluster recover`. The node logs that periodically, not for each client.
    case awaitingRecovery
    /// The node is shutting down.
    case shutdown

    /// No authentication within `ConnectionLimits.handshakeMax`.
    static let authenticationTimeout = CloseReason.server("the client did not authenticate in time")

    package var description: String {
        switch self {
        case .peer: "closed by the client"
        case .transport(let text): "transport error: \(text)"
        case .idle: "idle for too long"
        case .stalledFrame: "a request stayed incomplete for too long"
        case .slowFrame: "a large request arrived too slowly while other requests waited for its memory"
        case .noFrameMemory: "closed the connection, because incomplete requests fill the client's share of limits.memory.bytes-max"
        case .oversizedRequest(let text): text
        case .frameLength(let length): Self.text(ofFrameLength: length)
        case .malformedHeader(let text): "malformed request header: \(text)"
        case .unservedApi(let key): "API key \(key) is not supported"
        case .unservedVersion(let key, let version): "\(key) v\(version) is not supported"
        case .server(let text), .authentication(let text): text
        case .awaitingRecovery: "this node accepts no clients until the cluster has a majority, or is recovered"
        case .shutdown: "the node is shutting down"
        }
    }

    /// Routine reasons are logged at `debug`, and those that may interest an operator at `info`.
    package var logLevel: LogLevel {
        switch self {
        case .peer, .transport, .idle, .awaitingRecovery, .shutdown, .authentication: .debug
        case .stalledFrame, .frameLength, .malformedHeader, .unservedApi, .unservedVersion, .server: .info
        case .slowFrame, .noFrameMemory, .oversizedRequest: .info
        }
    }

    /// The category under which the ``OffenderLog`` rate-limits the log line.
    var offence: Offence {
        switch self {
        case .stalledFrame, .slowFrame, Self.authenticationTimeout: .requestMemory
        case .noFrameMemory: .closedForMemory
        case .oversizedRequest: .oversizedRequests
        default: .closedConnections
        }
    }

    /// Whether responses already written are sent before the socket closes.
    var sendsPendingResponses: Bool {
        switch self {
        case .peer, .shutdown, .server, .oversizedRequest, .awaitingRecovery, .authentication: true
        case .slowFrame, .noFrameMemory: false
        case .transport, .idle, .stalledFrame, .frameLength, .malformedHeader, .unservedApi, .unservedVersion: false
        }
    }

    /// Names the protocol that an invalid length belongs to, if it is a common mistake.
    private static func text(ofFrameLength length: Int32) -> String {
        let text = "a frame of \(length) bytes is not a Kafka request"
        switch ForeignProtocol(firstBytes: UInt32(bitPattern: length)) {
        case .tls?: return "\(text) (it looks like TLS: is this a plaintext listener?)"
        case .http?: return "\(text) (it looks like HTTP)"
        case .proxy(let version)?: return ForeignProtocol.unexpectedProxyHeader(version: version)
        case nil: return text
        }
    }
}
