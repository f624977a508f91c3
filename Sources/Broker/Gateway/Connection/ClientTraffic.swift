/// Traffic counters for the client connections of one core.
package struct ClientTraffic: Sendable {
    /// Bytes of requests, length prefixes included.
    package internal(set) var bytesIn: UInt64 = 0
    /// Bytes of responses, length prefixes included.
    package internal(set) var bytesOut: UInt64 = 0
    package internal(set) var opened: UInt64 = 0
    /// By ``CloseReason/kind``.
    package internal(set) var closed: [CloseReason.Kind: UInt64] = [:]
    /// Connections rejected at the limit of the node or a listener, or of open files.
    package internal(set) var refusedByNode: UInt64 = 0
    /// Connections rejected at the limit for their address.
    package internal(set) var refusedByAddress: UInt64 = 0
    /// How often a connection stopped reading because it reached a limit.
    package internal(set) var throttled: UInt64 = 0
    /// Connections that closed before the TLS handshake completed.
    package internal(set) var unsecured: UInt64 = 0

    init() {}
}

extension CoreConnections {
    /// Counts a connection that closed before the TLS handshake completed.
    package func noteUnsecured() { traffic.unsecured += 1 }

    /// Counts a rejected connection.
    package func note(refused admission: ConnectionRegistry.Admission) {
        switch admission {
        case .admitted: break
        case .nodeFull, .listenerFull, .filesFull: traffic.refusedByNode += 1
        case .addressFull: traffic.refusedByAddress += 1
        }
    }
}

extension CloseReason {
    /// The few categories by which metrics count closed connections.
    package enum Kind: String, CaseIterable, Sendable {
        case client, broken, idle, stalled, malformed, unserved, server, shutdown
    }

    package var kind: Kind {
        switch self {
        case .peer: .client
        case .transport: .broken
        case .idle: .idle
        case .stalledFrame, .slowFrame, .noFrameMemory: .stalled
        case .frameLength, .malformedHeader, .oversizedRequest: .malformed
        case .unservedApi, .unservedVersion: .unserved
        case .server, .awaitingRecovery, .authentication: .server
        case .shutdown: .shutdown
        }
    }
}

/// What a connection has done since it was opened.
package struct ConnectionCounters: Hashable, Sendable {
    /// Requests passed to the server.
    package var requests: UInt64 = 0
    /// Bytes received, length prefixes included.
    package var bytesIn: UInt64 = 0
    /// Bytes written to the output, length prefixes included.
    package var bytesOut: UInt64 = 0

    package init() {}
}
