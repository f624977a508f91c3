public import Environment
import KafkaProtocol

/// The replicated membership of a classic group: its last complete generation, and why it rebalanced.
public struct ClassicMembership: Equatable, Sendable {
    /// 0 until the first generation. Counts on when the group is emptied; begins anew only after DeleteGroups.
    public internal(set) var generation: Int32 = 0
    public internal(set) var phase = GroupPhase.empty
    /// `consumer`, `connect`, ...; nil if it never had members (a group of simple offsets).
    public internal(set) var protocolType: String?
    /// What the generation voted for; nil when it has no members.
    public internal(set) var protocolName: String?
    /// The member that assigns; nil when it has none.
    public internal(set) var leader: String?
    /// By member id. Only members of a logged generation: who has joined since is known to the leader alone.
    public internal(set) var members: [String: MemberImage] = [:]
    /// When the last member went, or the group was made by a commit; nil while it has members. What offsets' expiry counts from (KIP-211).
    public internal(set) var emptySince: WallTime?
    /// The newest last; bounded by ``historyMax``.
    public internal(set) var history: [RebalanceFact] = []

    /// Part of what replay does, so no setting: 16 rebalances tell a story and cost a group about 2 KB.
    static let historyMax = 16
}

/// How far a group's last logged generation has come.
public enum GroupPhase: UInt8, Sendable {
    /// No members.
    case empty = 0
    /// Members were removed: the others must join anew.
    case preparing = 1
    /// A generation is formed; the leader has not assigned yet.
    case completing = 2
    case stable = 3
}

/// A member of a logged generation.
public struct MemberImage: Equatable, Sendable {
    public var id: String
    /// Static membership (KIP-345).
    public var instanceID: String?
    public var clientID: String
    /// As DescribeGroups tells it: `/` and the address.
    public var clientHost: String
    public var sessionTimeoutMilliseconds: Int32
    public var rebalanceTimeoutMilliseconds: Int32
    /// In the member's order of preference.
    public var protocols: [MemberProtocol]
    /// Empty until assigned.
    public var assignment: Bytes

    public init(
        id: String, instanceID: String?, clientID: String, clientHost: String, sessionTimeoutMilliseconds: Int32,
        rebalanceTimeoutMilliseconds: Int32, protocols: [MemberProtocol], assignment: Bytes = []
    ) {
        self.id = id
        self.instanceID = instanceID
        self.clientID = clientID
        self.clientHost = clientHost
        self.sessionTimeoutMilliseconds = sessionTimeoutMilliseconds
        self.rebalanceTimeoutMilliseconds = rebalanceTimeoutMilliseconds
        self.protocols = protocols
        self.assignment = assignment
    }
}

/// Opaque bytes of their own (no slice of a network buffer), kept as long as the group.
public typealias Bytes = [UInt8]

public struct MemberProtocol: Equatable, Sendable {
    public var name: String
    /// Opaque to us, except where a consumer's subscription is read for OffsetDelete.
    public var metadata: Bytes

    public init(name: String, metadata: Bytes) {
        self.name = name
        self.metadata = metadata
    }

    public static func == (one: MemberProtocol, other: MemberProtocol) -> Bool {
        one.name.hasSameBytes(as: other.name) && one.metadata == other.metadata
    }
}
