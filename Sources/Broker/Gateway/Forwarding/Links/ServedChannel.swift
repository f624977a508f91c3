import Environment
import KafkaProtocol
import NIOCore
import Replication

/// The serving node's end of a channel: the socket of a ``Connection`` that has the client's principal and address. Confined to its core.
///
/// The ordinary handlers serve that connection. So forwarded requests are authorized, ordered, held and parked like all others.
final class ServedChannel: ChannelEnd, ConnectionOutput {
    private let id: UInt64
    private weak var link: ForwardingLink?
    private weak var connection: Connection?
    private unowned let runtime: CoreRuntime

    private init(_ id: UInt64, on link: ForwardingLink, runtime: CoreRuntime) {
        self.id = id
        self.link = link
        self.runtime = runtime
    }

    static func open(
        _ id: UInt64, on link: ForwardingLink, for client: ForwardedClient, connections: CoreConnections, runtime: CoreRuntime
    ) {
        let channel = ServedChannel(id, on: link, runtime: runtime)
        link.add(channel, as: id)
        let principal = Principal(type: client.principalType, name: client.principalName)
        let connection = connections.open(
            remote: client.remote, listener: ListenerName(client.listener), principal: principal, isForwarded: true, output: channel,
            at: runtime.now)
        if !client.softwareName.isEmpty {
            connection.clientSoftware = ClientSoftware(name: client.softwareName, version: client.softwareVersion)
        }
        channel.connection = connection
    }

    func received(_ bytes: ByteBuffer) { connection?.received(bytes, at: runtime.now) }

    func ended(_ ending: ChannelEnding) {
        link = nil
        if case .entryNodeSilent = ending { connection?.groupSession?.hasSilentEntryNode = true }
        // A broken link says nothing about the client, so its group members keep at least their session timeout.
        guard case .clientClosed(let hasFetched) = ending else {
            connection?.closedByPeer(broken: "the node that forwarded the client's requests has closed the channel, or is unreachable")
            return
        }
        if hasFetched { connection?.fetches.noteFetch() }
        connection?.closedByPeer()
    }

    // MARK: - ConnectionOutput

    func write(_ piece: WirePiece) {
        guard case .bytes(let bytes) = piece else { violated("the response to a forwarded request must be in memory") }
        link?.send(.data(channel: id, bytes))
    }

    /// The link is flushed at the end of the turn.
    func flush() {}

    /// The entry node limits the requests in flight. Pausing the link would stall its other channels.
    func setReading(_ reading: Bool) {}

    func close(afterSending: Bool) { link.take()?.close(id) }
}
