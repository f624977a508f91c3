package import NIOCore

/// Answers what the web console's pages ask below `/console/api/`. It decides itself who is let in, since a browser brings the token only once.
package protocol ConsoleBackend: Sendable {
    /// The task of a GET is cancelled when nobody waits for the answer any more.
    func answer(_ request: ConsoleRequest) async -> ConsoleAnswer
}

/// A request to the console's API that no other site has made a browser send.
package struct ConsoleRequest: Sendable {
    /// The path after `/console/api/`.
    package var name: String
    /// Without escapes.
    package var query: [String: String]
    /// The JSON of a POST; nil for a GET.
    package var body: ByteBuffer?
    /// Whether server-sent events are asked for.
    package var wantsEvents: Bool
    /// The name by which the node was dialled, in lower case, without port and brackets.
    package var host: String
    package var authorization: String?
    /// What a login has returned.
    package var session: String?
    package var hasCertificate: Bool
}

package enum ConsoleAnswer: Sendable {
    /// Waits for the next event, and returns it as it is sent; nil ends the stream. Cancelled when nobody listens any more.
    package typealias Events = @Sendable () async -> ByteBuffer?

    case json(ByteBuffer)
    case events(Events)
    case refusal(status: Int, cause: String)
}
