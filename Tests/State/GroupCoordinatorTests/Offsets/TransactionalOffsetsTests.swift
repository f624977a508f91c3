import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Replication
import Testing

@testable import GroupCoordinator

/// Offsets that count when their transaction is committed.
@Suite struct TransactionalOffsetsTests {
    private let host = OffsetsHost()
    private static let client = GroupClient(connection: ConnectionID(core: 0, serial: 1), clientID: "c", host: "/10.0.0.1")

    private func commit(
        _ offset: Int64, in number: UInt64, by producer: Int64 = 7, group: String = "g", generation: Int32 = -1, member: String = "",
        version: Int16 = 5, answer: Answer<TxnOffsetCommitResponse> = Answer()
    ) throws -> ErrorCode? {
        let request = TxnOffsetCommitRequest.with {
            ($0.groupId, $0.generationId, $0.memberId) = (group, generation, member)
            $0.topics = [
                .with { topic in
                    topic.name = "t"
                    topic.partitions = [.with { $0.committedOffset = offset }]
                }
            ]
        }
        host.metadata.ensure(["t"])
        try host.perform {
            $0.offsets.commit(
                request, version: version, in: GroupTransaction(producerID: producer, number: number), from: Self.client,
                reply: answer.reply, &$1)
        }
        return answer.value?.topics.first?.partitions.first?.errorCode
    }

    private func end(_ number: UInt64, commits: Bool, by producer: Int64 = 7) throws {
        try host.perform {
            $0.offsets.endTransaction(GroupTransaction(producerID: producer, number: number), commits: commits, reply: { _ in }, &$1)
        }
    }

    private func offset(requireStable: Bool = false) throws -> (ErrorCode, Int64)? {
        let request = OffsetFetchRequest.OffsetFetchRequestGroup.with { group in
            group.groupId = "g"
            group.topics = [.with { ($0.name, $0.partitionIndexes) = ("t", [0]) }]
        }
        let response = Answer<OffsetFetchResponse.OffsetFetchResponseGroup>()
        try host.perform { $0.offsets.fetch(request, version: 8, requireStable: requireStable, reply: response.reply, &$1) }
        return response.value?.topics.first?.partitions.first.map { ($0.errorCode, $0.committedOffset) }
    }

    @Test func offsetsCountFromTheOutcomeOn() throws {
        try host.commit("g", [("t", 0, 10)])
        #expect(try commit(20, in: 1) == ErrorCode.none)
        #expect(try offset() ?? (.none, 0) == (.none, 10))
        #expect(try offset(requireStable: true) ?? (.none, 0) == (.unstableOffsetCommit, -1))
        try end(1, commits: true)
        #expect(try offset(requireStable: true) ?? (.none, 0) == (.none, 20))
        _ = try commit(30, in: 2)
        try end(2, commits: false)
        #expect(try offset(requireStable: true) ?? (.none, 0) == (.none, 20))
        #expect(host.differences == 0)
    }

    @Test func offsetsWaitForTheLastOutcomeButNotForEver() throws {
        let (first, second) = (Answer<TxnOffsetCommitResponse>(), Answer<TxnOffsetCommitResponse>())
        _ = try commit(20, in: 1)
        _ = try commit(30, in: 2, answer: first)
        try host.advance(.milliseconds(600))
        _ = try commit(31, in: 2, answer: second)
        #expect(first.isOpen)
        try host.advance(.milliseconds(600))
        #expect(throws: CoordinatorError.overloaded) { try first.result?.get() }
        #expect(second.isOpen)
        try end(1, commits: true)
        try end(2, commits: true)
        #expect(try second.value != nil && offset()?.1 == 31)
    }

    @Test func aRepeatedMarkerDoesNotAffectTheNextTransaction() throws {
        _ = try commit(20, in: 1)
        try end(1, commits: true)
        _ = try commit(30, in: 2)
        let logged = host.log.count
        try end(1, commits: true)
        #expect(host.log.count == logged)
        #expect(try offset(requireStable: true)?.0 == .unstableOffsetCommit)
        #expect(try commit(40, in: 1) == .producerFenced, "what comes late begins nothing")
    }

    @Test func aClientOutsideTheGenerationIsFenced() throws {
        #expect(try commit(20, in: 1, generation: 3, member: "m") == .illegalGeneration)
        try host.commit("g", [("t", 0, 10)])
        #expect(try commit(20, in: 1, generation: 3, member: "m") == .unknownMemberId)
    }

    @Test(arguments: [true, false]) func theOffsetWrittenLastWinsWhicheverMarkerComesFirst(changesLeader: Bool) throws {
        _ = try commit(5, in: 1, by: 8)
        _ = try commit(10, in: 1, by: 7)
        if changesLeader { try host.changeLeader() }
        try end(1, commits: true, by: 7)
        try end(1, commits: true, by: 8)
        #expect(try offset(requireStable: true) ?? (.none, 0) == (.none, 10))
        #expect(host.differences == 0)
    }

    /// The model is Kafka's rule: a commit applies an offset only if it was written after the one that the group has.
    @Test(arguments: 1...20 as ClosedRange<UInt64>) func overlappingTransactionsFollowTheOrderOfWrites(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var (pending, numbers, expected): ([Int64: Int64], [Int64: UInt64], Int64) = ([:], [:], -1)
        // Each write uses its step as the offset, so the largest offset is the latest write.
        for step in 0..<300 as Range<Int64> {
            let producer = Int64.random(in: 1...4, using: &random)
            switch Int.random(in: 0..<12, using: &random) {
            case 0: try host.changeLeader()
            case 1:
                try host.commit("g", [("t", 0, step)])
                expected = step
            case 2...7:
                #expect(try commit(step, in: numbers[producer, default: 1], by: producer) == ErrorCode.none)
                pending[producer] = step
            default:
                let commits = random.chance(0.6)
                try end(numbers[producer, default: 1], commits: commits, by: producer)
                numbers[producer, default: 1] += 1
                if let written = pending.removeValue(forKey: producer), commits { expected = max(expected, written) }
            }
            try #require(try offset()?.1 == expected, "seed \(seed), step \(step)")
        }
        #expect(host.differences == 0)
    }

    @Test(arguments: [false, true]) func transactionalOffsetsEndWithTheirTopic(isPending: Bool) throws {
        host.metadata.create("t", partitions: 1)
        #expect(try commit(5, in: 1) == ErrorCode.none)
        if !isPending { try end(1, commits: true) }
        try host.changeLeader()
        host.metadata.create("t", partitions: 1)
        try end(1, commits: true)
        #expect(try offset()?.1 == -1)
        #expect(try commit(2, in: 2) == ErrorCode.none)
        try end(2, commits: true)
        #expect(try offset()?.1 == 2 && host.differences == 0)
    }

    @Test func anUnknownGroupHasItsOwnErrorFromVersion6() throws {
        #expect(try commit(5, in: 1, generation: 3, member: "a") == .illegalGeneration)
        #expect(try commit(5, in: 1, generation: 3, member: "a", version: 6) == .groupIdNotFound)
    }
}
