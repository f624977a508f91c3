public import Environment

/// A client connection as it is at a moment, for people who look for a fault.
public struct ConnectionReport: Sendable, Encodable {
    public var id: String
    public var client: String
    public var listener: String
    public var principal: String
    /// As the client named it; nil: it did not.
    public var software: String?
    public var requests: UInt64
    public var bytesIn: UInt64
    public var bytesOut: UInt64
    /// Requests read and not yet answered.
    public var inFlight: Int
    /// Since the last byte came.
    public var silentMs: Int64
}

extension CoreConnections {
    /// The connections of this core, at most so many.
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
