import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// KIP-211, and what went wrong with it elsewhere.
struct ExpiryTests {
    /// Retention is seven days and groups are looked at every ten minutes, as in Kafka.
    private let week = Duration.seconds(7 * 86_400)
    private let justUnderAWeek = Duration.seconds(7 * 86_400 - 60)
    private let aLook = Duration.seconds(660)

    @Test func aSimpleGroupsOffsetExpiresAWeekAfterItsCommitAndTheGroupWithTheLast() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)])
        try host.advance(.seconds(86_400))
        try host.commit("g", [("t", 1, 1)])
        try host.advance(.seconds(6 * 86_400 - 60))
        #expect(try host.offsets("g") == ["t-0: 1", "t-1: 1"])
        try host.advance(aLook)
        #expect(try host.offsets("g") == ["t-1: 1"])
        try host.advance(.seconds(86_400))
        #expect(host.committed.groups.isEmpty)
        #expect(host.log.contains(GroupRecord(group: "g", .deleted)))
        #expect(host.differences == 0)
    }

    @Test func aGroupsOffsetsExpireAWeekAfterItsLastMemberWent() throws {
        var image = GroupsImage.withMember(phase: .empty)
        // Committed long before.
        image.replay(.commit("g", "t", at: WallTime(milliseconds: 1_700_000_000_000)))
        let host = OffsetsHost(image)
        try host.advance(justUnderAWeek)
        #expect(try host.offsets("g") == ["t-0: 1"])
        try host.advance(aLook)
        #expect(host.committed.groups.isEmpty)
    }

    @Test func aWeekendWithoutCommitsCostsALivingGroupNothing() throws {
        var image = GroupsImage.withMember()
        image.replay(.commit("g", "t", at: WallTime(milliseconds: 1_790_000_005_000)))
        let host = OffsetsHost(image)
        try host.advance(.seconds(20 * 86_400))
        #expect(try host.offsets("g") == ["t-0: 1"])
    }

    /// KAFKA-13636.
    @Test(arguments: [GroupPhase.preparing, .completing])
    func nothingExpiresWhileAGroupRebalances(_ phase: GroupPhase) throws {
        var image = GroupsImage.withMember(phase: phase)
        for topic in ["t", "u"] { image.replay(.commit("g", topic, at: WallTime(milliseconds: 1_700_000_000_000))) }
        let host = OffsetsHost(image)
        try host.advance(aLook)
        #expect(try host.offsets("g") == ["t-0: 1", "u-0: 1"])
    }

    @Test func aGroupThatIsJoinedAfterALongTimeKeepsItsOffsets() throws {
        for version: Int16 in [3, 9] {
            var image = GroupsImage.withMember(phase: .empty)
            image.replay(.commit("g", "t", at: WallTime(milliseconds: 1_700_000_000_000)))
            let host = OffsetsHost(image)
            // The look at groups is due, and so is the offset; but a member came just before (v9: has asked for its id).
            host.skip(.seconds(8 * 86_400))
            #expect((try host.join("g", version: version) != nil) == (version == 9))
            try host.perform { $0.timePassed(topics: TestCluster(), &$1) }
            #expect(try host.offsets("g") == ["t-0: 1"])
        }
    }

    @Test func consumersLetGoOfWhatTheyNoLongerSubscribeTo() throws {
        var image = GroupsImage.withMember(metadata: GroupsImage.subscription(["t"]))
        for topic in ["t", "u"] { image.replay(.commit("g", topic, at: WallTime(milliseconds: 1_790_000_005_000))) }
        let host = OffsetsHost(image)
        try host.advance(justUnderAWeek)
        #expect(try host.offsets("g") == ["t-0: 1", "u-0: 1"])
        try host.advance(aLook)
        #expect(try host.offsets("g") == ["t-0: 1"])
        #expect(host.committed.groups["g"]?.classic.members.count == 1)
    }

    @Test func membersWhoseSubscriptionIsUnknownKeepEverything() throws {
        for image in [GroupsImage.withMember(type: "connect"), .withMember(metadata: [0, 0])] {
            var image = image
            image.replay(.commit("g", "u", at: WallTime(milliseconds: 1_700_000_000_000)))
            let host = OffsetsHost(image)
            try host.advance(.seconds(20 * 86_400))
            #expect(try host.offsets("g") == ["u-0: 1"])
        }
    }

    @Test func aGroupThatDiesOutIsForgottenAWeekAfterItsSessionsEnd() throws {
        var image = GroupsImage.withMember(sessionTimeoutMilliseconds: 45_000)
        image.replay(.commit("g", "t", at: WallTime(milliseconds: 1_700_000_000_000)))
        let host = OffsetsHost(image)
        try host.advance(.seconds(46))
        #expect(host.committed.groups["g"]?.classic.phase == .empty)
        try host.advance(justUnderAWeek)
        #expect(try host.offsets("g") == ["t-0: 1"])
        try host.advance(aLook)
        #expect(host.committed.groups.isEmpty)
        #expect(host.differences == 0)
    }

    /// Kafka counts from when the group was emptied, and forgets what an admin sets a week later with the next look.
    @Test func offsetsCommittedToAnEmptyGroupAreKeptForAWeek() throws {
        var image = GroupsImage.withMember(phase: .empty)
        image.replay(.commit("g", "t", at: WallTime(milliseconds: 1_790_000_005_000)))
        let host = OffsetsHost(image)
        try host.advance(.seconds(6 * 86_400))
        try host.commit("g", [("t", 0, 77)])
        try host.advance(justUnderAWeek)
        #expect(try host.offsets("g") == ["t-0: 77"])
        try host.advance(aLook)
        #expect(host.committed.groups.isEmpty)
    }

    @Test func aRetentionTimeOfTheCommitCountsWhateverTheSettingsSay() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)], version: 4, retention: 3_600_000)
        try host.commit("g", [("t", 1, 1)], version: 4, retention: 30 * 86_400_000)
        try host.commit("g", [("t", 2, 1)], version: 4)
        try host.advance(.seconds(3600))
        try host.advance(aLook)
        #expect(try host.offsets("g") == ["t-1: 1", "t-2: 1"])
        try host.advance(.seconds(8 * 86_400))
        #expect(try host.offsets("g") == ["t-1: 1"])
        // A new commit without one goes by the settings.
        try host.commit("g", [("t", 1, 2)])
        try host.advance(.seconds(8 * 86_400))
        #expect(host.committed.groups.isEmpty)
    }

    @Test func aGroupWithoutOffsetsIsForgottenSoonAfterItIsEmpty() throws {
        let host = OffsetsHost(.withMember(phase: .empty))
        try host.advance(.seconds(300))
        #expect(host.committed.groups["g"] != nil)
        try host.advance(.seconds(1200))
        #expect(host.committed.groups.isEmpty)
    }

    @Test func workIsBoundedPerTurnAndInOrderOfName() throws {
        var limits = GroupLimits()
        limits.offsetsRemovedMax = 10
        let host = OffsetsHost(limits: limits)
        for group in (0..<8).shuffled(using: &Self.seed) { try host.commit("g\(group)", (0..<7).map { ("t", Int32($0), 1) }) }
        try host.commit("large", (0..<35).map { ("t", Int32($0), 1) })
        let before = host.log.count
        host.skip(.seconds(8 * 86_400))
        var turns = 0
        while let next = host.groups.nextDeadline, next <= host.now {
            let logged = host.log.count
            try host.perform { $0.timePassed(topics: TestCluster(), &$1) }
            let removed = host.log.dropFirst(logged).reduce(0) { sum, record in
                guard case .offsetsRemoved(let partitions) = record.change else { return sum }
                return sum + partitions.count
            }
            #expect(removed <= 10)
            turns += 1
        }
        #expect(turns >= 10)
        #expect(host.committed.groups.isEmpty)
        let order = host.log.dropFirst(before).filter(\.removesOffsets).map(\.group)
        #expect(order == order.sorted())
        #expect(host.differences == 0)
    }

    @Test func aNewCoordinatorExpiresWhatTheOldOneDidNot() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)])
        // No coordinator lasts until its first look; the last one does.
        for _ in 0..<2500 {
            host.skip(.seconds(299))
            try host.changeLeader()
        }
        #expect(try host.offsets("g") == ["t-0: 1"])
        try host.advance(aLook)
        #expect(host.committed.groups.isEmpty)
    }

    @Test func newSettingsCountFromTheNextLook() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)])
        try host.advance(.seconds(3600))
        host.change { $0.offsetsRetentionMilliseconds = 60_000 }
        try host.advance(aLook)
        #expect(host.committed.groups.isEmpty)
    }

    @Test func aDeletedGroupDoesNotComeBack() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)])
        #expect(try host.deleteGroup("g") == .none)
        #expect(try host.offsets("g").isEmpty)
        #expect(host.differences == 0)
        try host.changeLeader()
        #expect(try host.offsets("g") == [])
    }

    @Test func aShardWithoutGroupsAsksForNoTime() throws {
        let host = OffsetsHost()
        host.change { $0.historyRetentionMilliseconds = 0 }
        #expect(host.groups.nextDeadline == nil)
        try host.commit("g", [("t", 0, 1)])
        #expect(host.groups.nextDeadline != nil)
        _ = try host.deleteGroup("g")
        #expect(host.groups.nextDeadline == nil)
    }

    nonisolated(unsafe) private static var seed = SeededRandom(seed: 9)
}
