import Coordination
import Environment
import KafkaProtocol

/// The leader-only state of a member that is in the last generation or is joining the next. Confined to the shard's core.
final class LiveMember {
    /// The id, protocols and timeouts from the member's last JoinGroup. The assignment is only in the image.
    var info: MemberImage
    /// The member's id in the image; nil if it joined after the last generation. It differs from ``id`` if a static member was replaced
    /// during a rebalance.
    var imageID: String?
    /// Position in lists, by time of arrival.
    let order: UInt64

    /// The client has not received this id yet. It cannot send heartbeats, and a retried JoinGroup creates another member.
    var idIsUnknownToClient: Bool
    /// The connection of the member's last request; nil if there was none since this node became the leader.
    private(set) var connection: ConnectionID?
    private var connectedAt = Instant.origin
    /// Set from the close of that connection until the member's next request.
    var loss: ConnectionLoss?
    var contact = MemberContact()
    /// The purpose of the member's last request.
    private var purpose = Purpose.joining
    /// Whether, after its last rebalance, the member kept using the connection on which it had joined.
    private var keepsConnection = false
    var lastSeen: Instant
    var sessionDeadline: Instant
    /// When the session's entry in ``Deadlines`` fires. A later deadline is armed at that time.
    var sessionArmedAt: Instant?
    /// When the entry for a held heartbeat fires.
    var holdArmedAt: Instant?
    /// Set when the client closes the connection: the time of the close, and the end of the shortened session.
    var absence: (since: Instant, until: Instant)?
    /// Its last heartbeat, and the generation that it was for.
    private var lastHeartbeat: (arrival: Instant, generation: Int32)?
    /// The time of the member's last JoinGroup or SyncGroup request or response. Clients schedule their next heartbeat from there.
    private var lastStep: Instant
    /// Whether the member's heartbeats can be held open, so it learns of a rebalance at once rather than at its next heartbeat.
    private(set) var hearsAtOnce = false
    private var toleratesHolds = false
    var holdTolerance = HoldTolerance()
    /// The time between the member's last two heartbeats in one generation, as measured by this leader; nil if not known yet.
    private(set) var heartbeatInterval: Duration?
    /// The interval before that. One sample is not enough: a client may send a heartbeat early after it rediscovers its coordinator.
    private var formerInterval: Duration?
    /// Set while a LeaveGroup that names this member is being processed.
    var isLeaving = false
    /// The member was removed, so its entries in ``Deadlines`` are stale.
    var isGone = false

    /// The member has not sent SyncGroup for this generation. Set only by ``LiveGroup``, which keeps a count.
    var awaitsSync = false
    /// Set only by ``LiveGroup``, which keeps a count.
    var join: ParkedJoin?
    var sync: ParkedSync?
    var heartbeat: ParkedHeartbeat?

    init(_ info: MemberImage, imageID: String?, order: UInt64, idIsUnknownToClient: Bool, at now: Instant) {
        self.info = info
        self.imageID = imageID
        self.order = order
        self.idIsUnknownToClient = idIsUnknownToClient
        lastSeen = now
        lastStep = now
        sessionDeadline = now
    }

    var id: String { info.id }
    var isStatic: Bool { info.instanceID != nil }
    var sessionTimeout: Duration { .milliseconds(Int64(info.sessionTimeoutMilliseconds)) }

    /// Falls back to the session timeout if the client sent -1 or 0. JoinGroup v0 has no rebalance timeout, and uses the session timeout.
    var rebalanceTimeout: Duration {
        info.rebalanceTimeoutMilliseconds > 0 ? .milliseconds(Int64(info.rebalanceTimeoutMilliseconds)) : sessionTimeout
    }

    /// What a member's request is for.
    enum Purpose {
        /// JoinGroup, SyncGroup.
        case joining
        /// Heartbeat, OffsetCommit.
        case working
    }

    /// Records a request from the member. Restarts its session and clears a recorded disconnect.
    func touch(from client: GroupClient, for purpose: Purpose, at now: Instant) {
        if purpose == .working, self.purpose == .joining { keepsConnection = client.connection == connection }
        if purpose == .joining { lastStep = now }
        holdTolerance.noteRequest(from: client, replacesHold: false)
        toleratesHolds = client.traits.contains(.toleratesHeldHeartbeats)
        hearsAtOnce = toleratesHolds && holdTolerance.allowsHold
        self.purpose = purpose
        connection = client.connection
        connectedAt = client.connectedAt
        loss = nil
        absence = nil
        lastSeen = now
        sessionDeadline = now + sessionTimeout
        if purpose == .joining { contact.noteRequest(from: client) }
    }

    /// Extends the session, as a new coordinator does. A rebalance ends the extension, and so does the end of the ``ReconnectionWait``.
    func awaitReconnection(until deadline: Instant) {
        connection = nil
        sessionDeadline = max(sessionDeadline, deadline)
    }

    /// Whether a close of ``connection`` suggests that the client is gone. Some clients (kafka-go before 0.4) use one connection for each
    /// rebalance step and another for heartbeats, and are silent for one heartbeat interval in between.
    var livesOnItsConnection: Bool { purpose == .working || keepsConnection || toleratesHolds || join != nil || sync != nil }

    /// Nil without an open connection. A member with a parked request cannot send another, so it counts as seen.
    func witness(at now: Instant) -> ConnectionLoss.Witness? {
        guard connection != nil, loss == nil else { return nil }
        return ConnectionLoss.Witness(connectedAt: connectedAt, lastSeen: join != nil || sync != nil ? now : lastSeen)
    }

    /// Measures the heartbeat interval. A gap between two generations is ignored, because it includes the rebalance.
    func noteHeartbeat(of generation: Int32, at now: Instant) {
        if let last = lastHeartbeat, last.generation == generation {
            formerInterval = heartbeatInterval
            heartbeatInterval = now - last.arrival
        }
        lastHeartbeat = (now, generation)
    }

    /// Restarts the session when the member's parked request gets its response.
    func heard(at now: Instant) {
        lastSeen = now
        lastStep = now
        sessionDeadline = now + sessionTimeout
    }

    /// The latest time at which the member's next heartbeat is expected.
    /// - Parameters:
    ///   - lostAt: when the connection was lost. A client may restart its timer then, because the heartbeat in flight has failed.
    ///   - assumed: the interval to use if none was measured. If it is nil too, the result is nil.
    func heartbeatDue(lostAt: Instant? = nil, assuming assumed: Duration?) -> Instant? {
        guard let last = heartbeatInterval ?? assumed else { return nil }
        return (lostAt ?? max(lastStep, lastHeartbeat?.arrival ?? lastStep)) + max(last, formerInterval ?? last)
    }

    /// The member's metadata for the protocol; empty if the member does not support it.
    func metadata(for protocolName: String) -> Bytes { info.protocols.first { $0.name.hasSameBytes(as: protocolName) }?.metadata ?? [] }
}
