import Environment
import GroupCoordinator
import PeerCalls

// What coordinators are told of connections: that another request came while a heartbeat was held open, and that a client has gone.

/// The connections that clients closed lately, and the members that spoke over them.
struct Disconnects {
    /// Connections of this core that speak for members now. Others, as those of admins and producers, come and go as they like.
    var speaking = 0
    /// How many of them closed since then.
    var closed = 0
    var since = Instant.origin
    /// Told when it is clear that not everybody goes.
    var news: [Disconnect] = []
    var isTimerSet = false
    /// Those without members that clients closed lately on this core.
    var latest = LatestCloses()
}

/// A connection that spoke for members, and was closed by its client, or by something between.
struct Disconnect: Sendable {
    var connection: ConnectionID
    var members: [GroupSession.Member]
    var client: ClientPlace
    var closedAt: Instant
    /// The client has no other that it needs: it fetched over this one too.
    var wasForAll: Bool
}

extension GatewayCore {
    /// Answers leave in the order of requests, so nothing may wait behind a heartbeat that is held open.
    func releaseHeldHeartbeat(before request: Request) {
        guard let session = request.connection.groupSession, let held = session.held else { return }
        session.held = nil
        let member = held.member
        tellGroup(member.group) { groups, decision in groups.releaseHeartbeat(of: member.id, in: member.group, &decision) }
    }

    /// How long news of closed connections is kept back: when many go at once (a network or a proxy failed, a rack went dark), that says nothing
    /// about each.
    private static let disconnectDelay: Duration = .milliseconds(250)
    private static let stormWindow: Duration = .seconds(1)

    func groupConnectionClosed(_ connection: Connection, _ reason: CloseReason) {
        let session = connection.groupSession
        connection.groupSession = nil
        let now = now
        if reason.isByClient, session?.members.isEmpty ?? true { disconnects.latest.note(ClientPlace(connection), at: now) }
        if let held = session?.held?.member {
            tellGroup(held.group) { groups, decision in groups.releaseHeartbeat(of: held.id, in: held.group, &decision) }
        }
        guard let session, !session.members.isEmpty else { return }
        disconnects.speaking -= 1
        guard reason.isByClient else { return }
        if now - disconnects.since > Self.stormWindow {
            disconnects.since = now
            disconnects.closed = 0
        }
        disconnects.closed += 1
        disconnects.news.append(
            Disconnect(
                connection: connection.id, members: session.members, client: ClientPlace(connection), closedAt: now,
                wasForAll: connection.fetches.hasFetched))
        guard !disconnects.isTimerSet else { return }
        disconnects.isTimerSet = true
        _ = setTimer(at: now + Self.disconnectDelay) { [weak self] in self?.tellDisconnects() }
    }

    private func tellDisconnects() {
        disconnects.isTimerSet = false
        let news = disconnects.news
        disconnects.news = []
        let closed = disconnects.closed
        if closed > shared.limits.groups.disconnectStormMin, closed * 5 > disconnects.speaking + closed {
            return environment.log(
                .info, "\(closed) connections of group members closed within a second: no member is considered dead because of that")
        }
        for disconnect in news { tell(disconnect, isGone: false) }
        _ = setTimer(at: now + max(.zero, shared.limits.groups.disconnectNotice - Self.disconnectDelay)) { [weak self] in
            self?.lookForClients(of: news)
        }
    }

    /// Says which of these clients are gone altogether.
    private func lookForClients(of disconnects: [Disconnect]) {
        let now = now
        ClientSearch.begin(disconnects.map { LostClient($0.client, ago: now - $0.closedAt) }, on: self) { [weak self] traces in
            for (disconnect, trace) in zip(disconnects, traces) where trace.hasLostOthers || disconnect.wasForAll {
                let isBack = trace.isBack && !ProvenClients.connectsAllTheTime(clientID: disconnect.client.clientID)
                if !isBack { self?.tell(disconnect, isGone: true) }
            }
        }
    }

    private func tell(_ disconnect: Disconnect, isGone: Bool) {
        for member in disconnect.members {
            tellGroup(member.group) { groups, decision in
                groups.disconnected(
                    disconnect.connection, member: member.id, of: member.group, closedAt: disconnect.closedAt, isGone: isGone, &decision)
            }
        }
    }
}

extension CloseReason {
    /// Whether it was the client that closed the connection, or its system when the process died.
    var isByClient: Bool {
        switch self {
        case .peer: true
        default: false
        }
    }
}
