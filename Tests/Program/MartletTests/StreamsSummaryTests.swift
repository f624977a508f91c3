import KafkaMessages
import Testing

@testable import ClusterTools
@testable import KafkaClient

struct StreamsSummaryTests {
    /// A subtopology that merges two source topics and has a store. One member runs tasks 0 and 2, and is to get task 1 for task 2.
    private func group(_ state: String, _ counts: [String: Int], changelog: String = "log") -> GroupDescription {
        func tasks(_ partitions: [Int32]) -> [StreamsGroupDescribeResponse.TaskIDs] {
            var list = StreamsGroupDescribeResponse.TaskIDs()
            list.subtopologyId = "0"
            list.partitions = partitions
            return [list]
        }
        var subtopology = StreamsGroupDescribeResponse.Subtopology()
        subtopology.subtopologyId = "0"
        subtopology.sourceTopics = ["large", "small"]
        subtopology.stateChangelogTopics = [.with { $0.topic = changelog }]
        var member = StreamsGroupDescribeResponse.Member()
        member.assignment.activeTasks = tasks([2, 0])
        member.assignment.standbyTasks = tasks([1])
        member.targetAssignment.activeTasks = tasks([0, 1])
        var described = StreamsGroupDescribeResponse.Group()
        described.state = state
        described.topology = .with { $0.subtopologies = [subtopology] }
        described.members = [member]
        return GroupDescription(described, partitionCounts: counts, coordinator: 1)
    }

    @Test func aMemberOwnsOnlyTheExistingPartitionsOfItsActiveTasks() throws {
        let member = try #require(group("Reconciling", ["large": 3, "small": 2, "log": 3]).members.first)
        #expect(member.assigned == [TopicPartition("large", 0), TopicPartition("large", 2), TopicPartition("small", 0)])
        #expect(member.revoking == [TopicPartition("large", 2)])
        #expect(member.awaited == [TopicPartition("large", 1), TopicPartition("small", 1)])
        #expect(StreamsMemberSummary(member)?.tasks.description == "active 0_0 0_2; standby 0_1")
    }

    @Test(arguments: [
        (["large": 3], "source topics are missing: small."),
        (["large": 3, "small": 2], "internal topics are missing: log."),
        (["large": 4, "small": 2, "log": 3], "the changelog topic log has 3 partitions, but subtopology 0 has 4 tasks"),
        (["large": 3, "small": 2, "log": 3], "large has 3, small has 2, log has 3"),
    ])
    func theReasonForNotReadyIsInferredFromTheTopics(_ counts: [String: Int], _ expected: String) {
        #expect(group("NotReady", counts).notReadyReason?.contains(expected) == true)
        #expect(group("Empty", counts).notReadyReason == nil)
    }

    @Test func aSourceTopicThatServesAsAChangelogIsNotInternal() {
        #expect(group("Empty", ["large": 3, "small": 3], changelog: "small").streamsStateNote == nil)
    }
}
