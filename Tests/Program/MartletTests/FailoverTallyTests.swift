import ClusterTools
import Testing

struct FailoverTallyTests {
    private let start = ContinuousClock.now

    @Test func acknowledgedRecordsThatNobodyReceivedAreMissingAndEveryFurtherDeliveryIsARepeat() {
        var tally = FailoverTally()
        for _ in 0..<5 { tally.noteAcknowledgement(at: start) }
        tally.noteRecords([0, 1, 1, 4])
        // A member can receive a record before the producer has its acknowledgement.
        tally.noteRecords([1, 4, 5])
        #expect(tally.acknowledged == 5 && tally.missing == 2 && tally.repeated == 3)
    }

    @Test func theCommitsOfOneMemberDoNotHideThePauseOfAnother() {
        var tally = FailoverTally()
        tally.noteCommit(of: 1, at: start)
        for time in stride(from: 0, through: 500, by: 10) { tally.noteCommit(of: 0, at: start + .milliseconds(time)) }
        tally.noteCommit(of: 1, at: start + .milliseconds(400))
        #expect(tally.commits.longest == .milliseconds(400))
    }

    @Test func timeBeforeARestartIsNoPause() {
        var tally = FailoverTally()
        tally.noteCommit(of: 0, at: start)
        tally.noteCommit(of: 0, at: start + .seconds(3))
        tally.restartPauses(at: start + .seconds(5))
        tally.noteCommit(of: 0, at: start + .seconds(6))
        #expect(tally.commits.longest == .seconds(1))
    }
}
