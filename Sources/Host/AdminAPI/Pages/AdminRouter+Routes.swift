import Gateway
import Metrics
import NIOCore
import NIOHTTP1
import Node

// Routes each request to its page.

extension AdminRouter {
    /// Always responds, on the admin event loop, even if the node's cores stall or stop.
    /// - Parameter promise: lets the caller stop waiting, by completing the promise itself.
    func answer(_ request: AdminRequest, promise: EventLoopPromise<AdminResponse>? = nil) -> EventLoopFuture<AdminResponse> {
        let answered = promise ?? loop.makePromise(of: AdminResponse.self)
        let page = AdminPage(path: request.path)
        // The first response wins: the page's, or this timeout's.
        let patience = loop.scheduleTask(in: TimeAmount(limits.answerMax + (page?.delayMax ?? .zero))) {
            answered.succeed(.text(.serviceUnavailable, "the node's cores have not responded for \(self.limits.answerMax)"))
        }
        if request.authorization != nil, !access.admits(authorization: request.authorization, hasCertificate: request.hasCertificate) {
            audit?.record(AuditEvent(authentication: "Bearer", of: request.auditedClient, refusal: "the admin token is wrong"))
        }
        if request.isForConsole { serveConsole(request, answered) } else { respond(to: request, page) { answered.succeed($0) } }
        return answered.futureResult.map { response in
            patience.cancel()
            let name = request.isForConsole ? AdminPage.console : page?.rawValue ?? "unknown"
            let dimensions = [("page", name), ("status", "\(response.status.code)")]
            Counter(label: "martlet_admin_requests_total", dimensions: dimensions).increment()
            return response
        }
    }

    private func respond(to request: AdminRequest, _ page: AdminPage?, _ reply: @escaping @Sendable (AdminResponse) -> Void) {
        if leadsToConsole(request) { return reply(.toConsole) }
        // [unknown_host_name] Without a token or TLS, the admin port rejects unknown host names, to prevent DNS rebinding. Remedy: Use the
        // node's address or advertised name, also as a reverse proxy's `Host`, or set `admin.token`.
        guard hosts?.admits(request.host, to: page) ?? true else {
            return reply(
                .text(
                    .forbidden,
                    "this node is not known as \(request.host): use its address or its advertised name, or set admin.token [unknown_host_name]"
                ))
        }
        guard access.exempts(page) || access.admits(authorization: request.authorization, hasCertificate: request.hasCertificate)
        else {
            var refusal = AdminResponse.text(
                .unauthorized, "authentication required (Authorization: Bearer TOKEN): send the token from \(access.tokenSource)")
            refusal.headers.add(name: "WWW-Authenticate", value: "Bearer")
            return reply(refusal)
        }
        guard let page else {
            let asked = "\(request.method.rawValue) \(request.path)"
            return reply(.text(.notFound, "\(asked): there is no such page; the pages are:\n\(AdminPage.list)"))
        }
        guard page.methods.contains(request.method) else { return reply(.takesOnly(page.methods)) }
        // Probes, metrics and the status remain, so that an operator can see what is wrong.
        let isRevealing = [.group, .connections, .settings, .dynamicSettings, .logs].contains(page)
        if isRevealing, let shortfall = stage.running?.node.gateway.securityShortfall {
            return reply(.text(.serviceUnavailable, shortfall.refusal))
        }
        switch page {
        case .overview: reply(.text(.ok, AdminPage.list))
        case .live: checkLife(reply)
        case .ready where request.query == "in-sync": checkInSync(reply)
        case .ready: reply(readiness(needsLeaders: request.query != "partial"))
        case .metrics: scrape(hidesNames: access.hidesNames(authorization: request.authorization), reply)
        case .status: showStatus(reply)
        case .group: showGroup(at: request.path, reply)
        case .connections: showConnections(reply)
        case .raft: showRaft(all: request.query == "all", reply)
        case .settings: reply(.text(.ok, settings.joined(separator: "\n")))
        case .dynamicSettings: whileRunning(reply) { reply(.text(.ok, DynamicSettingsPage.text(of: $0.gateway.metadata.current))) }
        case .logs: reply(AdminResponse(.ok, "text/plain; charset=utf-8", ByteBuffer(string: recentLog.text)))
        case .cpuProfile: ProfilePage.respond(.cpu, query: request.query, on: loop, reply)
        case .memoryProfile: ProfilePage.respond(.memory, query: request.query, on: loop, reply)
        case .logLevel where request.method == .PUT:
            let response = changeLogLevel(request)
            var event = AuditEvent(.change, "SetLogLevel", by: request.auditedClient)
            let status = Int(response.status.code)
            let details = status < 300 ? ["level=\(logLevel.level.name)"] : []
            event.add("log", "", .init(httpStatus: status), error: status < 300 ? nil : "HTTP \(status)", details)
            audit?.record(event)
            reply(response)
        case .logLevel: reply(.text(.ok, logLevel.level.name))
        case .bootstrap: reply(requestInit(authorization: request.authorization))
        }
    }
}

extension AdminRequest {
    /// The admin port has no users.
    fileprivate var auditedClient: AuditEvent.Client { .init("\(Principal.anonymous)", at: address, on: "admin") }
}
