public import Environment
public import KafkaProtocol
public import NIOCore

/// A request as it comes from a connection: the header read, the body not yet.
///
/// Whoever takes it owes exactly one ``Connection/answer(_:_:)`` or ``Connection/noAnswer(_:)`` for its slot, at once or in any later turn,
/// unless the connection closes first.
public struct Request {
    /// Lives on the core that serves this request: reach it from there only. From elsewhere, use ``ticket``.
    public let connection: Connection
    public let slot: AnswerSlot
    public let apiKey: ApiKey
    /// Within `server.versions(of: apiKey)`.
    public let version: Int16
    public let correlationID: Int32
    public let clientID: String?
    /// The bytes behind the header. Shares its storage with the read (up to 256 KiB) that brought it: copy out what is small and kept long.
    public let body: ByteBuffer
    public let receivedAt: Instant
    /// Who asks, and what it may cost.
    public let context: RequestContext

    /// The same request named so that other cores can hold it.
    public var ticket: RequestTicket { RequestTicket(connection: connection.id, slot: slot) }
}

extension Request {
    /// Answers with a message, in the request's version. It leaves when the answers before it have.
    ///
    /// A message that its form cannot carry closes the connection. Strings above Kafka's limit are shortened.
    public func respond(_ message: some ResponseMessage) {
        let message = context.additions.isEmpty ? message : context.additions.reduce(message) { $1.completed($0) }
        guard context.throttle > .zero, var throttled = message as? any ThrottledResponse else {
            return send(message)
        }
        throttled.throttleTimeMs = Int32(clamping: (context.throttle + .nanoseconds(999_999)).milliseconds)
        send(throttled)
    }

    private func send(_ message: some ResponseMessage) {
        guard connection.isOpen else { return }
        let connections = connection.coreConnections
        do {
            let frame = try message.frame(correlationId: correlationID, version: version, with: &connections.writer)
            connections.meter.answered(apiKey, receivedAt: receivedAt, error: connections.writer.firstError)
            if context.hasRefusedWork {
                connections.report(
                    .oversizedRequests, of: connection, "\(apiKey) names more than limits.connections.request-work-max allows")
            }
            connection.answer(slot, frame)
        } catch {
            connection.close(.server("cannot encode the response \(type(of: message)) v\(version): \(error)"))
        }
    }

    /// Answers with a frame made elsewhere, length prefix and header included.
    public func respond(frame: WireOutput) { connection.answer(slot, frame) }

    /// Ends the request without an answer (Produce with acks=0).
    public func respondNothing() {
        connection.coreConnections.meter.answered(apiKey, receivedAt: receivedAt)
        connection.noAnswer(slot)
    }
}

/// Names a request that waits for its answer, for whoever finds the answer on another core: sent there and back, it is redeemed with
/// ``CoreConnections/answer(_:_:)`` on ``ConnectionID/core``.
public struct RequestTicket: Hashable, Sendable {
    public let connection: ConnectionID
    public let slot: AnswerSlot

    public init(connection: ConnectionID, slot: AnswerSlot) {
        self.connection = connection
        self.slot = slot
    }
}
