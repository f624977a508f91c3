package import Environment
package import KafkaProtocol
package import NIOCore

/// A request whose header is decoded and whose body is not.
///
/// Its handler must call ``Connection/respond(_:_:)`` or ``Connection/noAnswer(_:)`` exactly once for its slot, in this turn or a later
/// one, unless the connection closes first.
package struct Request {
    /// Use it only on the core that serves this request. Other threads use ``ticket``.
    package let connection: Connection
    package let slot: ResponseSlot
    package let apiKey: ApiKey
    /// Whether this is a MartletAdmin request. Its ``apiKey`` is then `MartletAdmin.treatedAs`.
    let isAdministration: Bool
    /// Within `server.versions(of: apiKey)`.
    package let version: Int16
    package let correlationID: Int32
    package let clientID: String?
    /// The bytes after the header. They share storage with a socket read of up to 256 KiB, so copy small values that are kept for long.
    package let body: ByteBuffer
    package let receivedAt: Instant
    /// The client's identity and the request's budgets.
    package let context: RequestContext

    /// Identifies the request to other cores.
    package var ticket: RequestTicket { RequestTicket(connection: connection.id, slot: slot) }
}

extension Request {
    /// Encodes a response in the request's version. It is sent after all earlier responses.
    ///
    /// A message that cannot be encoded closes the connection. Strings above Kafka's limit are shortened.
    package func respond(_ message: some ResponseMessage) {
        guard connection.isOpen else {
            // A client that has hung up may still have changed something.
            if context.additions.contains(where: \.isAudit) { _ = completed(message) }
            return
        }
        let connections = connection.coreConnections
        send(Self.encode(completed(message), id: responseID, version: version, with: &connections.writer))
    }

    /// Like ``respond(_:)`` for a very large response. A worker thread adds the bulk of it with `fill`, and encodes it.
    func respond<Message: ResponseMessage>(
        _ message: Message, on workers: RequestWorkers, filling fill: @escaping @Sendable (inout Message) -> Void
    ) {
        guard connection.isOpen else { return }
        let abandonment = connection.workerResponses.begin()
        workers.run(for: self, isLarge: true) { [message = completed(message), id = responseID, version] () -> Encoded? in
            guard !abandonment.isSet else { return nil }
            var message = message
            fill(&message)
            var writer = WireWriter(capacity: 4096)
            writer.shortensStrings = true
            return Self.encode(message, id: id, version: version, with: &writer)
        } done: { encoded, _ in
            connection.workerResponses.end()
            if let encoded, connection.isOpen { send(encoded) }
        }
    }

    private var responseID: Int32 { connection.isForwarded && context.isInDoubt ? ForwardingChannel.correlationInDoubt : correlationID }

    /// Adds the authorization errors and the throttle time, and records a change in the audit log.
    private func completed<Message: ResponseMessage>(_ message: Message) -> Message {
        let message = context.additions.isEmpty ? message : context.additions.reduce(message) { $1.completed($0) }
        guard context.throttle > .zero, var throttled = message as? any ThrottledResponse else { return message }
        throttled.throttleTimeMs = Int32(clamping: (context.throttle + .nanoseconds(999_999)).milliseconds)
        return throttled as? Message ?? message
    }

    private enum Encoded: Sendable {
        case frame(WireOutput, firstError: ErrorCode)
        case failure(String)
    }

    private static func encode(_ message: some ResponseMessage, id: Int32, version: Int16, with writer: inout WireWriter) -> Encoded {
        do {
            let frame = try message.frame(correlationId: id, version: version, with: &writer)
            return .frame(frame, firstError: writer.firstError)
        } catch {
            return .failure("cannot encode the response \(type(of: message)) v\(version): \(error)")
        }
    }

    private func send(_ encoded: Encoded) {
        let connections = connection.coreConnections
        switch encoded {
        case .frame(let frame, let firstError):
            // The entry node counts a forwarded request.
            if !connection.isForwarded { connections.meter.answered(apiKey, receivedAt: receivedAt, error: firstError) }
            if context.hasRefusedWork {
                connections.report(
                    .oversizedRequests, of: connection, "\(apiKey) names more than limits.connections.request-work-max allows")
            }
            connection.respond(slot, frame)
        case .failure(let reason): connection.close(.server(reason))
        }
    }

    /// Responds with an encoded frame, length prefix and header included.
    package func respond(frame: WireOutput) { connection.respond(slot, frame) }

    /// Ends the request without a response (Produce with acks=0).
    package func respondNothing() {
        connection.coreConnections.meter.answered(apiKey, receivedAt: receivedAt)
        connection.noAnswer(slot)
    }
}

/// Identifies a pending request across cores. To respond, pass it to ``CoreConnections/respond(_:_:)`` on ``ConnectionID/core``.
package struct RequestTicket: Hashable, Sendable {
    package let connection: ConnectionID
    package let slot: ResponseSlot

    package init(connection: ConnectionID, slot: ResponseSlot) {
        self.connection = connection
        self.slot = slot
    }
}
