import AsyncHTTPClient
package import NIOCore

/// Connections that stay open between the requests of a caller that sends many. They close when this object is released.
package final class KeptConnections: Sendable {
    /// Below the idle timeouts of common servers, so that a request does not meet a connection that its server is closing.
    private static let idleTimeout = TimeAmount.seconds(3)

    let clients: HTTPClientPool

    /// - Parameter countMax: connections to one server. Further requests wait for a free one.
    package init(on loop: any EventLoop, connectTimeout: TimeAmount, countMax: Int) {
        var configuration = HTTPClient.Configuration()
        configuration.timeout.connect = connectTimeout
        configuration.connectionPool.idleTimeout = Self.idleTimeout
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = countMax
        clients = HTTPClientPool(on: loop, configuration)
    }

    deinit { _ = clients.shutdown() }
}
