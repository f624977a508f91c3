public import Environment

/// What a leader knows of another member.
public struct ReplicaStatus: Hashable, Sendable {
    public enum State: UInt8, Sendable {
        /// The leader searches for the point where the logs match, one append at a time.
        case probe
        /// Appends are pipelined.
        case replicate
        /// The member needs compacted entries, and was offered a snapshot.
        case snapshot
    }

    public var id: VoterID
    public var isVoter: Bool
    public var state: State
    /// The member's log is durable and matches the leader's through this index.
    public var match: LogIndex
    /// Whether the member has responded since the last quorum check, which runs once per election timeout.
    public var isActive: Bool
}
