/// A point-in-time view of a group for debugging, including the state that is only in the coordinator's memory.
package struct GroupInspection: Sendable, Encodable {
    package struct Member: Sendable, Encodable {
        package var id: String
        package var instance: String?
        package var client: String
        package var host: String
        /// The member's parked request: `join` until the generation is formed, `sync` until the assignment arrives, or a held `heartbeat`.
        package var parked: String?
        package var lastSeenMs: Int64
        /// The time until the session expires. It may be negative while a parked request keeps the member alive.
        package var sessionLeftMs: Int64
        package var sessionTimeoutMs: Int32
        package var rebalanceTimeoutMs: Int32
        /// The time between the member's last two heartbeats.
        package var heartbeatMs: Int64?
        /// The time since the client closed the connection without a LeaveGroup.
        package var disconnectedMs: Int64?
        /// Topics and partitions; nil if the assignment is not of the consumer protocol.
        package var assignment: [String: [Int32]]?
        /// The member epoch and the target assignment; nil in a classic group.
        package var epoch: Int32?
        package var target: [String: [Int32]]?
    }

    /// A member id that was given out and has not been used yet.
    package struct Pending: Sendable, Encodable {
        package var id: String
        package var client: String
        package var leftMs: Int64
    }

    package var group: String
    package var state: String
    package var generation: Int32
    package var protocolType: String?
    package var protocolName: String?
    package var leader: String?
    /// The time until the current phase times out, and the coordinator stops waiting for missing members.
    package var phaseLeftMs: Int64?
    package var members: [Member] = []
    package var pending: [Pending] = []
    /// The number of partitions with a committed offset.
    package var offsets: Int
}
