package import Environment

/// Why and how a group rebalanced once.
package struct RebalanceFact: Equatable, Sendable {
    /// The generation that the rebalance produced.
    package var generation: Int32
    package var begunAt: WallTime
    /// The trigger, followed by other events before the generation was formed; at most ``causesMax``.
    package var causes: [RebalanceCause]
    /// The time from the start of the rebalance until the generation was formed.
    package var joinMilliseconds: Int64
    /// The member whose JoinGroup was waited for longest.
    package var lastToJoin: String?
    /// The time from the forming of the generation to the group leader's assignment; nil until then.
    package var syncMilliseconds: Int64?
    package var members: Int32

    package static let causesMax = 8

    package init(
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

    /// The time since the target assignment of a consumer or streams group was computed.
    func millisecondsSinceTarget(at now: WallTime) -> Int64 {
        max(0, now.milliseconds.saturatingAdd(-max(0, begunAt.milliseconds.saturatingAdd(joinMilliseconds))))
    }
}

/// An event that triggered a rebalance or occurred during one.
package struct RebalanceCause: Equatable, Sendable {
    package enum Kind: UInt8, Sendable, CaseIterable {
        case memberJoined = 1
        /// LeaveGroup by the member itself.
        case memberLeft = 2
        /// LeaveGroup by a client with another connection and another client id.
        case memberRemoved = 3
        /// The session timed out. `milliseconds` is the time since the member was last seen. `detail` is set only if the member did
        /// not follow a failover of its coordinator.
        case sessionExpired = 4
        /// The client closed the connection without a LeaveGroup. `milliseconds` is the time since the close.
        case disconnected = 5
        /// The member did not rejoin within the rebalance timeout. `milliseconds` is how long the group waited.
        case notRejoined = 6
        /// The member did not send SyncGroup within the rebalance timeout.
        case notSynced = 7
        /// The group leader rejoined. `detail` is its reason, or the change that the coordinator observed.
        case leaderRejoined = 8
        /// A member's metadata changed: its subscription, or in a classic group also its user data or owned partitions.
        case metadataChanged = 9
        /// A static member came back under a new id, with another subscription or during a rebalance.
        case staticReplaced = 10
        /// A pending member id was never used.
        case pendingExpired = 11
        /// This node became the group's coordinator while a rebalance was under way.
        case coordinatorMoved = 12
        /// A member of a consumer group did not revoke partitions within its rebalance timeout, which is `milliseconds`.
        case notRevoked = 13
        /// The topics of a consumer group have changed. `detail` names one of them.
        case topicsChanged = 14
        /// Most members of a consumer group now prefer the assignor in `detail`, or a streams group has another number of standbys.
        case assignorChanged = 15
        /// The group has migrated to the protocol in `detail`: `consumer` or `classic`.
        case protocolChanged = 16
    }

    package var kind: Kind
    package var member: String
    package var clientID: String
    package var instanceID: String?
    /// The reason that the client gave (KIP-800) or what the coordinator observed, cut to 256 bytes; else empty.
    package var detail: String
    package var milliseconds: Int64

    package init(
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
