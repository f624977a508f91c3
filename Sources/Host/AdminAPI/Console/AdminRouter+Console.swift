import CConsoleFiles
import Foundation
import Gateway
import NIOCore
import NIOHTTP1
import Node
import TextCoding

// Serves the web console's files, and protects its API from cross-site requests.

extension AdminRouter {
    private static let types: [Substring: String] = [
        "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
    ]

    /// Security headers: no resources from other hosts, no inline scripts, and no markup built from strings (Trusted Types).
    private static let guards: HTTPHeaders = [
        "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
        "X-Content-Type-Options": "nosniff",
        "Referrer-Policy": "no-referrer",
        "Cross-Origin-Resource-Policy": "same-origin",
    ]

    /// Whether to redirect to the console. Browsers are detected by accepting XHTML, because Java's HTTP client also accepts HTML.
    func leadsToConsole(_ request: AdminRequest) -> Bool {
        guard console != nil, request.method == .GET else { return false }
        return request.path == "/console" || request.path == "/" && request.accepts("application/xhtml+xml")
    }

    func serveConsole(_ request: AdminRequest, _ answered: EventLoopPromise<AdminResponse>) {
        guard let console else { return answered.succeed(.text(.notFound, "the console is disabled: console.listener=off")) }
        let guarded: @Sendable (AdminResponse) -> Void = {
            var response = $0
            response.headers.add(contentsOf: Self.guards)
            answered.succeed(response)
        }
        let name = request.path.dropFirst(AdminPage.console.count)
        let isCall = name.hasPrefix("api/")
        let methods: [HTTPMethod] = isCall ? [.GET, .POST] : [.GET, .HEAD]
        guard methods.contains(request.method) else { return guarded(.takesOnly(methods)) }
        guard isCall else { return guarded(Self.file(name.isEmpty ? "index.html" : String(name))) }
        if let refusal = refusal(ofCall: request) { return guarded(refusal) }
        if let shortfall = stage.running?.node.gateway.securityShortfall { return guarded(.text(.serviceUnavailable, shortfall.refusal)) }
        guard let call = ConsoleRequest(String(name.dropFirst("api/".count)), request) else {
            return guarded(.text(.badRequest, "the query has percent escapes that are not valid UTF-8"))
        }
        let work = Task {
            let response = AdminResponse(await console.respond(call))
            // After cancellation a response already exists, and the event loop may have shut down.
            if !Task.isCancelled { guarded(response) }
        }
        // Cancel a GET that is no longer awaited. A POST runs to completion, so that its change is never partial or unlogged.
        if request.method == .GET { answered.futureResult.whenComplete { _ in work.cancel() } }
    }

    /// Needs no authentication: the files are the same on every node, and include the login page.
    private static func file(_ name: String) -> AdminResponse {
        guard let text = martlet_console_file(name), let type = name.split(separator: ".").last.flatMap({ types[$0] }) else {
            return .text(.notFound, "the console has no file \(name)")
        }
        return AdminResponse(.ok, "\(type); charset=utf-8", ByteBuffer(bytes: UnsafeRawBufferPointer(start: text, count: strlen(text))))
    }

    private func refusal(ofCall request: AdminRequest) -> AdminResponse? {
        guard request.headers["Sec-Fetch-Site"].allSatisfy({ $0 == "same-origin" || $0 == "none" }) else {
            return .text(.forbidden, "the console rejects requests from pages of other sites")
        }
        guard request.method == .POST else { return nil }
        // Another site can send this type only after a CORS preflight, which this server never approves.
        guard request.headers.first(name: "Content-Type")?.lowercased().hasPrefix("application/json") == true else {
            return .text(.unsupportedMediaType, "the console requires Content-Type: application/json")
        }
        guard request.body.readableBytes <= limits.consoleBodyBytesMax else {
            return .text(.payloadTooLarge, "the console accepts at most \(limits.consoleBodyBytesMax) bytes in a request")
        }
        return nil
    }
}

extension AdminRequest {
    fileprivate func accepts(_ type: String) -> Bool { headers[canonicalForm: "Accept"].contains { $0.hasPrefix(type) } }
}

extension ConsoleRequest {
    /// Nil if the query cannot be read.
    fileprivate init?(_ name: String, _ request: AdminRequest) {
        var query: [String: String] = [:]
        for pair in (request.query ?? "").split(separator: "&") {
            let key = pair.prefix { $0 != "=" }
            guard let value = PercentEncoding.decode(pair.dropFirst(key.count + 1), plusIsSpace: true) else { return nil }
            if !value.isEmpty { query[String(key)] = value }
        }
        self.init(
            name: name, query: query, body: request.method == .POST ? request.body : nil, wantsEvents: request.accepts("text/event-stream"),
            host: request.host, authorization: request.authorization, session: request.headers.first(name: "Martlet-Session"),
            hasCertificate: request.hasCertificate, address: request.address)
    }
}

extension AdminResponse {
    /// The location is relative, so that it works behind a proxy that adds a path prefix.
    static var toConsole: AdminResponse {
        var response = text(.found, "the console is at \(AdminPage.console)")
        response.headers.add(name: "Location", value: ".\(AdminPage.console)")
        return response
    }

    fileprivate init(_ response: ConsoleResponse) {
        switch response {
        case .json(let body): self.init(.ok, "application/json", body)
        case .refusal(let status, let cause):
            self = .text(HTTPResponseStatus(statusCode: status), cause)
            if self.status == .unauthorized { headers.add(name: "WWW-Authenticate", value: "Bearer") }
        case .events(let next):
            self.init(.ok, "text/event-stream", ByteBuffer())
            // Otherwise nginx holds events back until its buffer is full.
            headers.add(name: "X-Accel-Buffering", value: "no")
            events = next
        }
    }
}
