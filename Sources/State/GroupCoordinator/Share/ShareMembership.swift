package import KafkaProtocol

/// A replicated change to a share group (KIP-932). Since `FeatureLevel.shareGroups`.
package enum ShareChange: Equatable, Sendable {
    case created
    /// Adds a member, or updates what it has reported about itself.
    case member(String, ShareMemberInfo)
    case removed(String)
    /// What the assignor is given has changed.
    case epoch(Int32)
    /// The assignment for the current epoch. It lists only the members whose partitions change.
    case assignment([ConsumerChange.MemberTarget])
    /// Adds, updates or removes a topic.
    case topic(KafkaUUID, ShareTopic?)
    /// Partition leaders are about to get calls with this epoch, which are based on that ``GroupCatalog/version``.
    case stateEpoch(Int64, metadataVersion: UInt64)
}

/// What a member of a share group has reported about itself.
package struct ShareMemberInfo: Equatable, Sendable {
    var rackID: String?
    var clientID: String
    var clientHost: String
    var subscription: TopicSubscription

    /// Without the subscription and the partitions.
    func footprint(id: String) -> Int { 768 + id.utf8.count + clientID.utf8.count + (rackID?.utf8.count ?? 0) }
}

/// A topic whose partitions may have delivery state of a share group. It is logged before any state is created, so none is ever orphaned.
package struct ShareTopic: Equatable, Sendable {
    var name: String
    /// The partitions that the topic had when the group began to use it. Later ones start at offset 0 (KAFKA-20742).
    var originalCount: Int32
    var partitionCount: Int32
    /// The partitions whose leaders have not confirmed the state yet. They are not assigned. Sorted.
    var unconfirmed: [Int32]
    var isDeleting = false

    var assignable: [Int32] { isDeleting ? [] : (0..<partitionCount).filter { !unconfirmed.containsSorted($0) } }
    var footprint: Int { AssignedTopic.bytes + 8 * Int(partitionCount) }

    /// Where the group starts in a partition that has no state of it. -1 leaves that to `share.auto.offset.reset`, which is only for a
    /// group that is new to the partition. A partition that has confirmed the state has lost it in an unclean election.
    func startOffset(of partition: Int32) -> Int64 { partition < originalCount && unconfirmed.containsSorted(partition) ? -1 : 0 }
}

/// The replicated state of a share group in its coordinator. The partitions keep the state of the records.
///
/// Member epochs are not logged. No member has a partition to itself, so an outdated epoch only means that it needs its assignment again.
package struct ShareMembership: Equatable, Sendable {
    struct Member: Equatable, Sendable {
        var info: ShareMemberInfo
        /// Sorted.
        var partitions: [GroupTopicPartition] = []
    }

    /// An assigned partition, in the committed and the pending image.
    static let partitionBytes = 2 * GroupTopicPartition.targetBytes

    var epoch: Int32 = 1
    var assignmentEpoch: Int32 = 1
    /// Lets a partition's leader reject a delayed call. It follows the wall clock, so that it also rises across the group's deletion.
    var stateEpoch: Int64 = 0
    var metadataVersion: UInt64 = 0
    private(set) var members = NameTable<Member>()
    private(set) var topics: [KafkaUUID: ShareTopic] = [:]
    /// The number of members with each subscription.
    private(set) var subscriptions: [TopicSubscription: Int] = [:]
    /// The estimated memory of the members and the topics.
    private(set) var footprint = 0

    var state: GroupState { members.isEmpty ? .empty : .stable }
    /// The topics in which the group has delivery state.
    package var topicNames: [String] { topics.values.filter { !$0.isDeleting }.map(\.name).sorted() }
    var topicsInOrder: [(key: KafkaUUID, value: ShareTopic)] { topics.sorted { $0.key < $1.key } }
    var subscribedNames: Set<Name> { subscriptions.keys.reduce(into: []) { $0.formUnion($1.names) } }

    mutating func replay(_ change: ShareChange) {
        switch change {
        case .created: break
        case .member(let id, let info): insert(Member(info: info, partitions: take(id)?.partitions ?? []), as: id)
        case .removed(let id): _ = take(id)
        case .epoch(let number): epoch = number
        case .assignment(let changes):
            assignmentEpoch = epoch
            for change in changes {
                if let member = take(change.member) { insert(Member(info: member.info, partitions: change.partitions), as: change.member) }
            }
        case .topic(let id, let topic):
            footprint += (topic?.footprint ?? 0) - (topics[id]?.footprint ?? 0)
            topics[id] = topic
        case .stateEpoch(let number, let version):
            stateEpoch = number
            metadataVersion = version
        }
    }

    /// The group must have no member with that id.
    mutating func insert(_ member: Member, as id: String) {
        var member = member
        // Equal subscriptions share their memory.
        if let index = subscriptions.index(forKey: member.info.subscription) { member.info.subscription = subscriptions.keys[index] }
        members[id] = member
        count(member, id: id, by: 1)
    }

    private mutating func take(_ id: String) -> Member? {
        guard let member = members[id] else { return nil }
        members[id] = nil
        count(member, id: id, by: -1)
        return member
    }

    private mutating func count(_ member: Member, id: String, by step: Int) {
        let subscription = member.info.subscription
        let before = subscriptions[subscription] ?? 0
        subscriptions[subscription] = before + step == 0 ? nil : before + step
        if before == 0 || before + step == 0 { footprint += step * subscription.footprint }
        footprint += step * (member.info.footprint(id: id) + member.partitions.count * Self.partitionBytes)
    }
}
