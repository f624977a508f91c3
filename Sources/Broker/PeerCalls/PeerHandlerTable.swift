import Coordination
package import Environment
package import NIOCore

/// Finds the handler of a request by its kind, decodes the request and encodes the response.
package struct PeerHandlerTable: Sendable {
    package typealias Respond<Call: PeerCall> = @Sendable (Call.Response) -> Void
    /// Responds at most once, on any thread.
    package typealias CallHandler<Call: PeerCall> = @Sendable (Call, _ sender: NodeID, @escaping Respond<Call>) -> Void
    package typealias NotificationHandler<Notification> = @Sendable (Notification, _ sender: NodeID) -> Void

    private struct Entry {
        /// The request as a log line names it.
        var subject: String
        /// The handler with its own type, for requests of this node, which are not encoded.
        var handler: any Sendable
        var handleBytes: @Sendable (ByteBuffer, NodeID, @escaping @Sendable (ByteBuffer) -> Void) throws(EntryCodingError) -> Void
    }

    private struct TypedCallHandler<Call: PeerCall>: Sendable { var run: CallHandler<Call> }
    private struct TypedNotificationHandler<Notification>: Sendable { var run: NotificationHandler<Notification> }

    private let environment: any NodeEnvironment
    private var entries: [UInt8: Entry] = [:]

    package init(_ environment: any NodeEnvironment) { self.environment = environment }

    package var kinds: [UInt8] { entries.keys.sorted() }

    /// - Parameter subject: names the request in the warning that it cannot be decoded.
    package mutating func add<Call: PeerCall>(_: Call.Type, _ subject: String = "a request", handler: @escaping CallHandler<Call>) {
        let entry = Entry(subject: subject, handler: TypedCallHandler<Call>(run: handler)) {
            bytes, sender, respond throws(EntryCodingError) in
            handler(try Call.decodeRequest(bytes), sender) { respond(Call.encodeResponse($0)) }
        }
        insert(entry, for: Call.kind)
    }

    /// - Parameter subject: names the notification in the warning that it cannot be decoded.
    package mutating func add<Notification: PeerNotification>(
        _: Notification.Type, _ subject: String = "a notification", handler: @escaping NotificationHandler<Notification>
    ) {
        let entry = Entry(subject: subject, handler: TypedNotificationHandler(run: handler)) { bytes, sender, _ throws(EntryCodingError) in
            handler(try Notification.decodeRequest(bytes), sender)
        }
        insert(entry, for: Notification.kind)
    }

    private mutating func insert(_ entry: Entry, for kind: UInt8) {
        let previous = entries.updateValue(entry, forKey: kind)
        invariant(previous == nil, "a request has one handler")
    }

    /// Handles another node's request. A request that cannot be decoded is logged, and gets no response.
    /// - Returns: false if the kind has no handler.
    package func handle(_ bytes: ByteBuffer, from sender: NodeID, respond: @escaping @Sendable (ByteBuffer) -> Void) -> Bool {
        guard let kind = bytes.getInteger(at: bytes.readerIndex, as: UInt8.self), let entry = entries[kind] else { return false }
        do throws(EntryCodingError) {
            try entry.handleBytes(bytes, sender, respond)
        } catch {
            environment.log(.warning, "cannot decode \(entry.subject) from node \(sender): \(error)")
        }
        return true
    }

    /// Handles a call that a node sends to itself.
    package func handleLocally<Call: PeerCall>(_ call: Call, on node: NodeID, respond: @escaping Respond<Call>) {
        guard let handler = entries[Call.kind]?.handler as? TypedCallHandler<Call> else { violated("every call has a handler") }
        handler.run(call, node, respond)
    }

    /// Handles a notification that a node sends to itself.
    package func handleLocally<Notification: PeerNotification>(_ notification: Notification, on node: NodeID) {
        guard let handler = entries[Notification.kind]?.handler as? TypedNotificationHandler<Notification> else {
            violated("every notification has a handler")
        }
        handler.run(notification, node)
    }
}
