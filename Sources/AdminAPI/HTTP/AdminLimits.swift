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
    /// Bytes of a request's body where one is read. A longer one is answered with 413.
    package var bodyBytesMax = 1 << 10
    /// The same for the console, which sends records and the offsets of whole groups.
    package var consoleBodyBytesMax = 1 << 20
    /// Pages of the console that are live at a time; each takes a connection. One more is answered with 503.
    package var streamsMax = 24
    /// How long a connection stays after an answer of the console. A browser opens six, which would else keep probes and Prometheus waiting.
    package var consoleIdleMax: Duration = .seconds(3)
    /// A connection that brings no whole request for this long, or does not take its answer, is closed. Longer than Prometheus' default interval of a
    /// minute.
    package var idleMax: Duration = .seconds(90)
    /// How long the node's cores may take to answer what only they know. After this long a request is answered with 503.
    package var answerMax: Duration = .seconds(30)
    /// Series of a metric that has one for each group, or for each partition of a group. Those beyond are left out, and counted in
    /// `martlet_metrics_omitted_series`.
    package var seriesMax = 50_000
    /// Groups that /debug/raft shows.
    package var raftGroupsShownMax = 1000
    /// Connections that /debug/connections shows.
    package var connectionsShownMax = 1000

    package init() {}
}
