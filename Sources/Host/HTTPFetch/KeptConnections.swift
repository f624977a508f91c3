import AsyncHTTPClient
package import NIOCore

/// Connections that stay open between the requests of a caller that sends many. They close when this object is released.
package final class KeptConnections: Sendable {
    /// Below the idle timeouts of common servers, so that a request does not meet a connection that its server is closing.
    private static let idleTimeout = TimeAmount.seconds(3)

    let client: HTTPClient

    /// - Parameter countMax: connections to one server. Further requests wait for a free one.
    package init(on loop: any EventLoop, connectTimeout: TimeAmount, countMax: Int) {
        var configuration = HTTPCall.clientConfiguration(connectTimeout: connectTimeout)
        configuration.connectionPool.idleTimeout = Self.idleTimeout
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = countMax
        client = HTTPClient(eventLoopGroupProvider: .shared(loop), configuration: configuration)
    }

    deinit { _ = client.shutdown() }
}
