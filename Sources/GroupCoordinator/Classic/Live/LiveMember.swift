import Coordination
import Environment
import KafkaProtocol

/// A member as the group's coordinator knows it: of the last generation, or joining the next. Confined to the shard's core.
final class LiveMember {
    /// Its id, protocols and timeouts as it joined last; the assignment stands in the image alone.
    var info: MemberImage
    /// The id under which the image has it; nil: it joined after the last generation. Another than ``id`` when a static member was replaced
    /// during a rebalance.
    var imageID: String?
    /// Position in lists, by time of arrival.
    let order: UInt64

    /// Its client has never been told the id: no heartbeat can come, and a retry is another member.
    var idIsUnknownToClient: Bool
    /// The connection that last carried a request of it; nil: none since this node leads.
    private(set) var connection: ConnectionID?
    /// What that request was for.
    private var purpose = Purpose.joining
    /// After its last rebalance it went on over the connection that it had joined over.
    private var keepsConnection = false
    var lastSeen: Instant
    var sessionDeadline: Instant
    /// Its session's entry in the heap; a later deadline is armed when that one fires.
    var sessionArmedAt: Instant?
    /// The entry for a heartbeat held open.
    var holdArmedAt: Instant?
    /// Its client closed the connection: when, and what is left of the session.
    var absence: (since: Instant, until: Instant)?
    /// Its last heartbeat, and the generation that it was for.
    private var lastHeartbeat: (arrival: Instant, generation: Int32)?
    /// When it heard of its last step in a rebalance: clients count the time to their next heartbeat from there.
    private var lastStep: Instant
    /// Its heartbeats can be held open: it hears of a rebalance when it begins, others at their next heartbeat.
    private(set) var hearsAtOnce = false
    /// Between its last two heartbeats of one generation, while this node leads; nil: not known yet.
    private(set) var heartbeatInterval: Duration?
    /// The same of the heartbeat before. A client may send one early, as soon as it has found its coordinator again.
    private var formerInterval: Duration?
    /// Named by the LeaveGroup that is being decided.
    var isLeaving = false
    /// Removed: entries of the heap that name it mean nothing.
    var isGone = false

    /// Has not sent SyncGroup for the generation. Set by ``LiveGroup``, which counts.
    var awaitsSync = false
    /// Set by ``LiveGroup``, which counts.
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

    /// A client that timed out says -1 or 0 when it knows no such thing (JoinGroup v0): then the session timeout, as v0 had it.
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

    /// A request of the member arrived: a full session from now, and a disconnect is forgiven.
    func touch(from client: GroupClient, for purpose: Purpose, at now: Instant) {
        if purpose == .working, self.purpose == .joining { keepsConnection = client.connection == connection }
        if purpose == .joining { lastStep = now }
        hearsAtOnce = client.isProven
        self.purpose = purpose
        connection = client.connection
        absence = nil
        lastSeen = now
        sessionDeadline = now + sessionTimeout
    }

    /// Whether the end of ``connection`` says that the client has gone. Some have a connection for each step of a rebalance and another to live on
    /// (kafka-go before 0.4), and are silent for a heartbeat's interval between them.
    var livesOnItsConnection: Bool { purpose == .working || keepsConnection || hearsAtOnce || join != nil || sync != nil }

    /// Between generations the client did other things, which says nothing about its interval.
    func noteHeartbeat(of generation: Int32, at now: Instant) {
        if let last = lastHeartbeat, last.generation == generation {
            formerInterval = heartbeatInterval
            heartbeatInterval = now - last.arrival
        }
        lastHeartbeat = (now, generation)
    }

    /// It is told what it had waited for, after which it has a full session.
    func heard(at now: Instant) {
        lastSeen = now
        lastStep = now
        sessionDeadline = now + sessionTimeout
    }

    /// When its next heartbeat is due at the latest.
    /// - Parameters:
    ///   - lostAt: when it lost its connection. A client may count anew from there: the heartbeat that was on its way has failed.
    ///   - assumed: what its interval is taken for if it is not known; nil: then nobody can tell.
    func heartbeatDue(lostAt: Instant? = nil, assuming assumed: Duration?) -> Instant? {
        guard let last = heartbeatInterval ?? assumed else { return nil }
        return (lostAt ?? max(lastStep, lastHeartbeat?.arrival ?? lastStep)) + max(last, formerInterval ?? last)
    }

    /// Metadata for the protocol named; empty if it does not know it.
    func metadata(for protocolName: String) -> Bytes { info.protocols.first { $0.name.hasSameBytes(as: protocolName) }?.metadata ?? [] }
}
