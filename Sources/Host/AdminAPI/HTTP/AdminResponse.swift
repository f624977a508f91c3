import Environment
import Foundation
import NIOCore
import NIOHTTP1

/// The response to an admin request.
struct AdminResponse: Sendable {
    var status: HTTPResponseStatus
    /// Excludes the headers that ``AdminConnection`` adds.
    var headers: HTTPHeaders
    var body: ByteBuffer
    /// An event stream that replaces the body. It runs until either side ends it.
    var events: ConsoleResponse.Events?

    init(_ status: HTTPResponseStatus, _ type: String, _ body: ByteBuffer) {
        self.status = status
        headers = ["Content-Type": type, "Cache-Control": "no-store"]
        self.body = body
    }

    /// A plain text response.
    static func text(_ status: HTTPResponseStatus, _ line: String) -> AdminResponse {
        AdminResponse(status, "text/plain; charset=utf-8", ByteBuffer(string: line + "\n"))
    }

    /// Status 405, for a page that exists but does not support the method (RFC 9110, 15.5.6).
    static func takesOnly(_ methods: [HTTPMethod]) -> AdminResponse {
        let allowed = methods.map(\.rawValue).joined(separator: ", ")
        var refusal = text(.methodNotAllowed, "this page accepts only \(allowed)")
        refusal.headers.add(name: "Allow", value: allowed)
        return refusal
    }

    /// A page in the text format of Prometheus.
    static func metrics(_ page: ByteBuffer) -> AdminResponse { AdminResponse(.ok, "text/plain; version=0.0.4; charset=utf-8", page) }

    /// Pretty-printed JSON with sorted keys.
    static func json(_ value: some Encodable) -> AdminResponse {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
        do {
            var body = ByteBuffer(bytes: try encoder.encode(value))
            body.writeString("\n")
            return AdminResponse(.ok, "application/json", body)
        } catch {
            violated("a report about the node must be encodable as JSON: \(error)")
        }
    }
}
