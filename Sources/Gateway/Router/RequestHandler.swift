import KafkaProtocol

/// What serves one API. Each handler lives in a file of its own, which begins with its notes on versions.
protocol RequestHandler {
    associatedtype Message: RequestMessage
    associatedtype Answer: ResponseMessage

    /// What ApiVersions tells and the connection lets through.
    static var versions: ClosedRange<Int16> { get }

    /// Decides what its client may have of a request, and takes the rest out of the message.
    static func admit(_ message: inout Message, for access: Access) -> Admission<Answer>

    /// Takes a decoded request and answers it, now or in a later turn, exactly once (or closes the connection).
    static func handle(_ message: Message, _ request: Request, on core: GatewayCore)
}

extension RequestHandler {
    /// Decodes and handles. A body that does not decode says that the peer is no Kafka client or a broken one: the connection is closed.
    static func serve(_ request: Request, on core: GatewayCore) {
        var message: Message
        do throws(ProtocolError) {
            message = try Message.decode(prefixOf: request.body, version: request.version, limits: core.decodingLimits)
        } catch {
            return request.connection.close(CloseReason(error, decoding: request))
        }
        if core.authorizer != nil {
            switch admit(&message, for: core.access(of: request)) {
            case .served: break
            case .refused(let answer): return request.respond(answer)
            case .partly(let add): request.context.additions.append(AdditionToAnswer(add: add))
            }
        }
        handle(message, request, on: core)
    }
}
