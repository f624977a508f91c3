package import Environment

/// A replicated change to a consumer group (KIP-848). Since `FeatureLevel.consumerProtocol`.
package enum ConsumerChange: Equatable, Sendable {
    /// The group becomes a consumer group without members. It keeps its offsets.
    case begun(epoch: Int32, at: WallTime)
    /// The group becomes a classic group without members. It keeps its offsets.
    case ended(at: WallTime)
    /// Adds a member, or updates what it has told about itself.
    case member(String, ConsumerMemberInfo)
    /// A static member's successor takes its place, with its target and its assignment.
    case replaced(old: String, new: String)
    case progress(member: String, Reconciliation<GroupTopicPartition>, isAway: Bool)
    case removed([String], at: WallTime)
    /// What the assignor is given has changed.
    case epoch(Int32)
    case target(Target)
    /// All members have reached the target, that long after it was computed.
    case settled(milliseconds: Int64, lastMember: String)

    package struct Target: Equatable, Sendable {
        /// The group epoch for which it was computed.
        package var epoch: Int32
        package var assignor: String
        /// The ``GroupCatalog/version`` that it is based on.
        package var metadataVersion: UInt64
        /// All subscribed topics, sorted by name; nil if they have not changed.
        package var topics: [AssignedTopic]?
        /// Only the members whose target changes.
        package var members: [MemberTarget]
        /// Nil if the target is taken over from a classic group.
        package var fact: RebalanceFact?
    }

    package struct MemberTarget: Equatable, Sendable {
        package var member: String
        /// Sorted.
        package var partitions: [GroupTopicPartition]
    }
}
