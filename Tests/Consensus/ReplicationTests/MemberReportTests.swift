import Environment
import Raft
import Replication
import Testing

@Suite struct MemberReportTests {
    private func report(of node: Int32, voters: [Int32] = [1, 2, 3], term: UInt64 = 5) -> MemberReport {
        func voter(_ node: Int32) -> VoterID { VoterID(node: NodeID(node), directory: 1) }
        return MemberReport(
            group: .metadata, member: voter(node), voters: voters.map(voter), last: LogPosition(index: LogIndex(9), term: Term(term)),
            isLed: true)
    }

    @Test func aRemovalNeedsAMajorityOfTheNewVoters() {
        let removed: MemberReport = report(of: 4, voters: [1, 2, 4], term: 4)
        #expect([report(of: 1), report(of: 2)].provesRemoval(of: removed, leader: NodeID(1)))
        #expect(![report(of: 1), report(of: 2, voters: [1, 2, 4])].provesRemoval(of: removed, leader: NodeID(1)))
    }

    @Test func aLeaderThatIsBehindTheReplicaProvesNoRemoval() {
        let addedAgain: MemberReport = report(of: 4, voters: [1, 2, 4], term: 6)
        #expect(![report(of: 1), report(of: 2)].provesRemoval(of: addedAgain, leader: NodeID(1)))
    }
}
