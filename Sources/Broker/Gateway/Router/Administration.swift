package import AdminProtocol
package import Authorization
import Environment
package import KafkaMessages
import KafkaProtocol

/// Serves one operation of MartletAdmin on one core.
package protocol AdminHandler: SendableMetatype {
    associatedtype Operation: AdminOperation

    /// There is no default, so that a new operation must decide.
    static var access: OperationAccess { get }

    /// Like ``RequestHandler/change(in:_:)``.
    func change(in operation: Operation) -> AuditedChange<Operation.Reply>?

    /// Calls `respond` exactly once, on this core, now or in a later turn.
    func handle(_ operation: Operation, _ request: Request, respond: @escaping (Operation.Reply) -> Void)
}

extension AdminHandler where Self: Unaudited {
    package func change(in operation: Operation) -> AuditedChange<Operation.Reply>? { nil }
}

/// The ACLs that an operation needs.
package enum OperationAccess: Sendable {
    case onCluster(AccessOperation)
    /// They depend on the operation's fields, or a denied client still gets a reply.
    case checkedByHandler
}

/// One operation of MartletAdmin, and how its handler is created from the parts of a core.
package struct AdminRoute: Sendable {
    fileprivate let name: String
    fileprivate let makeEndpoint: @Sendable (GatewayCore) -> (any EncodedAdminEndpoint)?

    /// - Parameter makeHandler: returns nil if the node's settings disable the operation.
    package init<Handler: AdminHandler>(_ makeHandler: @escaping @Sendable (GatewayCore) -> Handler?) {
        name = Handler.Operation.name
        makeEndpoint = { core in
            guard let handler = makeHandler(core) else { return nil }
            return AdminEndpoint(accessControl: core.accessControl, access: Handler.access, change: handler.change, handle: handler.handle)
        }
    }
}

private protocol EncodedAdminEndpoint {
    func serve(_ message: MartletAdminRequest, _ request: Request, limits: DecodingLimits)
}

/// The only way to a handler, so that both forms of an operation are authorized and audited alike.
package struct AdminEndpoint<Operation: AdminOperation>: EncodedAdminEndpoint {
    fileprivate let accessControl: AccessControl
    fileprivate let access: OperationAccess
    fileprivate let change: (Operation) -> AuditedChange<Operation.Reply>?
    fileprivate let handle: (Operation, Request, @escaping (Operation.Reply) -> Void) -> Void

    package func perform(_ operation: Operation, _ request: Request, done: @escaping (Result<Operation.Reply, AdminRefusal>) -> Void) {
        let audit = accessControl.auditScope(of: request).flatMap { scope in
            change(operation).map { PendingChange($0, action: Operation.name, of: request, scope, accessControl: accessControl) }
        }
        if case .onCluster(let needed) = access, !accessControl.access(of: request).allowsOnCluster(needed) {
            audit?.deny()
            return done(.failure(AdminRefusal(.clusterAuthorizationFailed, nil)))
        }
        handle(operation, request) { reply in
            audit?.finish(with: reply)
            done(.success(reply))
        }
    }

    fileprivate func serve(_ message: MartletAdminRequest, _ request: Request, limits: DecodingLimits) {
        do {
            let operation = try Operation.decode(prefixOf: message.body, version: 0, limits: limits)
            perform(operation, request) { request.respond(MartletAdminResponse($0)) }
        } catch {
            request.connection.close(CloseReason(error, decoding: request))
        }
    }
}

/// MartletAdmin, v0: passes each operation to the handler that was registered for it.
package struct Administration: RequestHandler, Unaudited {
    package static let versions = MartletAdminRequest.versions
    package static let forwarding = ForwardingRule.never

    private var endpoints: [String: any EncodedAdminEndpoint] = [:]
    private let limits: DecodingLimits

    init(_ routes: [AdminRoute], of core: GatewayCore, limits: DecodingLimits) {
        invariant(Set(routes.map(\.name)).count == routes.count, "an operation must have only one handler")
        self.limits = limits
        for route in routes { endpoints[route.name] = route.makeEndpoint(core) }
    }

    /// Nil if this node does not serve the operation.
    package func endpoint<Operation: AdminOperation>(of _: Operation.Type) -> AdminEndpoint<Operation>? {
        endpoints[Operation.name] as? AdminEndpoint<Operation>
    }

    /// Each endpoint authorizes and audits its own operation.
    package static func admit(_ message: inout MartletAdminRequest, for access: Access) -> Admission<MartletAdminResponse> { .served }

    package func handle(_ message: MartletAdminRequest, _ request: Request) {
        guard let endpoint = endpoints[message.operation] else {
            return request.respond(MartletAdminResponse.with { $0.errorCode = AdminRefusal.unsupported.code })
        }
        endpoint.serve(message, request, limits: limits)
    }
}
