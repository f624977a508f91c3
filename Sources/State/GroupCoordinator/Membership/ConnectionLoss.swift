import Environment

/// The close of a member's connection, and what it proves. A load balancer or a tunnel that restarts closes connections just as a dying
/// process does, so the rest of the group must show that the path to the coordinator works.
final class ConnectionLoss {
    /// Another member of the group, whose connection is open.
    struct Witness {
        var connectedAt: Instant
        var lastSeen: Instant
    }

    /// How often the coordinator looks for a witness while it has none.
    static let recheckInterval: Duration = .milliseconds(100)
    /// Closes within this time are taken to have one cause.
    private static let coincidence: Duration = .seconds(1)

    private let member: String
    let closedAt: Instant
    /// The connection came through a proxy, or another member lost its own at the same time. Only the session timeout applies then.
    private(set) var isInconclusive: Bool
    /// The same client has joined as a new member, so it has restarted. No witness is needed then.
    var isSuperseded = false
    /// Another member's connection has outlasted this one, and that member was then told to rejoin.
    private var isOutlasted = false

    /// - Parameter latest: the group's latest loss, which this one replaces.
    init(of member: String, at closedAt: Instant, isProxied: Bool, latest: inout ConnectionLoss?) {
        self.member = member
        self.closedAt = closedAt
        isInconclusive = isProxied
        if let latest, closedAt - latest.closedAt <= Self.coincidence,
            latest.isInconclusive || (latest.member != member && !latest.isOutlasted)
        {
            latest.isInconclusive = true
            isInconclusive = true
        }
        latest = self
    }

    /// Notes that a heartbeat gets REBALANCE_IN_PROGRESS. Some clients (kafka-go) then close their connection and rejoin on a new one,
    /// which is no outage of the path.
    func noteRejoin(ofMemberConnectedAt connectedAt: Instant) {
        if connectedAt <= closedAt { isOutlasted = true }
    }

    /// Whether the member would have returned by now if it were alive. A witness that connected after the close shows only that the path
    /// works again, and the member may still be waiting between two attempts.
    func provesDeath(given witnesses: some Sequence<Witness>, _ limits: GroupLimits, at now: Instant) -> Bool {
        if isInconclusive { return false }
        if isSuperseded { return true }
        return witnesses.contains { witness in
            guard witness.lastSeen > closedAt else { return false }
            return isOutlasted || witness.connectedAt <= closedAt || witness.connectedAt + limits.reconnectWait <= now
        }
    }
}
