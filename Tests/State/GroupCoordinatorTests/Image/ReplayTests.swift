import Coordination
import Environment
import Testing

@testable import GroupCoordinator

struct ReplayTests {
    private let start = WallTime(milliseconds: 1_790_000_000_000)

    private func member(_ id: String, instance: String? = nil, assignment: Bytes = []) -> MemberImage {
        MemberImage(
            id: id, instanceID: instance, clientID: "client", clientHost: "/127.0.0.1", sessionTimeoutMilliseconds: 45_000,
            rebalanceTimeoutMilliseconds: 300_000, protocols: [MemberProtocol(name: "range", metadata: [1, 2])], assignment: assignment)
    }

    private func generation(_ number: Int32, _ members: [MemberImage]) -> GroupRecord.Change {
        .generation(
            GroupRecord.Generation(
                number: number, protocolType: "consumer", protocolName: "range", leader: members.first?.id ?? "", members: members,
                fact: RebalanceFact(
                    generation: number, begunAt: start, causes: [], joinMilliseconds: 7, lastToJoin: nil, members: Int32(members.count))))
    }

    private func offsets(_ offset: Int64, _ partitions: [Int32] = [0], topic: String = "t") -> GroupRecord.Change {
        .offsets(
            partitions.map {
                GroupRecord.OffsetChange(
                    GroupPartition(topic: topic, partition: $0),
                    CommittedOffset(offset: offset, leaderEpoch: -1, metadata: "", committedAt: start))
            }, at: start)
    }

    private func after(_ changes: GroupRecord.Change...) -> GroupImage? {
        GroupsImage(replaying: changes.map { GroupRecord(group: "g", $0) }).groups["g"]
    }

    @Test func aGenerationHasItsMembersWithoutAssignments() throws {
        let group = try #require(after(generation(1, [member("a", assignment: [9]), member("b")])))
        #expect(group.classic.phase == .completing)
        #expect(group.classic.generation == 1)
        #expect(group.classic.leader == "a")
        #expect(group.classic.members.keys.sorted() == ["a", "b"])
        #expect(group.classic.members.values.allSatisfy { $0.assignment.isEmpty })
        #expect(group.classic.emptySince == nil)
    }

    @Test func anUnassignedMemberGetsAnEmptyAssignment() throws {
        let group = try #require(
            after(
                generation(1, [member("a"), member("b")]), .assignment(generation: 1, byMember: ["a": [1], "b": [2]], syncMilliseconds: 5),
                generation(2, [member("a"), member("b")]), .assignment(generation: 2, byMember: ["a": [3]], syncMilliseconds: 6)))
        #expect(group.classic.phase == .stable)
        #expect(group.classic.members["a"]?.assignment == [3])
        #expect(group.classic.members["b"]?.assignment == [])
        #expect(group.classic.history.map(\.syncMilliseconds) == [5, 6])
    }

    @Test func anAssignmentOfAnotherGenerationChangesNothing() {
        let before = after(generation(2, [member("a")]))
        #expect(before == after(generation(2, [member("a")]), .assignment(generation: 1, byMember: ["a": [1]], syncMilliseconds: 5)))
    }

    @Test func anEmptiedGroupCountsOnAndKeepsItsType() throws {
        let later = WallTime(milliseconds: start.milliseconds + 1000)
        let group = try #require(after(generation(1, [member("a")]), .membersRemoved(["a"], at: later)))
        #expect(group.classic.phase == .empty)
        #expect(group.classic.generation == 2)
        #expect(group.classic.emptySince == later)
        #expect(group.classic.protocolType == "consumer")
        #expect(group.classic.leader == nil)
        #expect(group.classic.protocolName == nil)
    }

    @Test func whenSomeMembersLeaveTheOthersMustRejoin() throws {
        let group = try #require(after(generation(1, [member("a"), member("b")]), .membersRemoved(["a"], at: start)))
        #expect(group.classic.phase == .preparing)
        #expect(group.classic.generation == 1)
        #expect(group.classic.members.keys.sorted() == ["b"])
        #expect(group.classic.leader == nil)
        #expect(group.classic.emptySince == nil)
    }

    @Test func removingFromAnEmptyGroupDoesNotCount() {
        let once = after(generation(1, [member("a")]), .membersRemoved(["a"], at: start))
        #expect(once == after(generation(1, [member("a")]), .membersRemoved(["a"], at: start), .membersRemoved(["a", "b"], at: start)))
    }

    @Test func theLastGenerationNumberIsFollowedByTheFirst() {
        #expect(after(generation(.max, [member("a")]), .membersRemoved(["a"], at: start))?.classic.generation == 1)
    }

    @Test func aReplacedStaticMemberKeepsAssignmentAndLead() throws {
        let group = try #require(
            after(
                generation(1, [member("a", instance: "i")]), .assignment(generation: 1, byMember: ["a": [7]], syncMilliseconds: 0),
                .memberReplaced(old: "a", with: member("a2", instance: "i", assignment: [8]))))
        #expect(group.classic.members.keys.sorted() == ["a2"])
        #expect(group.classic.members["a2"]?.assignment == [7])
        #expect(group.classic.leader == "a2")
        #expect(group.classic.phase == .stable)
    }

    @Test func aCommitMakesAGroupOfGenerationZero() throws {
        let group = try #require(after(offsets(5)))
        #expect(group.classic.generation == 0)
        #expect(group.classic.phase == .empty)
        #expect(group.classic.protocolType == nil)
        #expect(group.classic.emptySince == start)
        #expect(group.offsets["t", 0]?.offset == 5)
        #expect(group.offsets["t", 1] == nil)
        #expect(group.offsets["u", 0] == nil)
    }

    @Test func aCommitDoesNotTouchWhenTheGroupBecameEmpty() {
        let earlier = WallTime(milliseconds: 77)
        #expect(after(generation(1, [member("a")]), .membersRemoved(["a"], at: earlier), offsets(5))?.classic.emptySince == earlier)
    }

    @Test func offsetsOutliveMembersAndGoWithTheGroup() {
        #expect(after(generation(1, [member("a")]), offsets(5), .membersRemoved(["a"], at: start))?.offsets["t", 0]?.offset == 5)
        #expect(after(generation(1, [member("a")]), offsets(5), .deleted) == nil)
    }

    @Test func aRecreatedGroupKeepsNoEarlierState() {
        #expect(after(generation(4, [member("a")]), offsets(5), .deleted, offsets(1, [9])) == after(offsets(1, [9])))
    }

    @Test func aGroupWhoseLastOffsetIsRemovedStays() throws {
        let gone = [
            GroupPartition(topic: "t", partition: 0), GroupPartition(topic: "t", partition: 4), GroupPartition(topic: "u", partition: 0),
        ]
        let group = try #require(after(offsets(5), .offsetsRemoved(gone)))
        #expect(group.offsets.isEmpty)
        #expect(group.offsets.topics.isEmpty)
    }

    @Test func nothingIsMadeByWhatRemoves() {
        #expect(after(.membersRemoved(["a"], at: start)) == nil)
        #expect(after(.offsetsRemoved([GroupPartition(topic: "t", partition: 0)])) == nil)
        #expect(after(.memberReplaced(old: "a", with: member("b"))) == nil)
        #expect(after(.assignment(generation: 0, byMember: [:], syncMilliseconds: 0)) == nil)
        #expect(after(.deleted) == nil)
    }

    @Test func historyIsBounded() throws {
        var image = GroupsImage()
        for number in 1...40 { image.replay(GroupRecord(group: "g", generation(Int32(number), [member("a")]))) }
        #expect(image.groups["g"]?.classic.history.map(\.generation) == Array(25...40))
    }
}

struct OffsetTableTests {
    @Test func theTableAgreesWithADictionaryAndStaysInOrder() {
        for seed in GroupSeeds.chosen(1...10) {
            var random = SeededRandom(seed: seed)
            var table = OffsetTable()
            var model: [GroupPartition: Int64] = [:]
            for step in 0..<2000 {
                let topic = "topic-\(Int.random(in: 0..<5, using: &random))"
                let partition = GroupPartition(topic: topic, partition: Int32.random(in: 0..<8, using: &random))
                if random.chance(0.6) {
                    let offset = CommittedOffset(offset: Int64(step), leaderEpoch: -1, metadata: "", committedAt: WallTime(milliseconds: 0))
                    table.set(partition, offset)
                    model[partition] = Int64(step)
                } else {
                    table.remove(partition)
                    model[partition] = nil
                }
                #expect(table[partition.topic, partition.partition]?.offset == model[partition])
                #expect(table.count == model.count)
            }
            for (partition, offset) in model { #expect(table[partition.topic, partition.partition]?.offset == offset) }
            #expect(table.topics.map(\.name) == table.topics.map(\.name).sorted())
            for topic in table.topics {
                #expect(!topic.partitions.isEmpty)
                #expect(topic.partitions.map(\.partition) == topic.partitions.map(\.partition).sorted())
            }
        }
    }

    @Test func anOffsetTakesNoMoreThan48Bytes() {
        #expect(MemoryLayout<OffsetTable.Entry>.stride == 48)
    }
}
