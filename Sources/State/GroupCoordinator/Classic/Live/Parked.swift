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

/// A Heartbeat that is held open, so that the member learns of a rebalance at once.
struct ParkedHeartbeat {
    let reply: Reply<HeartbeatResponse>
    /// When the response is sent if no rebalance begins.
    let until: Instant
}

/// A member id that was given out with MEMBER_ID_REQUIRED and not used yet (KIP-394).
struct PendingMember {
    let clientID: String
    let connection: ConnectionID
    /// When the id expires.
    let expiresAt: Instant
}
