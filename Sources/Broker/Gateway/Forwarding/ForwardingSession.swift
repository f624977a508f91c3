import ClusterMetadata
package import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Replication

/// The state of one connection whose requests are forwarded: its channels to the serving nodes, and its requests on them. Confined to its
/// core.
package final class ForwardingSession {
    unowned let forwarder: Forwarder
    package let connection: Connection
    private(set) lazy var queues = DestinationQueues(
        forwarder, didGiveUp: { [weak self] in self?.leaveIfStranded() },
        didDrop: { [weak self] in self?.connection.close(.server("this node was paused, so the client's requests may be outdated")) })
    private var channels: [NodeID: ForwardingChannel] = [:]
    /// A fetch has channels of its own, because a long poll would delay the responses after it. These are free for the next fetch.
    private var idleFetchChannels: [NodeID: ForwardingChannel] = [:]
    /// The channels that a feature has opened, by a number of its choice. They close with the connection.
    package var featureChannels: [UInt64: [NodeID: ForwardingChannel]] = [:]
    /// The channel whose serving node may be holding a heartbeat.
    private var heartbeatChannel: ForwardingChannel?
    /// Since when fetches have had partitions without a reachable leader.
    private var fetchesFailingSince: Instant?
    /// The requests that outlive the connection, and the share of the budget that holds them once it has closed.
    private var lingering = (count: 0, bytes: 0, share: ClientShare?.none)
    private var closeReason: CloseReason?

    /// Whether members of consumer groups use the connection.
    var carriesMembers = false
    /// The connection's latest ConsumerGroupHeartbeat, with the fields that it has omitted.
    var fullHeartbeat: ConsumerGroupHeartbeatRequest?
    var knownEnds = KnownEnds()
    var epochFence = EpochFence()
    /// Whether requests are forwarded even after a pause of this node, because their client repeats no change through another node.
    var survivesPauses = false

    init(_ connection: Connection, forwarder: Forwarder) {
        self.connection = connection
        self.forwarder = forwarder
    }

    /// Whether the node has been paused since the client connected.
    var wasPaused: Bool {
        forwarder.pauses.wasPaused(since: connection.establishedAt, at: forwarder.runtime.environment.clock.now)
    }

    // MARK: - Channels

    func channel(to node: NodeID) -> ForwardingChannel {
        if let channel = channels[node], channel.isOpen { return channel }
        let channel = openChannel(to: node)
        channels[node] = channel
        return channel
    }

    /// The caller must close the channel, or pass it to ``returnFetchChannel(_:to:)``.
    func takeFetchChannel(to node: NodeID) -> ForwardingChannel {
        if let channel = idleFetchChannels.removeValue(forKey: node), channel.isOpen { return channel }
        return openChannel(to: node)
    }

    func returnFetchChannel(_ channel: ForwardingChannel, to node: NodeID) {
        if channel.isOpen, closeReason == nil, idleFetchChannels[node] == nil { idleFetchChannels[node] = channel } else { channel.close() }
    }

    package func openChannel(to node: NodeID) -> ForwardingChannel {
        ForwardingChannel(on: forwarder.links.link(to: node), for: connection)
    }

    // MARK: - Held heartbeats

    func sentHeartbeat(on channel: ForwardingChannel, mayBeHeld: Bool) {
        heartbeatChannel = channel
        if !mayBeHeld { releaseHeldHeartbeat() }
    }

    /// Call before each request, whose response a held heartbeat would delay. Any request on the heartbeat's channel releases it.
    func releaseHeldHeartbeat() {
        guard let channel = heartbeatChannel.take(), channel.hasPendingRequests else { return }
        channel.send(ApiVersionsRequest(), version: 0, clientID: connection.latestClientID) { _ in }
    }

    // MARK: - Unreachable leaders

    package func noteFetch(lacksLeader: Bool) {
        guard lacksLeader else { return fetchesFailingSince = nil }
        let since = fetchesFailingSince ?? forwarder.runtime.now
        fetchesFailingSince = since
        // A node without a majority will not learn of a leader, so waiting for the election is pointless.
        let hasWaited = forwarder.runtime.now - since >= forwarder.localNode.limits.forwarding.retryMax
        if hasWaited || forwarder.cluster.isCutOffFromController { leaveIfStranded() }
    }

    /// Closes the connection after its last response if a node that this one cannot reach may lead. Metadata cannot send the client to
    /// another node, but its next connection may land on one.
    private func leaveIfStranded() {
        let presence = forwarder.cluster.presence
        let isApart = forwarder.cluster.metadata.nodes.keys.contains { !presence.isHere($0) && !presence.gone.contains($0) }
        guard isApart || !forwarder.forwardingPeers.stalled.isEmpty else { return }
        connection.finish(.server("this node finds no leader for the client's requests, and cannot reach all other nodes"))
    }

    // MARK: - Closing

    func beginLingering(_ request: Request) {
        lingering.count += 1
        lingering.bytes += request.body.readableBytes
    }

    func endLingering(_ request: Request) {
        lingering.count -= 1
        lingering.bytes -= request.body.readableBytes
        guard let share = lingering.share else { return }
        connection.coreConnections.budget.give(request.body.readableBytes, for: share)
        guard lingering.count == 0 else { return }
        connection.coreConnections.budget.leave(share)
        closeChannels()
    }

    func connectionClosed(_ reason: CloseReason) {
        closeReason = reason
        guard lingering.count > 0 else { return closeChannels() }
        // The connection has released its memory, but these requests still hold theirs.
        let share = connection.coreConnections.budget.join(connection.memory.share.key)
        connection.coreConnections.budget.take(lingering.bytes, for: share)
        lingering.share = share
    }

    private func closeChannels() {
        queues.removeAll()
        for (_, channel) in channels.sorted(by: { $0.key < $1.key }) {
            channel.close(isByClient: closeReason?.isByClient ?? false, hasFetched: connection.fetches.hasFetched)
        }
        for (_, channel) in idleFetchChannels.sorted(by: { $0.key < $1.key }) { channel.close() }
        for (_, channels) in featureChannels.sorted(by: { $0.key < $1.key }) {
            for (_, channel) in channels.sorted(by: { $0.key < $1.key }) { channel.close() }
        }
        featureChannels = [:]
        channels = [:]
        idleFetchChannels = [:]
        heartbeatChannel = nil
    }
}
