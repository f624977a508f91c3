package import Environment
package import Gateway

/// What the source client needs from its core: timers, and a way back from the threads of the connections.
package protocol SourceRuntime: AnyObject {
    var now: Instant { get }
    func setTimer(at deadline: Instant, _ action: @escaping () -> Void) -> Timers.ID
    func cancelTimer(_ id: Timers.ID)
    /// Passes `send` a function for any thread, whose argument reaches `done` on this core.
    /// - Returns: a function after which `done` is not called.
    func ask<Value: Sendable>(
        _ send: (@escaping @Sendable (Value) -> Void) -> @Sendable () -> Void, done: @escaping (Value) -> Void
    ) -> () -> Void
}

extension CoreRuntime: SourceRuntime {}

/// How to reach a source.
package struct SourceOptions: Equatable, Sendable {
    package var bootstrap: [SourceAddress]
    package var security: SourceSecurity
    package var clientID: String
    /// If set, metadata from any other cluster is rejected.
    package var clusterID: String?
    /// For requests without a timeout of their own.
    package var requestTimeout = Duration.seconds(30)
    /// For connecting, authenticating and negotiating versions.
    package var connectTimeout = Duration.seconds(10)
    /// The pause before reconnecting, which doubles with each failure in a row.
    package var backOff: ClosedRange<Duration> = .milliseconds(50)...(.seconds(1))
    /// A larger response closes its connection.
    package var responseBytesMax = 128 << 20

    package init(bootstrap: [SourceAddress], security: SourceSecurity, clientID: String, clusterID: String? = nil) {
        self.bootstrap = bootstrap
        self.security = security
        self.clientID = clientID
        self.clusterID = clusterID
    }
}
