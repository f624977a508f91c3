import Environment
import Raft
import Replication
import Testing

@Suite struct QuarantineVerdictTests {
    private static func voter(_ node: Int32) -> VoterID { VoterID(node: NodeID(node), directory: 1) }
    private static func position(_ index: UInt64) -> LogPosition { LogPosition(index: LogIndex(index), term: Term(4)) }

    private func replica(
        _ node: Int32, last: UInt64, _ loss: HistoryLoss = .intact, of voters: [Int32] = [1, 2, 3], leads: Bool = false
    ) -> ReplicaHistory {
        ReplicaHistory(
            group: .firstPartition, member: Self.voter(node), term: Term(4), last: Self.position(last), voters: voters.map(Self.voter),
            outgoing: [], isLeader: leads, loss: loss)
    }

    private func verdict(_ own: ReplicaHistory, _ others: ReplicaHistory..., formerLast: UInt64? = nil) -> QuarantineVerdict {
        QuarantineVerdict(own: own, others: others, responded: Set(others.map(\.member.node)), formerLast: formerLast.map(Self.position))
    }

    private func rejoin(at index: UInt64, term: UInt64 = 4) -> QuarantineVerdict { .rejoin(floor: Self.position(index), term: Term(term)) }

    @Test(arguments: [HistoryLoss.suspected, .proven])
    func oneOfThreeReplicasNeedsBothOthers(loss: HistoryLoss) {
        #expect(verdict(replica(3, last: 5, loss), replica(2, last: 5)) == .wait(for: [NodeID(1)]))
        #expect(verdict(replica(3, last: 5, loss), replica(2, last: 5), replica(1, last: 9)) == rejoin(at: 9))
    }

    @Test func oneOfTwoReplicasRepairsItselfFromTheOther() {
        #expect(verdict(replica(1, last: 0, .proven, of: [1, 2]), replica(2, last: 9, of: [1, 2])) == rejoin(at: 9))
    }

    @Test func aReplicaThatMayHaveLedAloneDoesNotRepairItselfFromTheOther() {
        func verdict(grantedTo node: Int32, term: UInt64) -> QuarantineVerdict {
            QuarantineVerdict(
                own: replica(1, last: 5, .proven, of: [1, 2]), others: [replica(2, last: 9, of: [1, 2])], responded: [NodeID(2)],
                grant: LoneVoterGrant(voter: Self.voter(node), term: Term(term)))
        }
        #expect(verdict(grantedTo: 1, term: 5) == .needsRecovery)
        #expect(verdict(grantedTo: 1, term: 4) == rejoin(at: 9) && verdict(grantedTo: 2, term: 5) == rejoin(at: 9))
    }

    @Test func aLoneVoterWithATornWriteWaitsForTheLearnerThatItMayHavePromoted() {
        let own = replica(1, last: 5, .suspected, of: [1])
        #expect(QuarantineVerdict(own: own, others: [], responded: [], joining: [Self.voter(2)]) == .wait(for: [NodeID(2)]))
    }

    @Test func tornWritesOnAllNodesNeedNoOperator() {
        #expect(verdict(replica(1, last: 5, .suspected), replica(2, last: 7, .suspected), replica(3, last: 6, .suspected)) == rejoin(at: 7))
        #expect(verdict(replica(1, last: 5, .suspected, of: [1])) == rejoin(at: 5))
    }

    @Test func aProvenLossOnAMajorityNeedsAnOperator() {
        #expect(verdict(replica(1, last: 5, .proven), replica(2, last: 7, .proven), replica(3, last: 9)) == .needsRecovery)
        #expect(verdict(replica(1, last: 5, .proven, of: [1])) == .needsRecovery)
    }

    @Test func aLostCheckpointNeedsOneReplicaThatHasTheWholeLog() {
        let (own, other) = (replica(1, last: 0, .proven), replica(2, last: 0, .proven))
        #expect(verdict(own, other, replica(3, last: 9), formerLast: 9) == rejoin(at: 9))
        #expect(verdict(own, other, replica(3, last: 8), formerLast: 9) == .needsRecovery)
    }

    @Test func entriesThatOnlyALearnerHasDoNotBlockTheElection() {
        #expect(verdict(replica(3, last: 5, .suspected), replica(1, last: 6), replica(2, last: 5), replica(4, last: 9)) == rejoin(at: 6))
    }

    @Test func theNewestConfigurationDecidesWhichVotersAreMissing() {
        #expect(verdict(replica(3, last: 5, .proven), replica(1, last: 5), replica(2, last: 9, of: [2, 3, 4])) == .wait(for: [NodeID(4)]))
    }

    @Test(arguments: [true, false]) func aLeaderThatHasNotRespondedIsDeposed(hasResponded: Bool) {
        let all: [Int32] = [1, 2, 3, 4, 5]
        let found = verdict(
            replica(1, last: 5, .proven, of: all), replica(2, last: 9, of: all, leads: hasResponded), replica(3, last: 8, of: all),
            replica(4, last: 8, of: all))
        #expect(found == rejoin(at: 9, term: hasResponded ? 4 : 5))
    }
}
