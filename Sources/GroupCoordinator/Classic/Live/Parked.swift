import Coordination
import Environment
import KafkaMessages

/// A JoinGroup that waits for its generation.
struct ParkedJoin {
    let reply: Reply<JoinGroupResponse>
    let version: Int16
    let since: Instant
}

/// A SyncGroup that waits for the leader's assignment.
struct ParkedSync {
    let reply: Reply<SyncGroupResponse>
}

/// A Heartbeat held open for news of a rebalance.
struct ParkedHeartbeat {
    let reply: Reply<HeartbeatResponse>
    /// When it is answered if nothing happens.
    let until: Instant
}

/// A member id that was given out with MEMBER_ID_REQUIRED and not used yet (KIP-394).
struct PendingMember {
    let clientID: String
    let connection: ConnectionID
    /// Forgotten then.
    let expiresAt: Instant
}
