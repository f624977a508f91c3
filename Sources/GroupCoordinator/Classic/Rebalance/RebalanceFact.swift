public import Environment

/// Why and how a group rebalanced once.
public struct RebalanceFact: Equatable, Sendable {
    /// The generation that came of it.
    public var generation: Int32
    public var begunAt: WallTime
    /// What began it, then what else happened before the generation was formed; at most ``causesMax``.
    public var causes: [RebalanceCause]
    /// From its beginning to the forming of the generation.
    public var joinMilliseconds: Int64
    /// The member whose JoinGroup was waited for longest.
    public var lastToJoin: String?
    /// From the forming of the generation to the leader's assignment; nil until then.
    public var syncMilliseconds: Int64?
    public var members: Int32

    public static let causesMax = 8

    public init(
        generation: Int32, begunAt: WallTime, causes: [RebalanceCause], joinMilliseconds: Int64, lastToJoin: String?,
        syncMilliseconds: Int64? = nil, members: Int32
    ) {
        self.generation = generation
        self.begunAt = begunAt
        self.causes = causes
        self.joinMilliseconds = joinMilliseconds
        self.lastToJoin = lastToJoin
        self.syncMilliseconds = syncMilliseconds
        self.members = members
    }
}

/// One thing that made (or met) a rebalance.
public struct RebalanceCause: Equatable, Sendable {
    public enum Kind: UInt8, Sendable, CaseIterable {
        case memberJoined = 1
        /// LeaveGroup by the member itself.
        case memberLeft = 2
        /// LeaveGroup by an admin.
        case memberRemoved = 3
        /// Nothing was heard for its session timeout; `milliseconds` is the silence.
        case sessionExpired = 4
        /// Its client closed the connection without a word; `milliseconds` is the silence since.
        case disconnected = 5
        /// It did not rejoin within the rebalance timeout; `milliseconds` is the wait.
        case notRejoined = 6
        /// It did not sync within the rebalance timeout.
        case notSynced = 7
        /// The assigning member joined again: by its own account (`detail`) or because its metadata changed, as when a topic grew.
        case leaderRejoined = 8
        /// A member's subscription changed.
        case metadataChanged = 9
        /// A static member came back under a new id with another subscription.
        case staticReplaced = 10
        /// A pending member id was never used.
        case pendingExpired = 11
        /// This node became the group's coordinator while a rebalance was under way.
        case coordinatorMoved = 12
    }

    public var kind: Kind
    public var member: String
    public var clientID: String
    public var instanceID: String?
    /// The reason that the client gave (KIP-800), cut to 256 bytes; else empty.
    public var detail: String
    public var milliseconds: Int64

    public init(
        _ kind: Kind, member: String = "", clientID: String = "", instanceID: String? = nil, detail: String = "", milliseconds: Int64 = 0
    ) {
        self.kind = kind
        self.member = member
        self.clientID = clientID
        self.instanceID = instanceID
        self.detail = detail
        self.milliseconds = milliseconds
    }
}
