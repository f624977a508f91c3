public import Environment

/// The current state of a client connection, for troubleshooting.
public struct ConnectionReport: Sendable, Encodable {
    public var id: String
    public var client: String
    public var listener: String
    public var principal: String
    /// The client library's name and version; nil if the client did not send them.
    public var software: String?
    public var requests: UInt64
    public var bytesIn: UInt64
    public var bytesOut: UInt64
    /// Requests read and not yet answered.
    public var inFlight: Int
    /// The time since the last byte was received.
    public var silentMs: Int64
}

extension CoreConnections {
    /// Reports on at most `count` connections of this core.
    public func report(atMost count: Int, at now: Instant) -> [ConnectionReport] { all.prefix(max(0, count)).map { $0.report(at: now) } }
}

extension Connection {
    fileprivate func report(at now: Instant) -> ConnectionReport {
        ConnectionReport(
            id: "\(id)", client: remote, listener: "\(listener)", principal: "\(principal)", software: clientSoftware?.description,
            requests: counters.requests, bytesIn: counters.bytesIn, bytesOut: counters.bytesOut, inFlight: requestsInFlight,
            silentMs: (now - lastReceived).milliseconds)
    }
}
