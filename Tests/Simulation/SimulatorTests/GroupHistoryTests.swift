import KafkaMessages
import NIOCore
import Testing

@testable import Simulator

/// The laws of consumer groups that the simulation checks can be broken.
@Suite struct GroupHistoryTests {
    private let first = GroupHistory.Life(client: 1, number: 1)
    private let second = GroupHistory.Life(client: 2, number: 1)

    private func makeResponse(_ generation: Int32, _ member: String, leader: String) -> JoinGroupResponse {
        .with { ($0.generationId, $0.memberId, $0.leader) = (generation, member, leader) }
    }

    private func history() -> GroupHistory { GroupHistory(name: "g", places: []) }

    @Test func aGenerationHasOneLeader() throws {
        let history = history()
        try history.joined(makeResponse(1, "a", leader: "a"), life: first, instance: nil, newest: -1)
        #expect(throws: SimulationFailure.self) {
            try history.joined(makeResponse(1, "b", leader: "b"), life: second, instance: nil, newest: -1)
        }
    }

    @Test func twoClientsAreNotOneMember() throws {
        let history = history()
        try history.joined(makeResponse(1, "a", leader: "a"), life: first, instance: nil, newest: -1)
        #expect(throws: SimulationFailure.self) {
            try history.joined(makeResponse(2, "a", leader: "a"), life: second, instance: nil, newest: 1)
        }
    }

    @Test func generationsDoNotGoBack() throws {
        let history = history()
        try history.joined(makeResponse(2, "a", leader: "a"), life: first, instance: nil, newest: -1)
        #expect(throws: SimulationFailure.self) {
            try history.joined(makeResponse(1, "b", leader: "a"), life: second, instance: nil, newest: history.newest)
        }
    }

    @Test func aPartitionHasOneOwnerInAGeneration() throws {
        let history = history()
        let bytes = GroupAssignment(generation: 1, partitions: [0, 1]).bytes
        let other = GroupAssignment(generation: 1, partitions: [1]).bytes
        #expect(try history.synced(bytes, member: "a", generation: 1, newest: 1) == [0, 1])
        #expect(throws: SimulationFailure.self) { _ = try history.synced(other, member: "b", generation: 1, newest: 1) }
        #expect(try history.synced(GroupAssignment(generation: 2, partitions: [1]).bytes, member: "b", generation: 2, newest: 1) == [1])
    }

    @Test func aCommitOfAnOldGenerationMustNotSucceed() throws {
        let history = history()
        try history.joined(makeResponse(1, "a", leader: "a"), life: first, instance: nil, newest: -1)
        let early = history.beginCommit([], generation: 1, member: "a", at: 1)
        try history.joined(makeResponse(2, "a", leader: "a"), life: first, instance: nil, newest: 1)
        let late = history.beginCommit([], generation: 1, member: "a", at: 2)
        // Asked for before anybody was told: either answer is right.
        try history.answered(early, .none, at: 3)
        try history.answered(late, .illegalGeneration, at: 3)
        #expect(throws: SimulationFailure.self) { try history.answered(late, .none, at: 3) }
    }

    @Test func aDescriptionNamesTheGenerationsMembersAndAssignments() throws {
        let history = history()
        let joined = JoinGroupResponse.with {
            ($0.generationId, $0.memberId, $0.leader) = (1, "a", "a")
            $0.members = ["a", "b"].map { id in .with { $0.memberId = id } }
        }
        try history.joined(joined, life: first, instance: nil, newest: -1)
        let bytes = GroupAssignment(generation: 1, partitions: [0]).bytes
        _ = try history.synced(bytes, member: "a", generation: 1, newest: 1)
        func describe(_ state: String, _ ids: [String], _ assignment: ByteBuffer) throws {
            var group = DescribeGroupsResponse.DescribedGroup()
            (group.groupId, group.groupState, group.protocolType) = ("g", state, "consumer")
            group.members = ids.map { id in .with { ($0.memberId, $0.memberAssignment) = (id, assignment) } }
            try history.described(group, generation: 1)
        }
        try describe("Stable", ["b", "a"], bytes)
        try describe("PreparingRebalance", ["c"], ByteBuffer())
        #expect(throws: SimulationFailure.self) { try describe("Stable", ["a"], bytes) }
        #expect(throws: SimulationFailure.self) { try describe("Stable", ["a", "b"], ByteBuffer()) }
        #expect(throws: SimulationFailure.self) { try describe("Empty", [], ByteBuffer()) }
    }

    @Test func aMemberThatLeftDoesNotCommit() throws {
        let history = history()
        history.left("a")
        let commit = history.beginCommit([], generation: 1, member: "a", at: 1)
        #expect(throws: SimulationFailure.self) { try history.answered(commit, .none, at: 2) }
    }
}
