package import Environment
import KafkaMessages

/// The replicated membership of a group, with one case for each group protocol.
///
/// Code that is not specific to one protocol switches over it without a `default`. A new case fails to compile at every place that has
/// to handle it.
package enum GroupMembership: Equatable, Sendable {
    /// JoinGroup, SyncGroup and Heartbeat. Also a group that has only ever had offsets.
    case classic(ClassicMembership)
    /// ConsumerGroupHeartbeat (KIP-848). Indirect, so that it does not enlarge the classic groups.
    indirect case consumer(ConsumerMembership)
    /// ShareGroupHeartbeat (KIP-932). Such a group has no committed offsets, and never changes its type.
    indirect case share(ShareMembership)
    /// StreamsGroupHeartbeat (KIP-1071).
    indirect case streams(StreamsMembership)

    /// Nil for a group of another protocol.
    package var consumer: ConsumerMembership? { if case .consumer(let consumer) = self { consumer } else { nil } }
    package var share: ShareMembership? { if case .share(let share) = self { share } else { nil } }
    package var streams: StreamsMembership? { if case .streams(let streams) = self { streams } else { nil } }

    /// The number of the last generation, or the group epoch; 0 before the first.
    package var generation: Int32 {
        switch self {
        case .classic(let classic): classic.generation
        case .consumer(let consumer): consumer.epoch
        case .share(let share): share.epoch
        case .streams(let streams): streams.epoch
        }
    }

    var hasMembers: Bool {
        switch self {
        case .classic(let classic): !classic.members.isEmpty
        case .consumer(let consumer): !consumer.members.isEmpty
        case .share(let share): !share.members.isEmpty
        case .streams(let streams): !streams.members.isEmpty
        }
    }

    func hasMember(_ id: String) -> Bool {
        switch self {
        case .classic(let classic): classic.members[id] != nil
        case .consumer(let consumer): consumer.members[id] != nil
        case .share(let share): share.members[id] != nil
        case .streams(let streams): streams.members[id] != nil
        }
    }

    /// When the last member left, or when a commit created the group; nil while it has members, and for a share group.
    package var emptySince: WallTime? {
        switch self {
        case .classic(let classic): classic.emptySince
        case .consumer(let consumer): consumer.emptySince
        case .streams(let streams): streams.emptySince
        case .share: nil
        }
    }

    /// The rebalances that the group keeps when it changes its protocol. An empty group keeps none, because its generations start again.
    private var inheritedHistory: [RebalanceFact] {
        switch self {
        case .classic(let classic): hasMembers ? classic.history : []
        case .consumer(let consumer): hasMembers ? consumer.history : []
        case .share, .streams: []
        }
    }

    /// The topics that the members consume. It parses the metadata of every member.
    var subscription: GroupSubscription {
        switch self {
        case .classic(let classic): classic.subscription
        case .consumer(let consumer): consumer.subscription
        case .streams(let streams): streams.members.isEmpty ? .none : .topics(Set(streams.topology.readers.keys))
        case .share: .opaque
        }
    }

    /// The partitions that members own or are about to receive, by topic. The lists are in no order, and may have duplicates. A classic
    /// group's leader may also have assigned partitions that do not exist. It parses the assignment of every classic member.
    package var assignedPartitions: [String: [Int32]] {
        var assigned: [String: [Int32]] = [:]
        switch self {
        case .classic(let classic):
            guard classic.protocolType == ConsumerProtocolBytes.protocolType else { break }
            for member in classic.members.values {
                let parsed = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: member.assignment)
                for topic in parsed?.message.assignedPartitions ?? [] { assigned[topic.topic, default: []] += topic.partitions }
            }
        case .consumer(let consumer):
            for member in consumer.members.unordered {
                for item in member.target + (member.progress.assigned + member.progress.revoking).map(\.item) {
                    if let name = consumer.topics[item.topic]?.name { assigned[name, default: []].append(item.partition) }
                }
            }
        case .streams(let streams):
            assigned = streams.partitions(of: streams.members.unordered.flatMap { $0.target + $0.held }.filter { !$0.isStandby })
        // The lag of a share group does not follow from committed offsets.
        case .share: break
        }
        return assigned
    }

    /// Replays a record of the classic protocol.
    mutating func updateClassic(_ update: (inout ClassicMembership) -> Void) {
        switch self {
        case .classic(var classic):
            // Drop the enum's reference first, or the update would copy the member table.
            self = .classic(ClassicMembership())
            update(&classic)
            self = .classic(classic)
        case .consumer, .share, .streams: break
        }
    }

    mutating func replayShare(_ change: ShareChange) {
        guard var share else { return }
        // Drop the enum's reference first, or the update would copy the member table.
        self = .classic(ClassicMembership())
        share.replay(change)
        self = .share(share)
    }

    mutating func replayStreams(_ change: StreamsChange) {
        if case .begun(let topology, let time) = change { return self = .streams(StreamsMembership(topology, emptySince: time)) }
        guard var streams else { return }
        // Drop the enum's reference first, or the update would copy the member table.
        self = .classic(ClassicMembership())
        streams.replay(change)
        self = .streams(streams)
    }

    /// Replays a record of the consumer protocol.
    mutating func replay(_ change: ConsumerChange) {
        switch change {
        case .begun(let epoch, let time): self = .consumer(ConsumerMembership(epoch: epoch, emptySince: time, history: inheritedHistory))
        case .ended(let time):
            self = .classic(
                ClassicMembership(protocolType: ConsumerProtocolBytes.protocolType, emptySince: time, history: inheritedHistory))
        default:
            guard var consumer else { return }
            // Drop the enum's reference first, or the update would copy the member table.
            self = .classic(ClassicMembership())
            consumer.replay(change)
            self = .consumer(consumer)
        }
    }
}

/// The topics that a group's members consume, as far as the coordinator can know.
enum GroupSubscription: Equatable {
    /// No members.
    case none
    case topics(Set<String>)
    /// A consumer's subscription cannot be parsed, so it may include any topic.
    case unreadable
    /// Members of another protocol type (`connect`, ...).
    case opaque

    /// Whether offsets of the topic may be in use.
    func includes(_ topic: String) -> Bool {
        switch self {
        case .none: false
        case .topics(let topics): topics.contains(topic)
        case .unreadable, .opaque: true
        }
    }
}
