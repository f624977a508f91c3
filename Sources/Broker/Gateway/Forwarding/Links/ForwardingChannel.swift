import DequeModule
import Environment
package import KafkaProtocol
import NIOCore
import Replication

/// The result of a forwarded request.
package struct ForwardedReply<Response> {
    /// Nil if the channel has ended first.
    package var response: Response?
    /// Whether the request may have taken effect although it has no response, or its response says that the node does not lead.
    var isInDoubt: Bool
}

/// The entry node's end of a channel: a Kafka connection to a serving node on behalf of one client. Confined to its core.
package final class ForwardingChannel: ChannelEnd {
    /// Forwarded requests have the correlation id 0. The serving node responds with this one instead if the request is in doubt, because
    /// Kafka's error codes do not tell a rejected request from one with an unknown outcome.
    static let correlationInDoubt: Int32 = 1

    /// A channel may always have this many bytes of requests at the serving node, so that heartbeats, commits and fetches do not wait for
    /// the batches of other clients.
    private static let freeBytes = 16 << 10

    private let id: UInt64
    private weak var link: ForwardingLink?
    private unowned let connections: CoreConnections
    private var splitter = FrameSplitter()
    private let share: ClientShare
    /// The requests without a response. `done` gets the response frame.
    private var pending = Deque<(bytes: Int, done: (ForwardedReply<ByteBuffer>) -> Void)>()
    /// The frames of the last requests in `pending`, which wait for room on the link.
    private var unsent = Deque<WireOutput>()
    private var bytesUnanswered = 0 {
        didSet { link?.charge(max(bytesUnanswered, Self.freeBytes) - max(oldValue, Self.freeBytes)) }
    }

    init(on link: ForwardingLink, for connection: Connection) {
        id = link.makeChannelID()
        self.link = link
        connections = connection.coreConnections
        share = connection.memory.share
        link.add(self, as: id)
        let client = ForwardedClient(
            remote: connection.remote, listener: connection.listener.rawValue, principalType: connection.principal.type,
            principalName: connection.principal.name, softwareName: connection.clientSoftware?.name ?? "",
            softwareVersion: connection.clientSoftware?.version ?? "")
        link.send(.open(channel: id, client))
    }

    package var isOpen: Bool { link != nil }

    var hasPendingRequests: Bool { !pending.isEmpty }

    var hasUnsentRequests: Bool { !unsent.isEmpty }

    /// Sends a request over the open channel, as soon as the link has room for it.
    /// - Parameter done: called in the order of the requests, unless ``close(isByClient:hasFetched:)`` is called first.
    package func send<Message: RequestMessage>(
        _ message: Message, version: Int16, clientID: String?, done: @escaping (ForwardedReply<Message.Response>) -> Void
    ) {
        let encoded: WireOutput
        do throws(ProtocolError) {
            encoded = try message.frame(correlationId: 0, clientId: clientID, version: version, with: &connections.writer)
        } catch {
            connections.environment.log(.warning, "cannot encode \(Message.apiKey) v\(version) to forward it: \(error)")
            return done(ForwardedReply(response: nil, isInDoubt: false))
        }
        let headerBytes = Message.apiKey.responseHeaderVersion(version) >= 1 ? 5 : 4
        let decode: (ForwardedReply<ByteBuffer>) -> Void = { [unowned connections] reply in
            guard var body = reply.response else { return done(ForwardedReply(response: nil, isInDoubt: reply.isInDoubt)) }
            body.moveReaderIndex(forwardBy: min(headerBytes, body.readableBytes))
            let response: Message.Response
            do throws(ProtocolError) {
                response = try Message.Response.decode(body, version: version)
            } catch {
                connections.environment.log(.warning, "cannot decode the response to a forwarded \(Message.apiKey) v\(version): \(error)")
                return done(ForwardedReply(response: nil, isInDoubt: true))
            }
            done(ForwardedReply(response: response, isInDoubt: reply.isInDoubt))
        }
        pending.append((encoded.count, decode))
        unsent.append(encoded)
        if let link, unsent.count == 1, !sendNext(isItsTurn: !link.hasWaitingChannels) { link.awaitRoom(self) }
    }

    /// - Returns: whether the first unsent request was sent.
    func sendNext(isItsTurn: Bool) -> Bool {
        guard let link, let next = unsent.first else { return false }
        let isFree = bytesUnanswered + next.count <= Self.freeBytes
        guard isFree || isItsTurn && link.hasRoom(forSmallClient: connections.budget.holdsLittle(share)) else { return false }
        // Joining copies the batches. The leader writes offsets into the bytes that it gets, and a retry needs the originals.
        guard let frame = unsent.removeFirst().joined() else { violated("a request must be in memory") }
        bytesUnanswered += next.count
        link.send(.data(channel: id, frame))
        return true
    }

    /// Closes the channel, and drops its pending requests.
    package func close(isByClient: Bool = false, hasFetched: Bool = false) {
        bytesUnanswered = 0
        unsent = []
        link.take()?.close(id, isByClient: isByClient, hasFetched: hasFetched)
        pending.removeAll()
    }

    // MARK: - ChannelEnd

    func received(_ bytes: ByteBuffer) {
        splitter.append(bytes)
        while isOpen {
            let step = splitter.next(frameBytesMax: Int(Int32.max))
            if case .needsBytes = step { return }
            guard case .frame(let frame) = step, pending.count > unsent.count, let request = pending.popFirst() else {
                connections.environment.log(.warning, "a serving node has sent bytes that are not the response to a forwarded request")
                link?.close(id)
                return ended(.broken)
            }
            let correlationID = frame.getInteger(at: frame.readerIndex, as: Int32.self)
            bytesUnanswered -= request.bytes
            request.done(ForwardedReply(response: frame, isInDoubt: correlationID == Self.correlationInDoubt))
        }
    }

    func ended(_ ending: ChannelEnding) {
        var inDoubt = if case .neverConnected = ending { 0 } else { pending.count - unsent.count }
        bytesUnanswered = 0
        unsent = []
        link = nil
        while let request = pending.popFirst() {
            request.done(ForwardedReply(response: nil, isInDoubt: inDoubt > 0))
            inDoubt -= 1
        }
    }
}
