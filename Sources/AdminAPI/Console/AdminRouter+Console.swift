import CConsoleFiles
import Foundation
import Gateway
import NIOCore
import NIOHTTP1
import Node

// The HTTP of the web console: its files, and what keeps other sites away from its API.

extension AdminRouter {
    private static let types: [Substring: String] = [
        "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
    ]

    /// Nothing comes from other hosts, nothing inline is run, and the browser itself refuses to make markup of a string.
    private static let guards: HTTPHeaders = [
        "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
            + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
        "X-Content-Type-Options": "nosniff",
        "Referrer-Policy": "no-referrer",
        "Cross-Origin-Resource-Policy": "same-origin",
    ]

    /// Browsers are known by asking for XHTML: Java's HTTP client asks for HTML, too.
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
            let response = AdminResponse(await console.answer(call))
            // If it is cancelled there has been an answer, and the loop may have ended since.
            if !Task.isCancelled { guarded(response) }
        }
        // A page ends when nobody waits for it. A change does not: it must not be left half made, or without its line in the log.
        if request.method == .GET { answered.futureResult.whenComplete { _ in work.cancel() } }
    }

    /// For everybody: the files are the same on every node, and one of them asks for the token.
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
        // Another site cannot send this type without asking first (CORS), which nobody here answers.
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
            guard let value = String(pair.dropFirst(key.count + 1)).replacing("+", with: " ").removingPercentEncoding else { return nil }
            if !value.isEmpty { query[String(key)] = value }
        }
        self.init(
            name: name, query: query, body: request.method == .POST ? request.body : nil, wantsEvents: request.accepts("text/event-stream"),
            host: request.host, authorization: request.authorization, session: request.headers.first(name: "Martlet-Session"),
            hasCertificate: request.hasCertificate)
    }
}

extension AdminResponse {
    /// The address is relative, so that it holds behind a proxy that adds to the path.
    static var toConsole: AdminResponse {
        var response = text(.found, "the console is at \(AdminPage.console)")
        response.headers.add(name: "Location", value: ".\(AdminPage.console)")
        return response
    }

    fileprivate init(_ answer: ConsoleAnswer) {
        switch answer {
        case .json(let body): self.init(.ok, "application/json", body)
        case .refusal(let status, let cause):
            self = .text(HTTPResponseStatus(statusCode: status), cause)
            if self.status == .unauthorized { headers.add(name: "WWW-Authenticate", value: "Bearer") }
        case .events(let next):
            self.init(.ok, "text/event-stream", ByteBuffer())
            // nginx would else keep events until its buffer is full.
            headers.add(name: "X-Accel-Buffering", value: "no")
            events = next
        }
    }
}
