import Environment
import Foundation
import NIOCore
import NIOHTTP1

/// What a page says.
struct AdminResponse: Sendable {
    var status: HTTPResponseStatus
    /// Without those of the connection.
    var headers: HTTPHeaders
    var body: ByteBuffer
    /// What follows in place of a body, until either side ends the connection.
    var events: ConsoleAnswer.Events?

    init(_ status: HTTPResponseStatus, _ type: String, _ body: ByteBuffer) {
        self.status = status
        headers = ["Content-Type": type, "Cache-Control": "no-store"]
        self.body = body
    }

    /// A line for people and probes.
    static func text(_ status: HTTPResponseStatus, _ line: String) -> AdminResponse {
        AdminResponse(status, "text/plain; charset=utf-8", ByteBuffer(string: line + "\n"))
    }

    /// That a page is there and takes something else is no "not found" (RFC 9110, 15.5.6).
    static func takesOnly(_ methods: [HTTPMethod]) -> AdminResponse {
        let allowed = methods.map(\.rawValue).joined(separator: ", ")
        var refusal = text(.methodNotAllowed, "this page accepts only \(allowed)")
        refusal.headers.add(name: "Allow", value: allowed)
        return refusal
    }

    /// A page in the text format of Prometheus.
    static func metrics(_ page: ByteBuffer) -> AdminResponse { AdminResponse(.ok, "text/plain; version=0.0.4; charset=utf-8", page) }

    /// Keys in order of name, for eyes and for `jq`.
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
