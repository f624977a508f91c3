import Environment
import KafkaProtocol

/// Answers what the offset code needs to know about a group's members, whichever protocol the group uses. It corresponds to Kafka's
/// `Group` interface.
///
/// The answers include what only the leader knows. A group that is not in the image counts as classic, because a classic group has
/// members before its first generation is logged. Another protocol may therefore take a group over only if ``isEmpty(_:)`` says so.
struct Memberships {
    private let state: GroupShardState
    private let classic: ClassicGroupTable
    private let consumer: ConsumerGroupTable

    init(state: GroupShardState, classic: ClassicGroupTable, consumer: ConsumerGroupTable) {
        self.state = state
        self.classic = classic
        self.consumer = consumer
    }

    /// Whether the group has no members, and none that are about to join.
    func isEmpty(_ group: String) -> Bool {
        switch state.membership(of: group) {
        case .classic, nil: classic.isEmpty(group)
        case .consumer: consumer.live[group] == nil
        case .streams(let streams): streams.members.isEmpty
        // It keeps its name until it is deleted.
        case .share: false
        }
    }

    /// Checks that a client may commit offsets to the group. In a classic group, a valid commit also renews the member's session.
    /// - Parameter partitions: those of the request. They matter only if a member commits with an old epoch.
    /// - Returns: the error to respond with; nil if the commit is allowed.
    func validateCommit(
        to group: String, by committer: Committer, version: Int16, at now: Instant, of partitions: () -> [GroupPartition]
    ) -> ErrorCode? {
        switch state.membership(of: group) {
        case .classic, nil: classic.validateCommit(to: group, by: committer, version: version, at: now)
        case .consumer: consumer.validateCommit(to: group, by: committer, version: version, of: partitions)
        case .streams(let streams): streams.validateCommit(by: committer, version: version, of: partitions)
        case .share: .groupIdNotFound
        }
    }

    /// The same for a commit in a transaction.
    func validateTransactionalCommit(
        to group: String, by committer: Committer, at now: Instant, of partitions: () -> [GroupPartition]
    ) -> ErrorCode? {
        switch state.membership(of: group) {
        case .classic, nil: classic.validateTransactionalCommit(to: group, by: committer, at: now)
        case .consumer: committer.isAnonymous ? nil : consumer.validateCommit(to: group, by: committer, version: nil, of: partitions)
        case .streams(let streams): committer.isAnonymous ? nil : streams.validateCommit(by: committer, version: nil, of: partitions)
        case .share: .groupIdNotFound
        }
    }

    /// Checks that a client may fetch the group's offsets.
    /// - Returns: the error to respond with; nil if the fetch is allowed.
    func validateFetch(from group: String, member: String?, epoch: Int32) -> ErrorCode? {
        switch state.membership(of: group) {
        // As in Kafka, a classic group ignores the member id and the epoch.
        case .classic, .share, nil: nil
        case .consumer: consumer.validateFetch(from: group, member: member, epoch: epoch)
        case .streams(let streams): streams.validateFetch(member: member, epoch: epoch)
        }
    }

    /// Checks that OffsetDelete may delete offsets of the group. The offsets of subscribed topics are protected separately.
    /// - Returns: the error to respond with; nil if the request is allowed.
    func validateOffsetDeletion(in group: String) -> ErrorCode? {
        switch state.membership(of: group) {
        case .classic: classic.validateOffsetDeletion(in: group)
        case .consumer, .streams: nil
        case .share, nil: .groupIdNotFound
        }
    }

    /// From when the retention time of the group's offsets counts.
    func offsetExpiry(of group: String, _ membership: GroupMembership) -> OffsetExpiry {
        switch membership {
        case .classic(let logged): classic.offsetExpiry(of: group, logged)
        case .consumer, .streams: membership.emptySince.map { .sinceEmpty($0) } ?? .sinceCommit
        case .share: .suspended
        }
    }
}

/// The member that a commit request claims to come from. An admin or a standalone consumer leaves the member's fields unset.
struct Committer {
    let member: String
    let instance: String?
    /// Negative if it is not set.
    let generation: Int32
    let client: GroupClient

    var isAnonymous: Bool { generation < 0 && member.isEmpty && instance == nil }
}

/// From when the retention time of a group's offsets counts (KIP-211). The offsets of subscribed topics never expire.
enum OffsetExpiry {
    /// No offset may expire in the group's current state.
    case suspended
    case sinceCommit
    /// From the time at which the last member left, or from the commit if that was later.
    case sinceEmpty(WallTime)
}
