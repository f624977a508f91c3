package import Environment

/// The current state of a client connection, for troubleshooting.
package struct ConnectionReport: Sendable, Encodable {
    package var id: String
    package var client: String
    package var listener: String
    package var principal: String
    /// The client library's name and version; nil if the client did not send them.
    package var software: String?
    package var requests: UInt64
    package var bytesIn: UInt64
    package var bytesOut: UInt64
    /// Requests read and not yet answered.
    package var inFlight: Int
    /// The time since the last byte was received.
    package var silentMs: Int64
}

extension CoreConnections {
    /// Reports on at most `count` connections of this core.
    package func report(atMost count: Int, at now: Instant) -> [ConnectionReport] { all.prefix(max(0, count)).map { $0.report(at: now) } }
}

extension Connection {
    fileprivate func report(at now: Instant) -> ConnectionReport {
        ConnectionReport(
            id: "\(id)", client: remote, listener: "\(listener)", principal: "\(principal)", software: clientSoftware?.description,
            requests: counters.requests, bytesIn: counters.bytesIn, bytesOut: counters.bytesOut, inFlight: requestsInFlight,
            silentMs: (now - lastReceived).milliseconds)
    }
}
