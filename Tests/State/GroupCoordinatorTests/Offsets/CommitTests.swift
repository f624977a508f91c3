import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

struct CommitTests {
    @Test func committedOffsetsAreFetchedUnchanged() throws {
        for version: Int16 in 0...10 {
            let host = OffsetsHost()
            let codes = try host.commit("g", [("t", 1, 42), ("t", 0, .max), ("u", 7, -2)], version: version) { request in
                request.topics[0].partitions[0].committedLeaderEpoch = 5
                request.topics[0].partitions[0].committedMetadata = "wörter"
                request.topics[0].partitions[1].committedMetadata = nil
            }
            #expect(codes == [.none, .none, .none])
            #expect(try host.offsets("g") == ["t-0: \(Int64.max)", "t-1: 42", "u-7: -2"])
            let one = try #require(try host.fetch("g", [("t", [1, 0])]).topics.first)
            #expect(one.partitions.map(\.metadata) == ["wörter", ""])
            #expect(one.partitions.map(\.committedLeaderEpoch) == [5, -1])
            #expect(host.differences == 0)
        }
    }

    @Test func theAnswerNamesTopicsAsTheRequestDid() throws {
        let host = OffsetsHost()
        var request = OffsetCommitRequest.with { $0.groupId = "g" }
        for name in ["t", "u", "t"] {
            request.topics.append(
                .with {
                    $0.name = name
                    $0.topicId = KafkaUUID(high: 1, low: 2)
                    $0.partitions = [OffsetCommitRequest.OffsetCommitRequestPartition()]
                })
        }
        request.topics.append(.with { $0.name = "without partitions" })
        var response: OffsetCommitResponse?
        try host.perform { $0.offsets.commit(request, version: 10, from: OffsetsHost.client, reply: { response = try? $0.get() }, &$1) }
        #expect(response?.topics.map(\.name) == ["t", "u", "t"])
        #expect(response?.topics.allSatisfy { $0.topicId == KafkaUUID(high: 1, low: 2) } == true)
    }

    @Test func theLastOfTwoCommitsOfAPartitionCounts() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1), ("u", 0, 8), ("t", 0, 2)])
        #expect(try host.offsets("g") == ["t-0: 2", "u-0: 8"])
        // An offset may go back: clients reset them.
        try host.commit("g", [("t", 0, 1)])
        #expect(try host.offsets("g") == ["t-0: 1", "u-0: 8"])
    }

    @Test func nothingToCommitMakesNoGroup() throws {
        let host = OffsetsHost()
        #expect(try host.commit("g", []).isEmpty)
        #expect(try host.commit("g", []) { $0.topics = [.with { $0.name = "t" }] }.isEmpty)
        #expect(host.log.isEmpty)
    }

    @Test func aGenerationInAnUnknownGroupIsRefusedByVersion() throws {
        let host = OffsetsHost()
        for version: Int16 in 1...10 {
            let expected: ErrorCode = version >= 9 ? .groupIdNotFound : .illegalGeneration
            #expect(try host.commit("g", [("t", 0, 1)], version: version, generation: 0) == [expected])
            #expect(try host.commit("g", [("t", 0, 1)], version: version, generation: 1, member: "a") == [expected])
        }
        #expect(host.log.isEmpty)
    }

    @Test func aSimpleConsumerCommitsUnderAnyNegativeGenerationAndName() throws {
        let host = OffsetsHost()
        #expect(try host.commit("g", [("t", 0, 1)], generation: -2) == [.none])
        #expect(try host.commit("g", [("t", 0, 2)], generation: -1, member: "who") == [.none])
        #expect(try host.commit("", [("t", 0, 3)]) == [.none])
        #expect(try host.commit("g", [("t", 0, 4)], generation: 0) == [.unknownMemberId])
        #expect(try host.offsets("g") == ["t-0: 2"])
        #expect(try host.offsets("") == ["t-0: 3"])
    }

    /// What a group answers to a commit of the member of generation 3, and to those of others, by phase.
    @Test(arguments: [GroupPhase.preparing, .completing, .stable])
    func onlyTheGenerationsMembersCommit(_ phase: GroupPhase) throws {
        let host = OffsetsHost(.withMember(phase: phase))
        func commit(_ generation: Int32, _ member: String, instance: String? = nil) throws -> [ErrorCode] {
            try host.commit("g", [("t", 0, 5)], generation: generation, member: member) { $0.groupInstanceId = instance }
        }
        #expect(try commit(2, "a") == [.illegalGeneration])
        #expect(try commit(4, "a") == [.illegalGeneration])
        #expect(try commit(-1, "a") == [.illegalGeneration])
        #expect(try commit(3, "z") == [.unknownMemberId])
        #expect(try commit(3, "") == [.unknownMemberId])
        #expect(try commit(-1, "") == [.unknownMemberId])
        #expect(try commit(3, "a", instance: "unheard of") == [.unknownMemberId])
        #expect(host.log.isEmpty)
        #expect(try commit(3, "a") == [phase == .completing ? .rebalanceInProgress : .none])
        #expect(host.log.isEmpty == (phase == .completing))
    }

    /// As in Kafka: while a rebalance is prepared, the generation's number is all that a member needs.
    @Test func aMemberThatIsOnlyJoiningCommitsIfItKnowsTheGeneration() {
        let coordinator = TestCoordinator()
        let (old, new) = (TestMember(coordinator), TestMember(coordinator, connection: 2))
        coordinator.stable([old])
        new.join()
        #expect(coordinator.state("g") == "PreparingRebalance")
        #expect(new.commitRefusal() == .illegalGeneration)
        new.generation = old.generation
        #expect(new.commitRefusal() == nil && old.commitRefusal() == nil)
        old.enter(old.sendJoin())
        new.generation = old.generation
        #expect(new.commitRefusal() == .rebalanceInProgress)
    }

    @Test func metadataIsLimitedInCharactersAndPerPartition() throws {
        let host = OffsetsHost()
        func commit(_ first: String, _ second: String) throws -> [ErrorCode] {
            try host.commit("g", [("t", 0, 1), ("t", 1, 2)]) {
                $0.topics[0].partitions[0].committedMetadata = first
                $0.topics[0].partitions[1].committedMetadata = second
            }
        }
        #expect(try commit(String(repeating: "x", count: 4096), String(repeating: "ü", count: 4096)) == [.none, .none])
        #expect(try commit(String(repeating: "ü", count: 4097), "m") == [.offsetMetadataTooLarge, .none])
        // Beyond the first 65,536 characters of Unicode, each counts twice, as in Kafka.
        #expect(try commit(String(repeating: "🐦", count: 2049), String(repeating: "🐦", count: 2048)) == [.offsetMetadataTooLarge, .none])
        #expect(try host.fetch("g", [("t", [0])]).topics[0].partitions[0].metadata == String(repeating: "x", count: 4096))
        host.change { $0.offsetMetadataMax = 2 }
        #expect(try commit("abc", "ab") == [.offsetMetadataTooLarge, .none])
    }

    @Test func retentionAndCommitTimesCountInTheVersionsThatHaveThem() throws {
        for version: Int16 in 0...10 {
            let host = OffsetsHost()
            try host.commit("g", [("t", 0, 1)], version: version, retention: 5000) {
                $0.topics[0].partitions[0].commitTimestamp = 1_600_000_000_000
            }
            let offset = try #require(host.committed.groups["g"]?.offsets["t", 0])
            let now = host.wallTime
            #expect(offset.committedAt == (version == 1 ? WallTime(milliseconds: 1_600_000_000_000) : now))
            #expect(offset.expiresAt == ((2...4).contains(version) ? WallTime(milliseconds: now.milliseconds + 5000) : nil))
        }
    }

    @Test func timesFromTheEndsOfTheirRangeAreTaken() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)], version: 2, retention: .max)
        try host.commit("g", [("t", 1, 1)], version: 2, retention: .min)
        try host.commit("g", [("t", 2, 1)], version: 1) { $0.topics[0].partitions[0].commitTimestamp = .max }
        try host.commit("g", [("t", 3, 1)], version: 1) { $0.topics[0].partitions[0].commitTimestamp = .min }
        try host.advance(.seconds(86_400))
        #expect(try host.offsets("g").count == 4)
        #expect(host.differences == 0)
    }

    @Test func furtherGroupsThanTheLimitAreRefused() throws {
        var limits = GroupLimits()
        limits.groupsMax = 2
        let host = OffsetsHost(limits: limits)
        #expect(try host.commit("a", [("t", 0, 1)]) == [.none])
        #expect(try host.commit("b", [("t", 0, 1)]) == [.none])
        #expect(try host.commit("c", [("t", 0, 1)]) == [.coordinatorNotAvailable])
        #expect(try host.commit("a", [("t", 0, 2)]) == [.none])
    }

    @Test func aCommitOutlivesItsCoordinator() throws {
        let host = OffsetsHost()
        try host.commit("g", [("t", 0, 1)])
        try host.changeLeader()
        #expect(try host.offsets("g") == ["t-0: 1"])
    }
}
