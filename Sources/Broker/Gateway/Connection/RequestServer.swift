package import KafkaProtocol
package import NIOCore

/// Serves the requests of one core's connections. Confined to that core.
package protocol RequestServer: AnyObject {
    /// Starts a request. Called on the connection's core, in arrival order. It must not block, and it may respond before it returns. Work
    /// on another core refers to the request by ``Request/ticket``.
    func serve(_ request: Request)

    /// Like ``serve(_:)``, for a SASL token without a request header, as clients sent it before Kafka 1.0.
    func serve(token: ByteBuffer, _ slot: ResponseSlot, of connection: Connection)

    /// The supported versions of an API, or nil if it is unsupported. They match the ApiVersions response, and every request is checked.
    func versions(of apiKey: ApiKey) -> ClosedRange<Int16>?

    /// Called for a new connection, before its first request.
    func connectionOpened(_ connection: Connection)

    /// Asks for early responses to the requests that wait for records or for a rebalance, because the client has hung up, or its next
    /// request waits for them. It may be called several times.
    func endWaits(of connection: Connection)

    /// Called once when a connection has closed. Its pending requests need no response. ``CloseReason/peer`` means that the client closed
    /// it.
    func connectionClosed(_ connection: Connection, _ reason: CloseReason)
}
