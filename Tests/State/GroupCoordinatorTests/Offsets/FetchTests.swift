import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import GroupCoordinator

struct FetchTests {
    @Test func aMissingOffsetIsMinusOneWithoutAnError() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 10)])
        for (group, known) in [("g", Int64(10)), ("unknown", -1)] {
            let response = try host.fetch(group, [("t", [0, 1, 7]), ("u", [0])])
            #expect(response.errorCode == .none)
            #expect(response.groupId == group)
            #expect(response.topics.map(\.name) == ["t", "u"])
            #expect(response.topics.map { $0.partitions.map(\.committedOffset) } == [[known, -1, -1], [-1]])
            #expect(response.topics.allSatisfy { $0.partitions.allSatisfy { $0.errorCode == .none && $0.metadata == "" } })
        }
    }

    @Test func aFetchMakesNoGroup() throws {
        let host = OffsetsHost()
        #expect(try host.fetch("g").topics.isEmpty)
        #expect(try host.fetch("g", []).topics.isEmpty)
        #expect(host.committed.groups.isEmpty)
        #expect(host.log.isEmpty)
    }

    @Test func anOffsetRequestedTwiceIsReturnedTwice() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 10)])
        let response = try host.fetch("g", [("t", [0, 0]), ("t", [0])])
        #expect(response.topics.map { $0.partitions.map(\.committedOffset) } == [[10, 10], [10]])
    }

    /// An answer of a coordinator that was deposed without knowing it would send consumers back to where auto.offset.reset says.
    @Test func aFetchIsAnsweredOnlyWhenTheNodeIsKnownToLead() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 10)])
        #expect(!host.confirmsLeadership)
        _ = try host.fetch("g")
        #expect(host.confirmsLeadership)
    }
}

struct DeleteOffsetsTests {
    @Test func anUnknownGroupIsNotFound() throws {
        #expect(try OffsetsHost().deleteOffsets("g", [("t", [0])]) == [.groupIdNotFound])
        #expect(try OffsetsHost().deleteOffsets("", [("t", [0])]) == [.invalidGroupId])
    }

    @Test func anAbsentOffsetIsNoErrorAndTheGroupStays() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 10), ("t", 1, 20)])
        #expect(try host.deleteOffsets("g", [("t", [0, 5]), ("u", [0])]) == [.none, .none, .none, .none])
        #expect(try host.offsets("g") == ["t-1: 20"])
        #expect(try host.deleteOffsets("g", [("t", [1])]) == [.none, .none])
        #expect(try host.deleteOffsets("g", [("t", [1])]) == [.none, .none])
        #expect(try host.offsets("g").isEmpty)
        #expect(host.committed.groups["g"] != nil)
        #expect(host.differences == 0)
    }

    @Test(arguments: [GroupPhase.preparing, .completing, .stable])
    func consumersKeepWhatTheySubscribeTo(_ phase: GroupPhase) throws {
        var image = GroupsImage.withMember(phase: phase)
        for topic in ["t", "u"] { image.replay(.commit("g", topic, at: WallTime(milliseconds: 5))) }
        let host = OffsetsHost(image)
        #expect(
            try host.deleteOffsets("g", [("t", [0, 9]), ("u", [0])]) == [.none, .groupSubscribedToTopic, .groupSubscribedToTopic, .none])
        #expect(try host.offsets("g") == ["t-0: 1"])
    }

    @Test func subscriptionsThatCannotBeReadKeepEverything() throws {
        let subscription = GroupsImage.subscription(["t"])
        for metadata: Bytes in [
            [], [0], [0, 0], [0xFF, 0xFF] + subscription.dropFirst(2), Bytes(subscription.dropLast()), [0, 0, 0x7F, 0xFF, 0xFF, 0xFF],
        ] {
            let host = OffsetsHost(.withMember(metadata: metadata))
            #expect(try host.deleteOffsets("g", [("u", [0])]) == [.none, .groupSubscribedToTopic])
        }
        // A version newer than all that we know begins like those.
        let newer = [0, 99] + subscription.dropFirst(2) + [0, 0, 0, 0, 0, 0, 0, 5, 0xFF, 0xFF, 1, 2, 3]
        #expect(try OffsetsHost(.withMember(metadata: newer)).deleteOffsets("g", [("u", [0])]) == [.none, .none])
    }

    @Test func subscriptionsOfOtherProtocolsAreUnknown() throws {
        let host = OffsetsHost(.withMember(type: "connect"))
        #expect(try host.deleteOffsets("g", [("t", [0])]) == [.nonEmptyGroup])
        let empty = OffsetsHost(.withMember(phase: .empty, type: "connect"))
        #expect(try empty.deleteOffsets("g", [("t", [0])]) == [.none, .none])
    }
}

/// Stored offsets that have no topic id.
struct TopicsDeletedTests {
    @Test func offsetsGoWithTheirTopicInAllGroups() throws {
        let host = OffsetsHost(.withMember(of: "live"))
        try host.commit("a", [("t", 0, 1), ("t", 1, 1), ("u", 0, 2)])
        try host.commit("b", [("t", 3, 1)])
        try host.commit("c", [("v", 0, 1)])
        try host.commit("live", [("t", 0, 9)], generation: 3, member: "a")
        try host.forgetTopicIDs()
        let before = host.log.count
        try host.topicsDeleted(["t", "v", "never heard of"])
        #expect(try host.offsets("a") == ["u-0: 2"])
        for group in ["b", "c", "live"] { #expect(try host.offsets(group).isEmpty) }
        #expect(host.log.dropFirst(before).filter(\.removesOffsets).map(\.group) == ["a", "b", "c", "live"])
        #expect(host.committed.groups.names == ["a", "b", "c", "live"])
        #expect(host.differences == 0)
    }

    @Test func manyOffsetsGoInSeveralTurns() throws {
        var limits = GroupLimits()
        limits.offsetsRemovedMax = 10
        let host = OffsetsHost(limits: limits)
        for group in 0..<5 { try host.commit("g\(group)", (0..<7).map { ("t", Int32($0), 1) }) }
        try host.forgetTopicIDs()
        let before = host.log.count
        try host.topicsDeleted(["t"])
        func removed() -> Int {
            host.log.dropFirst(before).reduce(0) { sum, record in
                guard case .offsetsRemoved(let partitions) = record.change else { return sum }
                return sum + partitions.count
            }
        }
        #expect(removed() == 10)
        try host.advance(.zero)
        #expect(removed() == 35)
        #expect(host.groups.nextDeadline ?? .distantFuture > host.now)
        #expect(host.differences == 0)
    }

    /// A deletion is told once: a shard that had no leader then would keep the offsets until they expire.
    @Test func offsetsOfATopicThatIsGoneUnheardAreRemovedLater() throws {
        let host = OffsetsHost()
        try host.commit("a", [("t", 0, 1), ("u", 0, 2), ("v", 0, 3)])
        try host.commit("b", [("u", 1, 3)])
        try host.forgetTopicIDs()
        host.metadata.change { ($0.topics["t"], $0.topics["v"]) = (nil, nil) }
        host.cluster.topics = ["u"]
        try host.advance(.seconds(601))
        // Perhaps it is only this node that does not know them yet: the controller says which are gone, whatever the time of day.
        guard case .findDeletedTopics(let topics, let requestedAt) = try #require(host.immediateEffects.first) else {
            Issue.record("the first effect must look for deleted topics")
            return
        }
        #expect(topics == ["t", "v"])
        #expect(try host.offsets("a") == ["t-0: 1", "u-0: 2", "v-0: 3"])
        try host.commit("b", [("t", 1, 4)])
        try host.perform { $0.offsets.cleaner.topicsDeleted(["t": requestedAt], &$1) }
        #expect(try host.offsets("a") == ["u-0: 2", "v-0: 3"])
        #expect(try host.offsets("b") == ["t-1: 4", "u-1: 3"])
        #expect(host.differences == 0)
    }

    @Test func offsetsOfARecreatedTopicStay() throws {
        var limits = GroupLimits()
        limits.offsetsRemovedMax = 1
        let host = OffsetsHost(limits: limits)
        try host.commit("g", [("t", 0, 1), ("t", 1, 1)])
        try host.forgetTopicIDs()
        try host.topicsDeleted(["t"])
        #expect(try host.offsets("g") == ["t-1: 1"])
        host.skip(.milliseconds(1))
        try host.commit("g", [("t", 1, 2), ("t", 0, 3)])
        try host.advance(.seconds(1))
        #expect(try host.offsets("g") == ["t-0: 3", "t-1: 2"])
    }
}

extension GroupRecord {
    var removesOffsets: Bool { if case .offsetsRemoved = change { true } else { false } }

    static func commit(_ group: String, _ topic: String, partition: Int32 = 0, at time: WallTime, expiresAt: WallTime? = nil) -> GroupRecord
    {
        let offset = CommittedOffset(offset: 1, leaderEpoch: -1, metadata: "", committedAt: time, expiresAt: expiresAt)
        return GroupRecord(group: group, .offsets([OffsetChange(GroupPartition(topic: topic, partition: partition), offset)], at: time))
    }
}
