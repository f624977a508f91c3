/// A point-in-time view of a group for debugging, including the state that is only in the coordinator's memory.
public struct GroupInspection: Sendable, Encodable {
    public struct Member: Sendable, Encodable {
        public var id: String
        public var instance: String?
        public var client: String
        public var host: String
        /// The member's parked request: `join` until the generation is formed, `sync` until the assignment arrives, or a held `heartbeat`.
        public var parked: String?
        public var lastSeenMs: Int64
        /// The time until the session expires. It may be negative while a parked request keeps the member alive.
        public var sessionLeftMs: Int64
        public var sessionTimeoutMs: Int32
        public var rebalanceTimeoutMs: Int32
        /// The time between the member's last two heartbeats.
        public var heartbeatMs: Int64?
        /// The time since the client closed the connection without a LeaveGroup.
        public var disconnectedMs: Int64?
        /// Topics and partitions; nil if the assignment is not of the consumer protocol.
        public var assignment: [String: [Int32]]?
    }

    /// A member id that was given out and has not been used yet.
    public struct Pending: Sendable, Encodable {
        public var id: String
        public var client: String
        public var leftMs: Int64
    }

    public var group: String
    public var state: String
    public var generation: Int32
    public var protocolType: String?
    public var protocolName: String?
    public var leader: String?
    /// The time until the current phase times out, and the coordinator stops waiting for missing members.
    public var phaseLeftMs: Int64?
    public var members: [Member] = []
    public var pending: [Pending] = []
    /// The number of partitions with a committed offset.
    public var offsets: Int
}
