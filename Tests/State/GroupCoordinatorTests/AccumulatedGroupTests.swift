import Coordination
import Environment
import KafkaProtocol
import TestTraits
import Testing

@testable import GroupCoordinator

/// No turn does work in proportion to the abandoned groups. A step is a record, or a lookup of a group's topic in the metadata.
struct AccumulatedGroupTests {
    private final class Shard: ClusterContext {
        let hasSilentPeer = false
        let metadata = TestMetadata()
        private(set) var logic: ConsumerGroups!
        private(set) var now = Instant.origin
        private(set) var longestTurn = 0
        private(set) var steps = 0
        private(set) var effects: [GroupEffect] = []

        static let origin = WallTime(milliseconds: 1_790_000_000_000)

        init(_ image: GroupsImage) {
            metadata.create("t", partitions: 1)
            logic = ConsumerGroups(settings: GroupSettings(), limits: GroupLimits(), random: SeededRandom(seed: 1)) { [unowned self] in
                steps += 1
                return metadata.catalog
            }
            logic.lead(image, at: now, in: self)
            longestTurn = steps
        }

        func hasTopic(_ name: String) -> Bool {
            steps += 1
            return metadata.catalog.topics[name] != nil
        }

        func turn(_ operation: (ConsumerGroups, inout GroupDecision) -> Void) {
            let before = steps
            let time = WallTime(milliseconds: Self.origin.milliseconds + (now - .origin).milliseconds)
            var decision = GroupDecision(now: now, wallTime: time, featureLevel: level)
            operation(logic, &decision)
            steps += decision.records.count
            effects += decision.immediateEffects
            longestTurn = max(longestTurn, steps - before)
        }

        var level = FeatureLevel.known.lowerBound

        func advance(_ duration: Duration) {
            let end = now + duration
            while let next = logic.nextDeadline, next <= end {
                now = max(now, next)
                turn { $0.timePassed(topics: self, &$1) }
            }
            now = end
        }
    }

    private static let slice = NameCursor.stepsPerTurn

    private static func abandoned(_ count: Int, topic: String = "t", in image: GroupsImage = GroupsImage()) -> GroupsImage {
        var image = image
        for number in 0..<count { image.replay(.commit("dead-\(100_000 + number)", topic, at: Shard.origin)) }
        return image
    }

    /// Runs the scenario with some groups, and with ten times as many.
    private func expectBoundedTurns(_ scenario: (_ groups: Int) -> Shard) {
        let (small, large) = (scenario(Self.slice * 2), scenario(Self.slice * 20))
        #expect(large.steps >= 9 * small.steps && small.longestTurn > 0, "the scenario must visit all groups")
        #expect(large.longestTurn <= small.longestTurn * 3 / 2)
    }

    @Test func aNewLeaderAdoptsMembersAtOnceAndCountsTheRestInSlices() {
        let small = Shard(Self.abandoned(Self.slice, in: .withMember(of: "live")))
        let large = Shard(Self.abandoned(Self.slice * 10, in: .withMember(of: "live")))
        #expect(large.logic.classic.table.live["live"]?.members.count == 1)
        #expect(large.logic.memory.bytes == small.logic.memory.bytes)
        let perGroup = large.logic.memory["dead-100000"]?.bytes ?? 0
        large.turn { $0.timePassed(topics: large, &$1) }
        #expect(large.logic.memory.bytes == small.logic.memory.bytes + Self.slice * perGroup)
        large.advance(.zero)
        #expect(large.logic.memory.bytes == small.logic.memory.bytes + Self.slice * 9 * perGroup && perGroup > 0)
    }

    @Test func aCommitToAGroupThatIsNotCountedYetIsCountedOnce() throws {
        let host = OffsetsHost(Self.abandoned(Self.slice + 2))
        let (last, other) = ("dead-\(100_001 + Self.slice)", "dead-100000")
        #expect(host.groups.memory[last] == nil)
        host.checksCounts = false
        for group in [last, other] { try host.commit(group, [("t", 1, 1)]) }
        try host.advance(.zero)
        #expect(host.groups.memory[last] == host.groups.memory[other])
    }

    @Test func aScanThatExpiresNothingIsSliced() {
        expectBoundedTurns { count in
            let shard = Shard(Self.abandoned(count, topic: "unknown"))
            shard.advance(.seconds(600))
            #expect(shard.logic.image.groups.count == count && shard.effects.count == 1)
            return shard
        }
    }

    @Test(.slow) func aMassExpiryWithHistoriesAndTopicIDsIsSliced() {
        expectBoundedTurns { count in
            let shard = Shard(Self.abandoned(count))
            shard.level = FeatureLevel.known.upperBound
            shard.logic.offsets.origins.scheduleScan()
            shard.advance(.seconds(120))
            #expect(shard.logic.image.history.count == count)
            shard.logic.settings.offsetsRetentionMilliseconds = 1000
            shard.logic.settings.historyRetentionMilliseconds = 1000
            shard.advance(.seconds(1300))
            #expect(shard.logic.image.groups.isEmpty && shard.logic.image.history.isEmpty && shard.logic.memory.bytes == 0)
            return shard
        }
    }

    @Test func theOffsetsOfADeletedTopicAreRemovedInSlices() {
        expectBoundedTurns { count in
            let shard = Shard(Self.abandoned(count))
            shard.turn { $0.offsets.cleaner.topicsDeleted(["t": Shard.origin], &$1) }
            shard.advance(.zero)
            #expect(shard.logic.image.groups.allSatisfy { $0.value.offsets.isEmpty })
            return shard
        }
    }

    @Test func abandonedShareGroupsAreWatchedInSlices() {
        var image = GroupsImage()
        let id = KafkaUUID(high: 1, low: 7)
        for number in 0..<Self.slice * 3 {
            let topic = ShareTopic(name: "t", originalCount: 1, partitionCount: 1, unconfirmed: [])
            image.replay(GroupRecord(group: "queue-\(number)", .share(.created)))
            image.replay(GroupRecord(group: "queue-\(number)", .share(.topic(id, topic))))
        }
        let shard = Shard(image)
        #expect(shard.longestTurn == 0 && shard.logic.share.table.live.isEmpty)
        shard.metadata.change { $0.topics["t"] = AssignedTopic(id: id, name: "t", partitionCount: 1) }
        shard.advance(.seconds(615))
        #expect(shard.logic.image.groups.count == Self.slice * 3, "share groups do not expire")
        shard.metadata.change { $0.topics["t"]?.partitionCount = 2 }
        var decision = GroupDecision(now: shard.now + .seconds(5), wallTime: Shard.origin, featureLevel: .shareGroups)
        shard.logic.share.timePassed(&decision)
        #expect(shard.logic.share.table.live.count == Self.slice)
        for _ in 0..<Self.slice * 3 { shard.logic.share.timePassed(&decision) }
        #expect(shard.logic.share.table.live.count == Self.slice * 3)
    }
}
