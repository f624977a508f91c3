import ClusterMetadata
import Environment
import KafkaClient
import KafkaProtocol
import Testing

@testable import ClusterTools

struct ClusterRecoveryTests {
    private typealias Outcome = RecoveryElection.Outcome

    @Test func theMetadataIsRecoveredFirstAndTransactionsBeforeTheirParticipants() {
        #expect(ReplicatedState.electionNames == ["__cluster_metadata", "__transaction_state", "__consumer_offsets"])
    }

    @Test func everyKindThatHasAnElectionNamesItsOwnLoss() {
        let topics = ReplicatedState.electionNames + [RegistryTopic.name, "orders"]
        let outcomes = topics.map { Outcome(place: TopicPartition($0, 0), status: .recovered, restartsEmpty: true) }
        #expect(outcomes.map(\.state) == [.settings, .producers, .groups, .schemas, .records])
        #expect(Set(outcomes.map(\.contents)).count == topics.count)
    }

    @Test func theOffsetsTopicIsNotTakenForACoordinatorShard() {
        let outcome = Outcome(place: TopicPartition(OffsetsTopic.name, 0), status: .recovered, restartsEmpty: true, isOfTopic: true)
        #expect(outcome.state == .records)
    }

    @Test func onlyAnEpochOfTheLastDayShowsAnEarlierRecovery() {
        let minutes: Int32 = 30_000_000
        let epochs: [Int32] = [-1, 7, minutes - 1440, minutes + 2]
        let lost: [Int32?] = epochs.map { ClusterRecovery.lostEpoch(before: $0, atMs: Int64(minutes) * 60_000) }
        #expect(lost == [nil, nil, nil, minutes - 48])
    }

    @Test func aSuccessWithAMessageLeavesTransactionsOpenWhateverItsWords() {
        #expect(Outcome.Status(.none, message: nil) == .recovered)
        #expect(Outcome.Status(.none, message: "") == .recovered)
        #expect(Outcome.Status(.none, message: "any") == .recoveredWithOpenTransactions)
        #expect(Outcome.Status(.eligibleLeadersNotAvailable, message: "why") == .failed(reason: "why"))
    }
}
