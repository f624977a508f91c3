import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// The controller holds commits while it takes a recovery point.
@Suite struct CommitHoldTests {
    private let host = TestTransactions()
    private let producer = ProducerIdentity(id: 1001, epoch: 0)

    init() {
        _ = host.initialize()
        _ = host.join(producer, [5000])
    }

    private func hold(_ attempt: UInt64 = 1) -> Int? {
        var unfinished: Int?
        host.perform { unfinished = $0.commitHold.hold(for: attempt, &$1) }
        return unfinished
    }

    private func release(_ attempt: UInt64 = 1) -> Bool {
        var wasHeld = false
        host.perform { wasHeld = $0.commitHold.release(for: attempt, &$1) }
        return wasHeld
    }

    @Test func aCommitWaitsForTheRelease() {
        #expect(hold() == 0)
        #expect(host.end(producer, commits: true) == nil && host.phase() == .ongoing)
        #expect(!release(2) && host.phase() == .ongoing)
        #expect(release() && host.phase() == .committing)
    }

    @Test func anAbortDoesNotWait() {
        #expect(hold() == 0)
        #expect(host.end(producer, commits: false) == .success(producer) && hold() == 0)
    }

    @Test func theHoldCountsCommitsThatLackMarkers() {
        _ = host.end(producer, commits: true)
        #expect(hold() == 1)
        host.write()
        #expect(hold() == 0)
    }

    @Test func aHoldThatIsNotReleasedEndsAndItsAttemptFails() {
        #expect(hold() == 0)
        _ = host.end(producer, commits: true)
        host.advance(.seconds(2))
        #expect(host.phase() == .committing && hold() == nil && !release())
    }

    @Test func aNewLeaderHasNotHeldAnything() {
        #expect(hold() == 0)
        host.changeLeader()
        #expect(!release())
    }

    @Test func aStuckCommitDoesNotMakeTheOthersWait() {
        _ = host.end(producer, commits: true)
        host.advance(.seconds(3))
        #expect(hold() == nil && host.logic.commitHold.deadline == nil)
    }
}
