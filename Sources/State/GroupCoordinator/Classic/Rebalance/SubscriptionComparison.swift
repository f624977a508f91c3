import KafkaMessages
import KafkaProtocol
import NIOCore

/// Compares the protocols with which a consumer rejoins with those that it has in its generation.
enum SubscriptionComparison {
    /// Whether the protocols differ only by what the member has learned from its current assignment. Sticky assignors report that in
    /// every JoinGroup, so their metadata is never the same twice.
    static func onlyRestatesAssignment(_ protocols: [MemberProtocol], of member: MemberImage, generation: Int32) -> Bool {
        guard protocols.count == member.protocols.count,
            let assignment = ConsumerProtocolBytes.parse(ConsumerProtocolAssignment.self, from: member.assignment)?.message
        else { return false }
        return zip(member.protocols, protocols).allSatisfy { old, new in
            if old == new { return true }
            guard old.name.hasSameBytes(as: new.name), let before = subscription(of: old), let now = subscription(of: new) else {
                return false
            }
            // A member that keeps partitions while it joins may be asking for the second round of a cooperative rebalance.
            guard before.ownedPartitions.isEmpty, now.ownedPartitions.isEmpty else { return false }
            // Sarama's cooperative assignor reports the generation. Its others return the user data of the assignment.
            let learned = new.name == "cooperative-sticky" ? ByteBuffer(integer: generation) : assignment.userData
            return learned != nil && now.userData == learned && now.topics == before.topics && now.rackId == before.rackId
        }
    }

    private static func subscription(of offered: MemberProtocol) -> ConsumerProtocolSubscription? {
        ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: offered.metadata)?.message
    }
}
