package import NIOCore

/// Handles the console's requests under `/console/api/`. It does its own authentication, because a browser sends the token only once.
package protocol ConsoleBackend: Sendable {
    /// The task of a GET is cancelled when nobody waits for the answer any more.
    func respond(_ request: ConsoleRequest) async -> ConsoleResponse
}

/// A request to the console's API that has passed the cross-site checks.
package struct ConsoleRequest: Sendable {
    /// The path after `/console/api/`.
    package var name: String
    /// Percent-decoded.
    package var query: [String: String]
    /// The JSON of a POST; nil for a GET.
    package var body: ByteBuffer?
    /// Whether server-sent events are asked for.
    package var wantsEvents: Bool
    /// The name in the Host header, in lower case, without port and brackets.
    package var host: String
    package var authorization: String?
    /// The session token that a login returned.
    package var session: String?
    package var hasCertificate: Bool
    /// The browser's IP address, or that of a reverse proxy.
    package var address: String
}

package enum ConsoleResponse: Sendable {
    /// Waits for the next event, and returns it as it is sent; nil ends the stream. Cancelled when nobody listens any more.
    package typealias Events = @Sendable () async -> ByteBuffer?

    case json(ByteBuffer)
    case events(Events)
    case refusal(status: Int, cause: String)
}
