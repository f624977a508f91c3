package import Environment
import KafkaProtocol

/// The replicated membership of a classic group: its last complete generation, and why it rebalanced.
package struct ClassicMembership: Equatable, Sendable {
    /// 0 until the first generation. It keeps counting when the group becomes empty, and restarts only after the group is deleted.
    package internal(set) var generation: Int32 = 0
    package internal(set) var phase = GroupPhase.empty
    /// `consumer`, `connect`, ...; nil if the group never had members and only stores offsets.
    package internal(set) var protocolType: String?
    /// The protocol that the generation selected; nil if the group has no members.
    package internal(set) var protocolName: String?
    /// The id of the group leader, which computes the assignment; nil if there is none.
    package internal(set) var leader: String?
    /// The members of the logged generation, by member id. Members that joined since then are only in ``LiveGroup``.
    package internal(set) var members: [String: MemberImage] = [:]
    /// When the last member left, or a commit created the group; nil while it has members. Offset expiry counts from here (KIP-211).
    package internal(set) var emptySince: WallTime?
    /// The last ``historyMax`` rebalances, oldest first.
    package internal(set) var history: [RebalanceFact] = []

    /// Not a setting, because replay depends on it. 16 rebalances are enough for diagnosis and cost about 2 KB per group.
    static let historyMax = 16
}

/// The state of a group's last logged generation.
package enum GroupPhase: UInt8, Sendable {
    /// No members.
    case empty = 0
    /// Members were removed, and the others must rejoin.
    case preparing = 1
    /// A generation is formed; the leader has not assigned yet.
    case completing = 2
    case stable = 3
}

/// A member of a logged generation.
package struct MemberImage: Equatable, Sendable {
    package var id: String
    /// Static membership (KIP-345).
    package var instanceID: String?
    package var clientID: String
    /// As DescribeGroups reports it: `/` followed by the address.
    package var clientHost: String
    package var sessionTimeoutMilliseconds: Int32
    package var rebalanceTimeoutMilliseconds: Int32
    /// In the member's order of preference.
    package var protocols: [MemberProtocol]
    /// Empty until assigned.
    package var assignment: Bytes

    package init(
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
package typealias Bytes = [UInt8]

package struct MemberProtocol: Equatable, Sendable {
    package var name: String
    /// Opaque to the coordinator, except that a consumer's subscription is parsed for OffsetDelete and offset expiry.
    package var metadata: Bytes

    package init(name: String, metadata: Bytes) {
        self.name = name
        self.metadata = metadata
    }

    package static func == (one: MemberProtocol, other: MemberProtocol) -> Bool {
        one.name.hasSameBytes(as: other.name) && one.metadata == other.metadata
    }
}
