import Environment
import Testing

@testable import Replication

/// What node 1 concludes about node 2, which it last hears at second 0.
struct PeerRecordTests {
    private let table = PeerTable(PeerTiming(crashBackoff: .seconds(30)))
    private let peer = NodeID(2)

    init() { _ = table.heard(peer, at: time(0)) }

    private func time(_ seconds: Double) -> Instant { .origin + .seconds(1000) + .milliseconds(Int(seconds * 1000)) }

    private func hear(at seconds: Double) { _ = table.heard(peer, at: time(seconds)) }

    private func loseSilent(at seconds: Double) -> [NodeID] { table.loseSilent(after: PeerTiming.silenceMax, at: time(seconds)) }

    private func disconnect(at seconds: Double) {
        hear(at: seconds)
        #expect(table.lose(peer, at: time(seconds)))
    }

    /// It crashes as a leader, and is back at once.
    private func crash(at seconds: Double) {
        disconnect(at: seconds)
        table.noteLostLeadership(of: peer)
        hear(at: seconds)
    }

    private func listing(at seconds: Double, isReplaced: Bool = true) -> PeerRecord.Listing? {
        table[peer]?.listing(isReplaced: isReplaced, table.timing, at: time(seconds))
    }

    private var mayLeadAfter: Instant? { table[peer]?.mayLeadAfter(table.timing, isRequested: false) }

    // MARK: - Lost or silent

    @Test(arguments: [false, true]) func aPeerIsSilentWhicheverTimerEndsTheWait(isSocketFirst: Bool) {
        table.noteTimer(due: time(-0.6), at: time(0))
        #expect(loseSilent(at: 2.9).isEmpty)
        #expect(isSocketFirst ? table.lose(peer, at: time(3)) : loseSilent(at: 4.6) == [peer])
        #expect(table[peer]?.state == .silent && listing(at: 4.6) == .silent)
    }

    @Test func aStallOfThisNodeDoesNotHideASilence() {
        table.forgive(at: time(2.9))
        #expect(loseSilent(at: 3).isEmpty && table.lose(peer, at: time(3)))
        #expect(table[peer]?.state == .silent)
    }

    /// This node resumes at second 8. It reads what the peer sent before its power loss, and then the socket's error.
    @Test func framesThatWaitedDuringAPauseDoNotHideATimeout() {
        hear(at: 8)
        #expect(table.lose(peer, isTimeout: true, at: time(8)))
        #expect(table[peer]?.state == .silent)
        #expect(listing(at: 9.5) == .silent)
    }

    @Test func anUnheardPeerIsUnresponsiveBeforeItIsLost() {
        #expect(!table.hasUnresponsive(at: time(0.1)) && table.hasUnresponsive(at: time(0.48)))
        #expect(table.isUnresponsive(peer, at: time(0.48)) && loseSilent(at: 0.6) == [peer])
        #expect(table.hasUnresponsive(at: time(0.6)) && !table.hasUnresponsive(at: time(31)))
        disconnect(at: 40)
        #expect(!table.hasUnresponsive(at: time(41)), "its process has ended, which clients notice")
    }

    @Test(arguments: [(2, 2), (3, 0)] as [(Double, Int)]) func onlyAShortSilenceIsAFalseAlarm(silence: Double, patience: Int) {
        _ = loseSilent(at: 0.6)
        hear(at: silence)
        #expect(table.extraPatience(at: time(silence)) == .seconds(patience))
        #expect(table.extraPatience(at: time(silence + 60)) == .zero)
    }

    @Test func aFalseAlarmDelaysTheLossOfNoOtherPeer() {
        _ = loseSilent(at: 0.6)
        hear(at: 2)
        _ = table.heard(NodeID(3), at: time(2))
        #expect(loseSilent(at: 2.6) == [NodeID(3)])
    }

    // MARK: - Listed or not

    @Test func aRestartingPeerStaysListedAndOneThatStaysDownDoesNot() {
        for begin in [0.0, 20, 40] {
            disconnect(at: begin)
            #expect(listing(at: begin + 8.5) == .listed)
        }
        #expect(listing(at: 49) == .absent)
        hear(at: 50)
        #expect(listing(at: 50) == .listed)
    }

    @Test(arguments: [(1, .listed), (2, .silent)] as [(Double, PeerRecord.Listing)])
    func aSilentPeerIsOmittedSoonUnlessItHasExitedByThen(refusal: Double, expected: PeerRecord.Listing) {
        _ = loseSilent(at: 0.6)
        #expect(listing(at: 1.25) == .listed && listing(at: 1.5) == .silent && listing(at: 1.5, isReplaced: false) == .listed)
        _ = table.note(peer, isRefused: true, at: time(refusal))
        #expect(listing(at: 3) == expected)
    }

    @Test func anAbsenceCountsOnlyWhileThePeerIsRegistered() {
        disconnect(at: 0)
        table.note(registered: [NodeID(3)], isCutOff: false, at: time(100))
        #expect(listing(at: 108) == .listed && listing(at: 109) == .absent)
        #expect(table[NodeID(3)]?.awaySince == time(100) && !table.isLost(NodeID(3)))
    }

    @Test func downTimeBeginsAgainAfterALostMajorityOrALongOutage() {
        table.note(registered: [peer, NodeID(3)], isCutOff: false, at: time(0))
        disconnect(at: 0)
        #expect(table.downTime(of: peer, at: time(10)) == .zero)
        table.note(hasMajority: true, at: time(10))
        #expect(table.downTime(of: peer, at: time(1000)) == .seconds(990))
        _ = table.heard(NodeID(3), at: time(1000))
        #expect(table.downTime(of: peer, at: time(1001)) == .seconds(1))
    }

    // MARK: - Leading again

    @Test func eachCrashDoublesTheWaitUpToALimit() {
        for wait in [0.0, 30, 60, 120, 240, 480, 480] {
            crash(at: 0)
            #expect(mayLeadAfter == time(wait))
        }
        #expect(table[peer]?.mayLeadAfter(table.timing, isRequested: true) == time(0))
    }

    @Test func aPeerMustStayUpForItsWholeWaitOnce() {
        for _ in 0..<2 { crash(at: 0) }
        disconnect(at: 20)
        #expect(mayLeadAfter == .distantFuture)
        hear(at: 25)
        #expect(mayLeadAfter == time(55))
        disconnect(at: 60)
        hear(at: 61)
        #expect(mayLeadAfter == time(61))
    }

    @Test(arguments: [(479, 30), (480, 0)] as [(Double, Double)]) func crashesAreForgottenAfterTheLongestWait(upFor: Double, wait: Double) {
        crash(at: 0)
        crash(at: upFor)
        #expect(mayLeadAfter == time(upFor + wait))
    }

    @Test(arguments: [(4, false, 0), (5, false, 30), (5, true, 0)] as [(Double, Bool, Double)])
    func aSilenceIsAFailureUnlessItIsBriefOrThisNodeIsCutOff(end: Double, isCutOff: Bool, wait: Double) {
        crash(at: 0)
        _ = loseSilent(at: 3.5)
        table.noteLostLeadership(of: peer)
        table.note(registered: [peer], isCutOff: isCutOff, at: time(3.75))
        hear(at: end)
        #expect(mayLeadAfter == time(end + wait))
    }

    @Test func theReturnDelayBeginsWhenAPeerConnectsOrGivesUpALeadership() {
        let table = PeerTable(PeerTiming(returnDelay: .seconds(10)))
        for second in [0.0, 5] { _ = table.heard(peer, at: time(second)) }
        #expect(table[peer]?.mayLeadAfter(table.timing, isRequested: true) == time(10))
        table.noteYield(of: peer, at: time(20))
        #expect(table[peer]?.mayLeadAfter(table.timing, isRequested: true) == time(30))
    }
}
