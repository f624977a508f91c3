package import Coordination
package import Environment
package import NIOCore

/// A message that one node sends to another: a ``PeerCall`` or a ``PeerNotification``.
package protocol PeerRequest: PeerValue {
    /// The first byte of the encoded request.
    static var kind: UInt8 { get }
}

/// A request that gets no response.
package protocol PeerNotification: PeerRequest {}

/// A request that gets at most one response.
package protocol PeerCall: PeerRequest {
    associatedtype Response: Sendable
    associatedtype ResponseEncoding: FieldEncoding where ResponseEncoding.Value == Response

    /// Whether the response begins with the kind. An older release passes an unknown request to its controller, and the kind tells the
    /// controller's response apart from a real one.
    static var responseRepeatsKind: Bool { get }
    /// Whether the caller gets nil as soon as the other node becomes unresponsive, so that it can turn to another node.
    static var failsWithNode: Bool { get }
}

extension PeerRequest {
    /// The kind and the fields.
    package func encodedRequest() -> ByteBuffer {
        var writer = EntryWriter(capacity: 64)
        writer.int(Self.kind)
        write(to: &writer)
        return writer.buffer
    }

    package static func decodeRequest(_ bytes: ByteBuffer) throws(EntryCodingError) -> Self {
        var reader = EntryReader(bytes)
        try expectKind(in: &reader)
        return try Self(from: &reader)
    }

    fileprivate static func expectKind(in reader: inout EntryReader) throws(EntryCodingError) {
        let found = try reader.int(UInt8.self)
        guard found == kind else { throw EntryCodingError(description: "unexpected message kind \(found)") }
    }
}

extension PeerCall {
    package static func encodeResponse(_ response: Response) -> ByteBuffer {
        var writer = EntryWriter(capacity: 16)
        if responseRepeatsKind { writer.int(kind) }
        ResponseEncoding.write(response, to: &writer)
        return writer.buffer
    }

    package static func decodeResponse(_ bytes: ByteBuffer) throws(EntryCodingError) -> Response {
        var reader = EntryReader(bytes)
        if responseRepeatsKind { try expectKind(in: &reader) }
        return try ResponseEncoding.read(from: &reader)
    }
}

/// Sends calls and notifications to the nodes of the cluster. Any thread.
package protocol PeerClient: Sendable {
    /// - Parameter done: called at most once, on any thread. It gets nil if the response cannot be decoded, as happens when the node's
    ///   release does not know the call, and as ``PeerCall/failsWithNode`` describes. There is no timeout: the caller sets its own.
    /// - Returns: cancels the call. A caller that stops waiting must call it.
    func send<Call: PeerCall>(_ call: Call, to node: NodeID, done: @escaping @Sendable (Call.Response?) -> Void) -> @Sendable () -> Void

    /// The notification may be lost.
    func notify(_ node: NodeID, of notification: some PeerNotification)
}

/// The client of a gateway that has no node around it: every call fails at once.
package struct DetachedPeerClient: PeerClient {
    package init() {}

    package func send<Call: PeerCall>(
        _ call: Call, to node: NodeID, done: @escaping @Sendable (Call.Response?) -> Void
    ) -> @Sendable () -> Void {
        done(nil)
        return {}
    }

    package func notify(_ node: NodeID, of notification: some PeerNotification) {}
}
