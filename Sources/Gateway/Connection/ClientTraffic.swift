/// What has gone through the client connections of one core.
public struct ClientTraffic: Sendable {
    /// Bytes of requests, length prefixes included.
    public internal(set) var bytesIn: UInt64 = 0
    /// Bytes of answers, likewise.
    public internal(set) var bytesOut: UInt64 = 0
    public internal(set) var opened: UInt64 = 0
    /// By ``CloseReason/kind``.
    public internal(set) var closed: [CloseReason.Kind: UInt64] = [:]
    /// Connections that were not let in, since the node has as many as it may.
    public internal(set) var refusedByNode: UInt64 = 0
    /// Since their address has as many as it may.
    public internal(set) var refusedByAddress: UInt64 = 0
    /// How often reading from a connection has stopped, since too much was under way.
    public internal(set) var throttled: UInt64 = 0
    /// Connections that ended before TLS stood.
    public internal(set) var unsecured: UInt64 = 0

    init() {}
}

extension CoreConnections {
    /// A connection has ended before TLS stood.
    public func noteUnsecured() { traffic.unsecured += 1 }

    /// A connection was not let in.
    public func note(refused admission: ConnectionRegistry.Admission) {
        switch admission {
        case .admitted: break
        case .nodeFull, .filesFull: traffic.refusedByNode += 1
        case .addressFull: traffic.refusedByAddress += 1
        }
    }
}

extension CloseReason {
    /// What metrics count: few kinds, whatever the texts.
    public enum Kind: String, CaseIterable, Sendable {
        case client, broken, idle, stalled, malformed, unserved, server, shutdown
    }

    public var kind: Kind {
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
public struct ConnectionCounters: Hashable, Sendable {
    /// Requests handed to the server.
    public var requests: UInt64 = 0
    /// Bytes received, length prefixes included.
    public var bytesIn: UInt64 = 0
    /// Bytes given to the output, length prefixes included.
    public var bytesOut: UInt64 = 0

    public init() {}
}
