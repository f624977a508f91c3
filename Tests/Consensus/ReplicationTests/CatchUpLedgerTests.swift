import Environment
import Testing

@testable import Replication

@Suite struct CatchUpLedgerTests {
    private let ledger = CatchUpLedger(pieceBytes: 100)
    private let busy = RaftGroupID(4096)
    private let quiet = RaftGroupID(4104)

    private func write(_ bytes: UInt32, _ reception: SnapshotReception? = .receiving(position: 0), inWindow window: Int = 0) {
        ledger.noteWritten(bytes, to: busy, reception, at: Instant.origin + CatchUpLedger.window * window)
    }

    private func end(window: Int) -> Instant? { ledger.review(at: Instant.origin + CatchUpLedger.window * (window + 1)) }

    /// - Returns: whether the busy replica is reported after each window.
    private func reports(written: [UInt32], fetched: Int, isQueued: Bool = false) -> [Bool] {
        written.enumerated().map { window, bytes in
            write(bytes, isQueued ? .queued : .receiving(position: 0), inWindow: window)
            _ = ledger.noteFetched(fetched, of: isQueued ? quiet : busy)
            _ = end(window: window)
            return ledger.fallingBehind == [busy]
        }
    }

    @Test func newWritesPayForTheReplicasOwnPieces() {
        write(250)
        #expect(!ledger.hasCredit(for: quiet) && ledger.noteFetched(100, of: quiet) == 100)
        for _ in 0..<2 { #expect(ledger.hasCredit(for: busy) && ledger.noteFetched(100, of: busy) == 0) }
        #expect(!ledger.hasCredit(for: busy) && ledger.noteFetched(100, of: busy) == 50)
    }

    @Test func theWritesOfAQueuedReplicaPayForThoseAheadOfIt() {
        write(100, .queued)
        #expect(ledger.hasCredit(for: quiet) && ledger.noteFetched(100, of: quiet) == 0)
        #expect(!ledger.hasCredit(for: busy))
    }

    @Test func aReplicaThatNeedsNoSnapshotEarnsNothing() {
        write(1000, nil)
        #expect(!ledger.hasCredit(for: busy) && end(window: 0) == nil)
    }

    @Test func oldCreditExpires() {
        _ = reports(written: [1000, 1000, 1000], fetched: 0)
        #expect(ledger.noteFetched(3000, of: busy) == 2000)
    }

    @Test(arguments: [false, true])
    func aBacklogThatKeepsGrowingIsReportedUntilItShrinks(isQueued: Bool) {
        #expect(reports(written: [700, 700, 700, 700, 400], fetched: 500, isQueued: isQueued) == [false, false, true, true, false])
    }

    @Test(arguments: [false, true])
    func burstsOfWritesAreNotReported(isQueued: Bool) {
        #expect(!reports(written: [400, 9000, 9000, 400, 9000, 400, 400], fetched: 500, isQueued: isQueued).contains(true))
    }

    @Test func theLedgerGoesIdleWhenTheReportsEnd() {
        #expect(reports(written: [600, 600, 600], fetched: 0).last == true)
        #expect(end(window: 3) == nil && ledger.fallingBehind.isEmpty && !ledger.hasCredit(for: busy))
    }
}
