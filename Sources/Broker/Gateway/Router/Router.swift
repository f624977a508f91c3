import Environment
package import KafkaProtocol

/// One API: its versions, its forwarding, and how its handler is created from the parts of a core.
package struct Route: Sendable {
    let apiKey: ApiKey
    let versions: ClosedRange<Int16>
    let forwarding: ForwardingRule
    fileprivate let makeHandler: @Sendable (GatewayCore) -> any RequestHandler

    package init<Handler: RequestHandler>(_ makeHandler: @escaping @Sendable (GatewayCore) -> Handler) {
        apiKey = Handler.Answer.apiKey
        versions = Handler.versions
        var forwarding = Handler.forwarding
        if Handler.isAudited { forwarding.audit = { Handler.auditForwarded($0, $1, accessControl: $2) } }
        self.forwarding = forwarding
        self.makeHandler = { makeHandler($0) }
    }
}

/// The APIs that a node serves. The ApiVersions response and the check of each request's version both come from here.
package struct Router: Sendable {
    /// Indexed by API key; nil: the API is not served.
    private let routesByKey: [Route?]
    let adminRoutes: [AdminRoute]

    package init(_ routes: [Route], adminRoutes: [AdminRoute]) {
        self.adminRoutes = adminRoutes
        var routesByKey = [Route?](repeating: nil, count: Int(ApiKey.allCases.map(\.rawValue).max() ?? 0) + 1)
        for route in routes {
            invariant(routesByKey[Int(route.apiKey.rawValue)] == nil, "an API must have only one handler")
            routesByKey[Int(route.apiKey.rawValue)] = route
        }
        self.routesByKey = routesByKey
    }

    /// In order of API key.
    var routes: [Route] { routesByKey.compactMap(\.self) }

    /// nil: the API is not served.
    package func versions(of apiKey: ApiKey) -> ClosedRange<Int16>? { routesByKey[Int(apiKey.rawValue)]?.versions }

    /// nil: the API is not served.
    func forwarding(of apiKey: ApiKey) -> ForwardingRule? { routesByKey[Int(apiKey.rawValue)]?.forwarding }

    /// The handlers of one core, indexed by API key.
    func makeHandlers(from core: GatewayCore) -> [(any RequestHandler)?] { routesByKey.map { $0?.makeHandler(core) } }
}
