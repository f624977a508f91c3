import KafkaMessages
import KafkaProtocol
import NIOCore

/// Compares the assignment that a group leader has computed again with the one that its generation has.
enum AssignmentComparison {
    private struct Partition: Hashable {
        var topic: String
        var index: Int32
    }

    /// One member's assignment, whatever the order of its topics and partitions.
    private struct Share: Equatable {
        var partitions: Set<Partition> = []
        var userData = ByteBuffer()

        /// Nil if the bytes are not a consumer's assignment. A member that the leader omits has no bytes.
        init?(_ bytes: Bytes) {
            guard !bytes.isEmpty else { return }
            guard let message = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: bytes)?.message else { return nil }
            for topic in message.assignedPartitions {
                for index in topic.partitions { partitions.insert(Partition(topic: topic.topic, index: index)) }
            }
            userData = message.userData ?? ByteBuffer()
        }
    }

    private static let changed = "its assignment had changed"

    /// What has changed, as a clause for `martlet groups explain`; nil if the generation can keep its assignment.
    ///
    /// Some assignors depend on the order of the members, which a new coordinator does not know. The same partitions, dealt out as evenly
    /// in another order, are therefore no change.
    static func difference(of proposed: [String: Bytes], from group: ClassicMembership) -> String? {
        let members = Array(group.members.values)
        if members.allSatisfy({ $0.assignment == proposed[$0.id] ?? [] }) { return nil }
        let old = members.compactMap { Share($0.assignment) }
        let new = members.compactMap { Share(proposed[$0.id] ?? []) }
        guard old.count == members.count, new.count == members.count else { return changed }
        if old == new { return nil }
        let differing = Set(old.flatMap(\.partitions)).symmetricDifference(new.flatMap(\.partitions))
        if let topic = differing.map(\.topic).min() { return "its assignment had other partitions of \(topic)" }
        let isAsEven = old.map(\.partitions.count).sorted() == new.map(\.partitions.count).sorted()
        // The user data of Sarama's sticky assignor only repeats the member's partitions and the generation.
        let hasUserData = group.protocolName != "sticky" && (old + new).contains { $0.userData.readableBytes > 0 }
        let isSubscribed = zip(members, old).allSatisfy { subscribes($0, to: $1, under: group.protocolName ?? "") }
        return isAsEven && !hasUserData && isSubscribed ? nil : changed
    }

    /// A static member can change its subscription without a rebalance.
    private static func subscribes(_ member: MemberImage, to share: Share, under protocolName: String) -> Bool {
        guard let chosen = member.protocols.first(where: { $0.name.hasSameBytes(as: protocolName) }),
            let subscription = ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: chosen.metadata)?.message
        else { return false }
        let topics = Set(subscription.topics)
        return share.partitions.allSatisfy { topics.contains($0.topic) }
    }
}
