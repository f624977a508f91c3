import ClusterMetadata
import Environment
package import GroupCoordinator
import PeerCalls

/// Tracks the connections of group members on one core. Notifies a member's coordinator when a held heartbeat must be released, and when
/// the member's client is gone. Confined to its core.
package final class GroupDisconnects {
    /// A connection of group members that was closed by its client, or by something in between.
    private struct Disconnect: Sendable {
        var connection: ConnectionID
        var members: [GroupSession.Member]
        var client: ClientPlace
        var traits: ClientTraits
        var closedAt: Instant
        /// Whether the client also fetched over this connection, in which case it may have had no other.
        var wasForAll: Bool
    }

    /// How long closed connections are collected before they are reported. When many close at once, a network, a proxy or a rack has
    /// failed, which says nothing about each client.
    private static let disconnectDelay: Duration = .milliseconds(250)
    private static let stormWindow: Duration = .seconds(1)

    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let coordinatorClient: CoordinatorClient
    private let clientTracer: ClientTracer

    private let proxyProtocolListeners: [String]
    /// Open connections that members use. Other connections, such as those of admin clients and producers, may close at any time.
    private(set) var memberConnectionCount = 0
    /// How many connections of members have closed since `windowStart`.
    private var closedInWindow = 0
    private var windowStart = Instant.origin
    /// A timer is set while there are any.
    private var unreported: [Disconnect] = []

    init(runtime: CoreRuntime, localNode: LocalNode, coordinatorClient: CoordinatorClient, clientTracer: ClientTracer) {
        self.runtime = runtime
        self.coordinatorClient = coordinatorClient
        self.clientTracer = clientTracer
        self.localNode = localNode
        proxyProtocolListeners = BrokerConfigs.proxyProtocolListeners.value(in: localNode.staticConfigs).map { $0.uppercased() }
    }

    /// Notes that a member uses the request's connection.
    /// - Returns: the client, as its coordinator knows it.
    package func noteMember(_ member: String, of group: String, on request: Request) -> GroupClient {
        let session = request.groupSession
        // Non-members also commit offsets. Only in JoinGroup does an empty id mean a future member.
        if !member.isEmpty || request.apiKey == .joinGroup, group.utf8.count + member.utf8.count <= GroupSession.memberBytesMax {
            if session.members.isEmpty { memberConnectionCount += 1 }
            session.spoke(for: member, of: group, max: localNode.limits.groups.membersPerConnectionMax, at: request.receivedAt)
        }
        return session.client
    }

    /// Forgets members that have left their group.
    package func forgetMembers(_ members: [String], of group: String, in session: GroupSession) {
        guard !session.members.isEmpty else { return }
        session.left(members, of: group)
        if session.members.isEmpty { memberConnectionCount -= 1 }
    }

    /// Responses are sent in request order, so a held heartbeat must not delay a later request.
    func releaseHeldHeartbeat(before request: Request) {
        guard let session = request.connection.groupSession, session.held != nil else { return }
        let isHeartbeat = request.apiKey == .heartbeat || request.apiKey == .consumerGroupHeartbeat
        if isHeartbeat, !session.client.traits.contains(.toleratesShortIntervals) { session.client.hasRepeatedHeartbeat = true }
        releaseHeldHeartbeat(on: request.connection)
    }

    func connectionClosed(_ connection: Connection, _ reason: CloseReason) {
        let session = connection.groupSession
        connection.groupSession = nil
        let now = runtime.now
        // A client's connection and its channels to other nodes must count as one connection.
        let hadMembers = connection.forwarding?.carriesMembers ?? !(session?.members.isEmpty ?? true)
        if reason.isByClient, !hadMembers, !connection.isForwarded { clientTracer.noteClose(of: connection, at: now) }
        if let held = session?.held { releaseHeartbeat(of: held.member) }
        guard let session, !session.members.isEmpty else { return }
        memberConnectionCount -= 1
        let isRelayed = connection.isForwarded && !localNode.isSingleAddress(connection.listener)
        if isRelayed, !reason.isByClient { extendSessions(of: session, on: connection.id) }
        guard reason.isByClient else { return }
        let id = connection.id
        let isProxied = isProxied(connection)
        for member in session.members {
            coordinatorClient.notifyGroup(member.group) { groups, _ in
                groups.connectionClosed(id, member: member.id, of: member.group, at: now, isProxied: isProxied)
            }
        }
        if now - windowStart > Self.stormWindow {
            windowStart = now
            closedInWindow = 0
        }
        closedInWindow += 1
        unreported.append(
            Disconnect(
                connection: connection.id, members: session.members, client: ClientPlace(connection), traits: session.client.traits,
                closedAt: now, wasForAll: connection.fetches.hasFetched))
        guard unreported.count == 1 else { return }
        _ = runtime.setTimer(at: now + Self.disconnectDelay) { [weak self] in self?.reportDisconnects() }
    }

    /// The members take the lost node for their coordinator, so they get the time that they would get if it were.
    private func extendSessions(of session: GroupSession, on connection: ConnectionID) {
        let isSilent = session.hasSilentEntryNode
        for member in session.members {
            coordinatorClient.notifyGroup(member.group) { groups, decision in
                groups.formerCoordinatorLost(connection, member: member.id, of: member.group, isSilent: isSilent, at: decision.now)
            }
        }
    }

    private func isProxied(_ connection: Connection) -> Bool {
        connection.isForwarded || localNode.isSingleAddress(connection.listener)
            || proxyProtocolListeners.contains(connection.listener.rawValue.uppercased())
    }

    /// A client that has half-closed its connection gets its response now.
    func releaseHeldHeartbeat(on connection: Connection) {
        if let held = connection.groupSession?.held.take() { releaseHeartbeat(of: held.member) }
    }

    private func releaseHeartbeat(of member: GroupSession.Member) {
        coordinatorClient.notifyGroup(member.group) { groups, decision in
            groups.releaseHeartbeat(of: member.id, in: member.group, &decision)
        }
    }

    private func reportDisconnects() {
        let disconnects = unreported
        unreported = []
        let closed = closedInWindow
        if closed > localNode.limits.groups.disconnectStormMin, closed * 5 > memberConnectionCount + closed {
            return runtime.environment.log(
                .info, "\(closed) connections of group members closed within a second: no member is considered dead because of that")
        }
        for disconnect in disconnects { report(disconnect, isGone: false) }
        let delay = max(.zero, localNode.limits.groups.disconnectNotice - Self.disconnectDelay)
        _ = runtime.setTimer(at: runtime.now + delay) { [weak self] in self?.reportGoneClients(among: disconnects) }
    }

    private func reportGoneClients(among disconnects: [Disconnect]) {
        let now = runtime.now
        clientTracer.search(for: disconnects.map { LostClient($0.client, ago: now - $0.closedAt) }) { [weak self] traces in
            for (disconnect, trace) in zip(disconnects, traces) where trace.hasLostOthers || disconnect.wasForAll {
                let isBack = trace.isBack && !disconnect.traits.contains(.connectsAllTheTime)
                if !isBack { self?.report(disconnect, isGone: true) }
            }
        }
    }

    private func report(_ disconnect: Disconnect, isGone: Bool) {
        for member in disconnect.members {
            coordinatorClient.notifyGroup(member.group) { groups, decision in
                groups.disconnected(
                    disconnect.connection, member: member.id, of: member.group, closedAt: disconnect.closedAt, isGone: isGone, &decision)
            }
        }
    }
}

extension CloseReason {
    /// Whether the client closed the connection, or its operating system did when the process died.
    var isByClient: Bool {
        switch self {
        case .peer: true
        default: false
        }
    }
}
