package import Coordination
package import Environment
import KafkaMessages
package import KafkaProtocol
package import NIOCore

/// An offset that a mirror copies between clusters. It has no leader epoch: one that is too high would stall a consumer.
package struct CopiedOffset: Equatable, Sendable {
    package var offset: Int64
    package var metadata: String

    package init(_ offset: Int64, metadata: String = "") {
        self.offset = offset
        self.metadata = metadata
    }
}

/// What a mirror needs to know about a group of this cluster.
package struct LocalGroup: Sendable {
    package var name: String
    /// Also while the first members wait for their generation.
    package var hasMembers = false
    /// When the last member left.
    package var emptySince: WallTime?
    package var offsets = OffsetTable()
    /// Nil unless it is a share group.
    package var shareTopics: [String]?
}

/// Reads and writes the offsets of one shard's groups for a mirror.
package struct MirroredOffsets {
    private static let client = GroupClient(connection: ConnectionID(core: .max, serial: .max), clientID: "martlet-mirror", host: "")

    private let groups: ConsumerGroups

    package init(_ groups: ConsumerGroups) { self.groups = groups }

    /// Whether a classic group of this type has members that are not consumers, and whose topics are therefore unknown.
    package static func hidesTopics(protocolType: String) -> Bool {
        !protocolType.isEmpty && protocolType != ConsumerProtocolBytes.protocolType
    }

    /// The topics in a classic consumer's subscription; none if the bytes are something else.
    package static func subscribedTopics(in metadata: ByteBuffer, protocolType: String) -> [String] {
        guard protocolType == ConsumerProtocolBytes.protocolType else { return [] }
        return ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: Array(buffer: metadata))?.message.topics ?? []
    }

    /// - Parameter name: nil for all groups, in no order.
    package func describe(_ name: String?) -> [LocalGroup] {
        func describe(_ name: String, _ group: GroupImage) -> LocalGroup {
            LocalGroup(
                name: name,
                hasMembers: group.membership.share == nil ? !groups.offsets.memberships.isEmpty(name) : group.membership.hasMembers,
                emptySince: group.membership.emptySince,
                offsets: group.offsets.withoutDeletedTopics(in: groups.state.catalog),
                shareTopics: group.membership.share?.topicsInOrder.map(\.value.name))
        }
        guard let name else { return groups.image.groups.map { describe($0.name, $0.value) } }
        return groups.image.groups[name].map { [describe(name, $0)] } ?? []
    }

    /// Stores offsets of the source. Without `replacesOwn`, it skips those of topics that the group may already read here.
    package func store(
        _ offsets: [GroupPartition: CopiedOffset], of name: String, isShareGroup: Bool, replacesOwn: Bool = false,
        reply: @escaping Reply<ErrorCode>,
        _ decision: inout GroupDecision
    ) {
        let catalog = groups.state.catalog
        let byTopic = Dictionary(grouping: offsets, by: \.key.topic).filter { replacesOwn || catalog.mirrorsOffsets(of: name, in: $0.key) }
        let topics = byTopic.keys.sorted().compactMap(catalog.topic(named:))
        guard !topics.isEmpty else { return decision.respond(reply, ErrorCode.none) }
        if let known = groups.state.membership(of: name), (known.share != nil) != isShareGroup {
            return decision.respond(reply, ErrorCode.inconsistentGroupProtocol)
        }
        guard !isShareGroup else {
            var starts: [GroupTopicPartition: Int64] = [:]
            for topic in topics {
                for (key, value) in byTopic[topic.name] ?? [] {
                    starts[GroupTopicPartition(topic: topic.id, partition: key.partition)] = value.offset
                }
            }
            let respond: Reply<ShareAdminResult> = { [starts] outcome in
                reply(
                    outcome.map { result in
                        let isComplete = starts.keys.allSatisfy { result.partitions[$0] == ErrorCode.none }
                        return isComplete || !result.code.isNone ? result.code : .leaderNotAvailable
                    })
            }
            return groups.share.keeper.reset(name, to: starts, in: topics, from: Self.client, isRestore: true, reply: respond, &decision)
        }
        // Generation 0 keeps the offset history from recording each copy as an administrator's reset.
        var request = OffsetCommitRequest.with {
            $0.groupId = name
            $0.generationIdOrMemberEpoch = 0
        }
        for topic in topics {
            var entry = OffsetCommitRequest.OffsetCommitRequestTopic.with { $0.name = topic.name }
            entry.partitions = (byTopic[topic.name] ?? []).sorted { $0.key.partition < $1.key.partition }.map { key, value in
                .with {
                    $0.partitionIndex = key.partition
                    $0.committedOffset = value.offset
                    $0.committedMetadata = value.metadata
                }
            }
            request.topics.append(entry)
        }
        let respond: Reply<OffsetCommitResponse> = { outcome in
            reply(outcome.map { $0.topics.flatMap(\.partitions).first { !$0.errorCode.isNone }?.errorCode ?? ErrorCode.none })
        }
        groups.offsets.commit(request, version: 8, from: Self.client, isRestore: true, reply: respond, &decision)
    }
}
