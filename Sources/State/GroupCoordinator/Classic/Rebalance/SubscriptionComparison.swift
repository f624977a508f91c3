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
            guard old.name.hasSameBytes(as: new.name), var expected = subscription(of: old), let actual = subscription(of: new) else {
                return false
            }
            // Sarama's other assignors return the user data of the assignment.
            expected.userData = new.name == "cooperative-sticky" ? ByteBuffer(integer: generation) : assignment.userData
            // A member that still owns partitions has not ended its session. It rejoins for the second round of a rebalance.
            return actual.userData != nil && actual.ownedPartitions.isEmpty && actual == expected
        }
    }

    private static func subscription(of offered: MemberProtocol) -> ConsumerProtocolSubscription? {
        ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: offered.metadata)?.message
    }
}
