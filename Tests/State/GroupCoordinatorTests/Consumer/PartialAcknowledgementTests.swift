import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// A member acknowledges less than its assignment, because it has not resolved a topic id yet. Meanwhile a second member joins.
@Suite struct PartialAcknowledgementTests {
    private let coordinator = TestCoordinator.withTopic()

    private func joinTwo(first traits: ClientTraits) throws -> (TestConsumer, TestConsumer) {
        let (a, b) = (TestConsumer(coordinator, "a", traits: traits), TestConsumer(coordinator, "b"))
        a.join()
        try #require(a.partitions == [0, 1, 2, 3])
        b.join()
        return (a, b)
    }

    @Test func javaMustRevokeThePartitionsThatItIsAboutToTake() throws {
        let (a, b) = try joinTwo(first: .toleratesShortIntervals)
        let epoch = a.epoch
        a.send { $0.topicPartitions = [] }
        #expect(a.partitions == [0, 1] && a.epoch == epoch)
        b.send()
        #expect(b.partitions.isEmpty)

        a.send { $0.topicPartitions = [.with { ($0.topicId, $0.partitions) = (a.assigned[0].topic, [0, 1, 2, 3]) }] }
        b.send()
        #expect(b.partitions.isEmpty)

        a.acknowledge()
        b.send()
        #expect(b.partitions == [2, 3])
    }

    /// It may never have received those partitions, and would then see nothing to acknowledge.
    @Test func aFullHeartbeatOfJavaFreesThemAtOnce() throws {
        let (a, b) = try joinTwo(first: .toleratesShortIntervals)
        a.sendFull { $0.topicPartitions = [] }
        b.send()
        #expect(b.partitions == [2, 3])
    }

    /// A heartbeat without a list comes from a member that has accepted its assignment, and waits for its application.
    @Test(arguments: [false, true]) func aStartingLibrdkafkaMemberFreesThemOnlyWhenItListsNoPartitionsAgain(listsNone: Bool) throws {
        let (a, b) = try joinTwo(first: [])
        a.sendFull { $0.topicPartitions = [] }
        b.send()
        #expect(a.partitions == [0, 1] && b.partitions.isEmpty)
        if listsNone { a.sendFull { $0.topicPartitions = [] } } else { a.send() }
        b.send()
        #expect(b.partitions == (listsNone ? [2, 3] : []))
    }

    @Test func otherClientsFreeThemAtOnce() throws {
        let (a, b) = try joinTwo(first: [])
        a.send { $0.topicPartitions = [] }
        b.send()
        #expect(b.partitions == [2, 3])
    }
}
