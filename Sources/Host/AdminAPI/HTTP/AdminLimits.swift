/// Limits of the admin HTTP.
package struct AdminLimits: Sendable {
    /// Connections at a time. At the limit a new one displaces the least active one.
    package var connectionsMax = 64
    /// Bytes of a request's target, and of each of its headers. A longer one is answered with 400, and the connection closed.
    package var headerBytesMax = 8 << 10
    /// Bytes of the target and all headers together; as above.
    package var headBytesMax = 32 << 10
    /// Headers of a request; as above.
    package var headersMax = 64
    /// Bytes of a request body, for pages that read one. A longer body gets status 413.
    package var bodyBytesMax = 1 << 10
    /// The same for the console, which sends records and the offsets of whole groups.
    package var consoleBodyBytesMax = 1 << 20
    /// Bytes that all connections hold of request bodies and unread responses. At the limit, those that hold the most are closed.
    package var heldBytesMax = 256 << 20
    /// Concurrent live pages of the console, each with its own connection. Further ones get status 503.
    package var streamsMax = 24
    /// The idle timeout after a console response. It is short because a browser opens six connections, which count toward the limit.
    package var consoleIdleMax: Duration = .seconds(3)
    /// A connection is closed if it sends no complete request, or does not read its response, for this long. Longer than Prometheus'
    /// default scrape interval of one minute.
    package var idleMax: Duration = .seconds(90)
    /// How long a request may wait for the node's cores before it gets status 503.
    package var answerMax: Duration = .seconds(30)
    /// The series limit of a per-group or per-partition metric. Further series are omitted, and counted in
    /// `martlet_metrics_omitted_series`.
    package var seriesMax = 50_000
    /// Groups that /debug/raft shows.
    package var raftGroupsShownMax = 1000
    /// Connections that /debug/connections shows.
    package var connectionsShownMax = 1000

    package init() {}
}
