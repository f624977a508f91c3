import KafkaClient
import NIOCore
import Testing

@testable import Bench

struct MemberTests {
    private let settings = MemberSettings(heartbeatInterval: .seconds(3), topic: "t", patience: .seconds(1))

    @Test func membersSendTheConsumerProtocol() throws {
        let (first, second) = (try settings.metadata(1), try settings.metadata(2))
        #expect(first != second)
        #expect(ConsumerProtocol.topics(in: first) == ["t"])
        #expect(ConsumerProtocol.partitions(in: try settings.assignment(5)) == [TopicPartition("t", 5)])
    }

    @Test func theCoordinatorsTimeLeavesOutTheWaitForMembers() {
        let start = NIODeadline.now()
        var course = RebalanceTimeline()
        course.begun = start
        course.lastJoinSent = start + .seconds(3)
        course.lastJoinAnswered = start + .seconds(3) + .milliseconds(4)
        course.lastSyncSent = start + .seconds(4)
        course.lastSyncAnswered = start + .seconds(4) + .milliseconds(2)
        #expect(course.coordinator == .milliseconds(6))
        #expect(course.total == .seconds(4) + .milliseconds(2))
    }

    @Test func aGroupIsBalancedOnceEachPartitionHasMovedToItsNewOwner() {
        var ownership = PartitionOwnership()
        let changes: [([Int32]?, [Int32]?)] = [(nil, [0, 1, 2]), (nil, []), ([0, 1, 2], [0, 1]), ([], [2])]
        var balanced: [Bool] = []
        for (before, after) in changes {
            #expect(ownership.replace(before, with: after) == nil)
            balanced.append(ownership.isBalanced(members: 2, partitions: 3))
        }
        #expect(balanced == [false, false, false, true])
        #expect(ownership.replace(nil, with: [1]) == 1)
    }

    @Test(arguments: [(1, 0), (3, 100_000), (2, 3), (10_000, 50_000)])
    func offsetsAreSharedOutWhole(_ groups: Int, _ offsets: Int) {
        var options = GroupsOptions()
        options.offsetGroups = groups
        options.offsets = offsets
        #expect(options.offsetsPerGroup * groups >= offsets)
        #expect((options.offsetsPerGroup - 1) * groups < max(offsets, 1))
    }
}
