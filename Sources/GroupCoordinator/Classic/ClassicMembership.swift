public import Environment
import KafkaProtocol

/// The replicated membership of a classic group: its last complete generation, and why it rebalanced.
public struct ClassicMembership: Equatable, Sendable {
    /// 0 until the first generation. It keeps counting when the group becomes empty, and restarts only after the group is deleted.
    public internal(set) var generation: Int32 = 0
    public internal(set) var phase = GroupPhase.empty
    /// `consumer`, `connect`, ...; nil if the group never had members and only stores offsets.
    public internal(set) var protocolType: String?
    /// The protocol that the generation selected; nil if the group has no members.
    public internal(set) var protocolName: String?
    /// The id of the group leader, which computes the assignment; nil if there is none.
    public internal(set) var leader: String?
    /// The members of the logged generation, by member id. Members that joined since then are only in ``LiveGroup``.
    public internal(set) var members: [String: MemberImage] = [:]
    /// When the last member left, or a commit created the group; nil while it has members. Offset expiry counts from here (KIP-211).
    public internal(set) var emptySince: WallTime?
    /// The last ``historyMax`` rebalances, oldest first.
    public internal(set) var history: [RebalanceFact] = []

    /// Not a setting, because replay depends on it. 16 rebalances are enough for diagnosis and cost about 2 KB per group.
    static let historyMax = 16
}

/// The state of a group's last logged generation.
public enum GroupPhase: UInt8, Sendable {
    /// No members.
    case empty = 0
    /// Members were removed, and the others must rejoin.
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
    /// As DescribeGroups reports it: `/` followed by the address.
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

/// Opaque bytes that live as long as the group. They are a copy, so they do not retain a network buffer.
public typealias Bytes = [UInt8]

public struct MemberProtocol: Equatable, Sendable {
    public var name: String
    /// Opaque to the coordinator, except that a consumer's subscription is parsed for OffsetDelete and offset expiry.
    public var metadata: Bytes

    public init(name: String, metadata: Bytes) {
        self.name = name
        self.metadata = metadata
    }

    public static func == (one: MemberProtocol, other: MemberProtocol) -> Bool {
        one.name.hasSameBytes(as: other.name) && one.metadata == other.metadata
    }
}
