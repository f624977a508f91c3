import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// A shard that may keep 1 MiB.
@Suite struct GroupMemoryTests {
    private static let bytesMax = 1 << 20
    private let coordinator = TestCoordinator(bytesMax: bytesMax)

    init() { coordinator.metadata.ensure(["t"]) }

    /// Without the offset history, which only borrows spare memory.
    private var bytes: Int { coordinator.logic.state.memory.shard.bytes - coordinator.logic.state.memory.shard.spareBytes }

    private func member(of group: String, user: String = "mallory", metadata: Int = 2) -> TestMember {
        let member = TestMember(coordinator, group: group)
        member.client.user = user
        member.protocols = [("range", Bytes(repeating: 0, count: metadata))]
        return member
    }

    private func commit(_ group: String, user: String = "mallory", partition: Int32 = 0, metadata: Int = 0) -> ErrorCode? {
        let offset = OffsetCommitRequest.OffsetCommitRequestPartition.with {
            ($0.partitionIndex, $0.committedMetadata) = (partition, String(repeating: "m", count: metadata))
        }
        let request = OffsetCommitRequest.with {
            ($0.groupId, $0.generationIdOrMemberEpoch) = (group, -1)
            $0.topics = [.with { ($0.name, $0.partitions) = ("t", [offset]) }]
        }
        let (response, client) = (Answer<OffsetCommitResponse>(), member(of: group, user: user).client)
        coordinator.perform { $0.offsets.commit(request, version: 9, from: client, reply: response.reply, &$1) }
        return response.value?.topics.first?.partitions.first?.errorCode
    }

    /// Repeats a request until it is rejected.
    /// - Returns: the error.
    private func fill(accepted: ErrorCode = .none, _ request: (Int) -> ErrorCode?) -> ErrorCode? {
        for number in 0..<5000 {
            if let code = request(number), code != accepted { return code }
        }
        return nil
    }

    private func expectHalfFullWithRoomForOthers() {
        #expect((Self.bytesMax * 4 / 10...Self.bytesMax * 51 / 100).contains(bytes))
        #expect(coordinator.stable([member(of: "orders", user: "alice")]) == [[1]])
        #expect(commit("payments", user: "alice") == ErrorCode.none)
    }

    @Test func groupsAreLimited() {
        coordinator.comparesImages = false
        #expect(fill { commit("g\($0)") } == .invalidCommitOffsetSize)
        expectHalfFullWithRoomForOthers()
    }

    @Test func abandonedGroupsLeaveRoomForAConsumerOfAnExistingGroup() {
        coordinator.comparesImages = false
        #expect(commit("billing") == ErrorCode.none)
        #expect(fill { commit("g\($0)") } == .invalidCommitOffsetSize)
        #expect(coordinator.stable([member(of: "billing", metadata: 5000)]) == [[1]])
    }

    @Test func offsetMetadataIsLimitedButExistingOffsetsStillMove() {
        #expect(fill { commit("g", partition: Int32($0), metadata: 4000) } == .invalidCommitOffsetSize)
        expectHalfFullWithRoomForOthers()
        #expect(commit("g", partition: 0, metadata: 4000) == ErrorCode.none)
        #expect(commit("g", partition: 0) == ErrorCode.none)
        #expect(commit("g", partition: 1) == ErrorCode.none)
        #expect(commit("g", partition: 9999, metadata: 4000) == ErrorCode.none, "smaller metadata has made room")
    }

    @Test func memberMetadataIsLimitedAcrossGroups() {
        #expect(fill { member(of: "g\($0)", metadata: 50_000).join().value?.errorCode } == .groupMaxSizeReached)
        expectHalfFullWithRoomForOthers()
    }

    @Test func pendingMemberIDsAreLimitedAndExpire() {
        let code = fill(accepted: .memberIdRequired) { _ in
            let member = member(of: "g")
            member.client.clientID = String(repeating: "c", count: 32_767)
            let response = member.sendJoin().value
            #expect(response?.memberId.utf8.count ?? 0 < 2000)
            return response?.errorCode
        }
        #expect(code == .groupMaxSizeReached)
        coordinator.advance(.seconds(31))
        #expect(bytes == 0)
    }

    @Test func assignmentsAreLimited() {
        let leader = member(of: "g")
        let join = leader.join()
        coordinator.advance(.seconds(1))
        leader.enter(join)
        #expect(leader.sync([leader.id: Bytes(repeating: 0, count: 600_000)]).value?.errorCode == .policyViolation)
        #expect(leader.sync([leader.id: Bytes(repeating: 0, count: 500_000)]).value?.errorCode == ErrorCode.none)
        expectHalfFullWithRoomForOthers()
    }

    @Test func pendingTransactionalOffsetsAreLimitedUntilTheyAreAborted() {
        let offset = TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition.with {
            $0.committedMetadata = String(repeating: "m", count: 4000)
        }
        let request = TxnOffsetCommitRequest.with {
            ($0.groupId, $0.generationId) = ("g", -1)
            $0.topics = [.with { ($0.name, $0.partitions) = ("t", [offset]) }]
        }
        let client = member(of: "g").client
        var transactions: [GroupTransaction] = []
        let code = fill { number in
            let (transaction, response) = (GroupTransaction(producerID: Int64(number), number: 1), Answer<TxnOffsetCommitResponse>())
            transactions.append(transaction)
            coordinator.perform { $0.offsets.commit(request, version: 5, in: transaction, from: client, reply: response.reply, &$1) }
            return response.value?.topics.first?.partitions.first?.errorCode
        }
        #expect(code == .invalidCommitOffsetSize)
        for transaction in transactions {
            coordinator.perform { $0.offsets.endTransaction(transaction, commits: false, reply: { _ in }, &$1) }
        }
        #expect(bytes == 0)
    }

    @Test func aNewCoordinatorCountsTheSameAndADeletedGroupCountsNothing() {
        let members = [member(of: "g", metadata: 1000), member(of: "g", metadata: 2000)]
        #expect(commit("g", metadata: 100) == ErrorCode.none)
        coordinator.stable(members)
        let before = bytes
        coordinator.changeLeader()
        #expect(bytes == before && before > 3100)
        for member in members { member.leave() }
        coordinator.perform { $0.delete("g", reply: Answer<ErrorCode>().reply, &$1) }
        #expect(bytes == 0)
    }

    @Test func electionsDoNotLetOneUserLockOutTheOthers() {
        for round in 0..<4 {
            #expect(fill { commit("g\(round)", partition: Int32($0), metadata: 4000) } == .invalidCommitOffsetSize)
            coordinator.changeLeader()
        }
        #expect(bytes > Self.bytesMax * 8 / 10)
        #expect(coordinator.stable([member(of: "orders", user: "alice")]) == [[1]])
    }

    @Test func rebalanceHistoryTakesNoOtherUsersShare() {
        coordinator.comparesImages = false
        let members = (0..<50).map { member(of: "g\($0)") }
        for member in members {
            (member.client.clientID, member.reason) = (String(repeating: "c", count: 1000), String(repeating: "r", count: 256))
            (member.session, member.rebalance) = (1_000_000, 1_000_000)
            #expect(coordinator.stable([member]) == [[1]])
        }
        for _ in 0..<8 {
            for member in members { #expect(coordinator.stable([member]) == [[1]]) }
        }
        #expect(coordinator.logic.image.groups["g0"]?.classic.history.count == 9)
        expectHalfFullWithRoomForOthers()
    }

    /// Partitions of the topic "t", each with so many bytes of metadata.
    private func commitAll(_ partitions: [(Int32, Int)]) -> [ErrorCode]? {
        var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
        topic.name = "t"
        for (partition, bytes) in partitions {
            var offset = OffsetCommitRequest.OffsetCommitRequestPartition()
            (offset.partitionIndex, offset.committedOffset) = (partition, 77)
            offset.committedMetadata = String(repeating: "m", count: bytes)
            topic.partitions.append(offset)
        }
        var request = OffsetCommitRequest()
        (request.groupId, request.generationIdOrMemberEpoch, request.topics) = ("g", -1, [topic])
        let (response, client) = (Answer<OffsetCommitResponse>(), member(of: "g").client)
        coordinator.perform { $0.offsets.commit(request, version: 9, from: client, reply: response.reply, &$1) }
        return response.value?.topics.first?.partitions.map(\.errorCode)
    }

    @Test func onlyThePartitionsThatGrowAreRejected() {
        #expect(fill { commit("g", partition: Int32($0), metadata: 4000) } == .invalidCommitOffsetSize)
        let expected: [ErrorCode] = [.offsetMetadataTooLarge, .invalidCommitOffsetSize, .none, .invalidCommitOffsetSize]
        #expect(commitAll([(2, 5000), (9999, 4000), (0, 4000), (1, 4001)]) == expected)
        let offsets = coordinator.logic.offsets.offsetTable(of: "g")
        #expect(offsets["t", 0]?.offset == 77 && offsets["t", 1]?.offset != 77 && offsets["t", 9999] == nil)
    }

    @Test func aCommitAddsItsExactDifferenceWithoutARecount() {
        #expect(commitAll([(0, 10), (1, 20), (0, 30)])?.count == 3)
        // A recount would drop this.
        coordinator.logic.state.memory.shard.update("g") { $0.offsets += 7 }
        #expect(commitAll([(1, 0), (2, 5), (0, 1), (0, 30), (2, 9)])?.count == 5)
        #expect(coordinator.logic.state.memory.shard["g"]?.offsets == coordinator.logic.offsets.offsetTable(of: "g").footprint + 7)
    }

    @Test func theSmallestNodeHasRoomForAGroupAtItsMetadataLimits() {
        let coordinator = TestCoordinator(bytesMax: MemoryLimits().shardBytesMax, budget: CoordinatorBudget(recordBytesMax: 1 << 20))
        let bytes = 2 * GroupLimits().groupMetadataBytesMax + 10_000 * 1024
        #expect(coordinator.logic.state.memory.admits(bytes, for: "g", by: member(of: "g").client))
    }

    @Test func shardsShareTheBudgetOfTheirNodeAndReturnIt() {
        let budget = CoordinatorBudget(bytesMax: 1000)
        let (first, second) = (ShardMemory<GroupFootprint>(budget: budget), ShardMemory<GroupFootprint>(budget: budget))
        #expect(first.admits(500, for: "a", by: "mallory"))
        first.update("a") { $0.offsets = 500 }
        #expect(!second.admits(1, for: "b", by: "mallory") && second.admits(300, for: "b", by: "alice"))
        first.removeAll()
        #expect(second.admits(500, for: "b", by: "mallory"))
    }
}
