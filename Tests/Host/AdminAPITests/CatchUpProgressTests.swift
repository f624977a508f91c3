import Environment
import Raft
import Replication
import Testing

@testable import Node

/// The proof that `/ready?in-sync` needs of each replica.
@Suite struct CatchUpProgressTests {
    private static let own = VoterID(node: NodeID(3), directory: 2)
    private static let lost = VoterID(node: NodeID(3), directory: 1)

    private func report(last: UInt64, voters: [VoterID] = [own]) -> MemberReport {
        MemberReport(
            group: .metadata, member: Self.own, voters: voters, last: LogPosition(index: LogIndex(last), term: Term(1)), isLed: true)
    }

    @Test func aReplicaNeedsTheEntriesThatItsLeaderHadButNotLaterOnes() {
        var progress = CatchUpProgress(of: Self.own)
        progress.note(own: report(last: 9), isLagging: false)
        progress.note(leader: report(last: 10))
        progress.note(own: report(last: 9), isLagging: false)
        #expect(progress.caughtUp.isEmpty)
        progress.note(leader: report(last: 20))
        progress.note(own: report(last: 10), isLagging: false)
        #expect(progress.caughtUp == [.metadata])
    }

    @Test func aReplacementCountsOnlyWhenTheLostVoterIsRemoved() {
        var progress = CatchUpProgress(of: Self.own)
        for voters in [[Self.lost], [Self.lost, Self.own], [Self.own]] {
            #expect(progress.caughtUp.isEmpty)
            progress.note(leader: report(last: 10, voters: voters))
            progress.note(own: report(last: 10, voters: voters), isLagging: false)
        }
        #expect(progress.caughtUp == [.metadata])
    }

    @Test func aLaggingOrQuarantinedReplicaDoesNotCount() {
        var progress = CatchUpProgress(of: Self.own)
        var own = report(last: 10)
        progress.note(leader: own)
        progress.note(own: own, isLagging: true)
        own.isQuarantined = true
        progress.note(own: own, isLagging: false)
        #expect(progress.caughtUp.isEmpty)
    }
}
