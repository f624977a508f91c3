package import KafkaProtocol

/// Serves one API on one core. Its stored properties are the parts of the gateway that it uses.
///
/// Each handler has a file of its own, which begins with its notes on versions.
package protocol RequestHandler: SendableMetatype {
    associatedtype Message: RequestMessage
    associatedtype Answer: ResponseMessage

    /// The versions that ApiVersions advertises and the connection accepts.
    static var versions: ClosedRange<Int16> { get }

    /// How a single-address listener gets the request to its leader or coordinator. There is no default, so that a new API must decide.
    static var forwarding: ForwardingRule { get }

    /// Authorizes a request, and removes from the message what its client may not access.
    static func admit(_ message: inout Message, for access: Access) -> Admission<Answer>

    /// The request's event in the audit log; nil if it changes nothing, such as a dry run. There is no default, so that a new API must
    /// decide: a handler that never makes an administrative change conforms to ``Unaudited`` instead.
    static func change(in message: Message, _ scope: AuditScope) -> AuditedChange<Answer>?

    /// False for an ``Unaudited`` handler. No handler implements this.
    static var isAudited: Bool { get }

    /// Responds to a decoded request exactly once, now or in a later turn, or closes the connection.
    func handle(_ message: Message, _ request: Request)

    /// Decodes, authorizes and handles a request. No handler implements this. It is a requirement so that the compiler can specialise the
    /// default for each handler.
    func serve(_ request: Request, limits: DecodingLimits, accessControl: AccessControl)
}

extension RequestHandler where Self: Unaudited {
    package static var isAudited: Bool { false }

    package static func change(in message: Message, _ scope: AuditScope) -> AuditedChange<Answer>? { nil }
}

extension RequestHandler {
    package static var isAudited: Bool { true }

    package func serve(_ request: Request, limits: DecodingLimits, accessControl: AccessControl) {
        var message: Message
        do throws(ProtocolError) {
            message = try Message.decode(prefixOf: request.body, version: request.version, limits: limits)
        } catch {
            // The client is faulty, or is not a Kafka client.
            return request.connection.close(CloseReason(error, decoding: request))
        }
        // The event describes the whole message, and the response with its authorization errors.
        let audit = Self.isAudited ? Self.beginAudit(of: message, request, accessControl: accessControl) : nil
        if accessControl.isEnabled {
            switch Self.admit(&message, for: accessControl.access(of: request)) {
            case .served: break
            case .refused(let response):
                audit?.finish(with: response)
                return request.respond(response)
            case .partly(let add): request.context.additions.append(TypedResponseAddition(add: add))
            }
        }
        if let audit { request.context.additions.append(audit) }
        handle(message, request)
    }
}

/// Passes admitted requests to their handlers.
protocol RequestStarter: AnyObject {
    /// - Parameter isCharged: whether ``QuotaEnforcer/chargeArrival(of:)`` was called for the request already.
    func start(_ request: Request, isCharged: Bool)
}
