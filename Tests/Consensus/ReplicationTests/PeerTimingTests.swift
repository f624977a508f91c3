import Environment
import Testing

/// The relations between the thresholds by which a node judges its peers.
struct PeerTimingTests {
    private let timing = PeerTiming()
    private let longestWait = PeerTiming.silenceMax + PeerTiming.patienceMax

    @Test func aLateHeartbeatIsNoticedBeforeItHasConsequences() {
        #expect(PeerTiming.stallMin < PeerTiming.heartbeatInterval)
        #expect(PeerTiming.heartbeatInterval * 2 < PeerTiming.heartbeatGapMax)
        #expect(PeerTiming.heartbeatGapMax + PeerTiming.heartbeatInterval < PeerTiming.silenceMax)
    }

    @Test func aPeerWhoseSocketTimesOutIsSilentAndNoFalseAlarm() {
        #expect(PeerTiming.silenceMax * 2 < PeerTiming.receiptMax)
        #expect(PeerTiming.falseAlarmMax < PeerTiming.receiptMax)
        #expect(PeerTiming.silenceMax + timing.metadata.silenceMax <= PeerTiming.receiptMax)
    }

    @Test func theTimeOfATimeoutTellsLostDataFromALostProbe() {
        #expect(PeerTiming.keepaliveIdle >= PeerTiming.receiptMax * 2)
        #expect(PeerTiming.keepaliveIdle.components.attoseconds == 0, "the kernel takes whole seconds")
    }

    @Test func patienceOutlastsARoutinePauseButEndsBeforeAnOutage() {
        #expect(longestWait > .seconds(4) + PeerTiming.heartbeatInterval)
        #expect(PeerTiming.falseAlarmMax <= PeerTiming.patienceMax)
        #expect(longestWait < PeerTiming.stallMemory)
        #expect(longestWait + PeerTiming.heartbeatInterval < PeerTiming.electionMax)
    }

    @Test func theStagesOfAnAbsenceFollowEachOther() {
        let stages = [
            PeerTiming.silenceMax, PeerTiming.outageMin, PeerTiming.awaitedElectionMax, PeerTiming.electionMax, timing.metadata.absenceMax,
            PeerTiming.silenceMemory, PeerTiming.restartMax, timing.metadata.healDelay,
        ]
        #expect(zip(stages, stages.dropFirst()).allSatisfy { $0 < $1 })
    }

    @Test func aLostOrReturningNodeIsNotTakenForBrokenLinks() {
        #expect(PeerTiming.viewBeats < PeerTiming.awayBeats && PeerTiming.awayBeats < PeerTiming.brokenBeats)
        #expect(PeerTiming.heartbeatInterval * PeerTiming.brokenBeats > PeerTiming.silenceMax)
        #expect(PeerTiming.heartbeatInterval * PeerTiming.returnBeats > (PeerTiming.connectMax + PeerTiming.redialMax) * 2)
    }
}
