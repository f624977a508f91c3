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

    private var bytes: Int { coordinator.logic.memory.shard.bytes }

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
        let (answer, client) = (Answer<OffsetCommitResponse>(), member(of: group, user: user).client)
        coordinator.perform { $0.commit(request, version: 9, from: client, reply: answer.reply, &$1) }
        return answer.value?.topics.first?.partitions.first?.errorCode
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
            let (transaction, answer) = (GroupTransaction(producerID: Int64(number), number: 1), Answer<TxnOffsetCommitResponse>())
            transactions.append(transaction)
            coordinator.perform { $0.commit(request, in: transaction, from: client, reply: answer.reply, &$1) }
            return answer.value?.topics.first?.partitions.first?.errorCode
        }
        #expect(code == .invalidCommitOffsetSize)
        for transaction in transactions { coordinator.perform { $0.endTransaction(transaction, commits: false, reply: { _ in }, &$1) } }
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
}
