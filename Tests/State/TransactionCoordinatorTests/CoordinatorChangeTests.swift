import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// The log has every participant of an open transaction, so a new coordinator knows as much as the previous one.
@Suite struct CoordinatorChangeTests {
    private let host = TestTransactions()

    private func producer(_ epoch: Int16) -> ProducerIdentity { ProducerIdentity(id: 1001, epoch: epoch) }

    private func commitFirst(timeout: Int32 = 60_000) {
        _ = host.initialize(timeout: timeout)
        #expect(host.join(producer(0), [5000, 5001]) == .none)
        #expect(host.end(producer(0), commits: true, raisesEpoch: true) == .success(producer(1)))
        host.write()
    }

    @Test func anOpenTransactionStaysVisible() {
        commitFirst()
        #expect(host.join(producer(1), [5000, 5001]) == .none)
        host.changeLeader()
        let shown = host.logic.shown.transactions["t"]
        #expect(shown?.phase == .ongoing && shown?.participants == [RaftGroupID(5000), RaftGroupID(5001)])
    }

    @Test func aCompletedTransactionHasNoPartitions() {
        commitFirst()
        host.changeLeader()
        #expect(host.join(producer(1), [6000]) == .none)
        _ = host.end(producer(1), commits: true, raisesEpoch: true)
        #expect(host.told.last?.participants == [RaftGroupID(6000)])
        host.write()
        host.changeLeader()
        #expect(host.initialize() == .success(producer(3)), "no marker is needed")
    }

    @Test func theTimeoutRunsFromTheStartOfTheTransaction() {
        commitFirst(timeout: 10_000)
        #expect(host.join(producer(1), [5000]) == .none)
        for _ in 0..<3 {
            host.advance(.milliseconds(3333))
            host.changeLeader()
        }
        host.advance(.zero)
        #expect(host.phase() == .ongoing)
        host.advance(.milliseconds(1))
        #expect(host.phase() == .aborting)
    }

    @Test func aStartTimeInTheFutureDoesNotExtendTheTimeout() {
        _ = host.initialize(timeout: 500)
        host.wallOrigin += 3_600_000
        #expect(host.join(producer(0), [5000]) == .none)
        host.wallOrigin -= 3_600_000
        host.changeLeader()
        host.advance(.milliseconds(500))
        #expect(host.phase() == .aborting)
    }

    /// The old release has let them join the second transaction without a record.
    @Test func participantsCarriedOverBeforeTheUpgradeGetTheirMarkers() {
        host.carriesOver = true
        commitFirst()
        host.carriesOver = false
        host.changeLeader()
        #expect(host.end(producer(1), commits: true, raisesEpoch: true) == .success(producer(2)))
        #expect(host.told.last?.participants == [RaftGroupID(5000), RaftGroupID(5001)] && host.told.last?.serial == 2)
        #expect(host.committed.transactions["t"]?.carried == [])
    }

    @Test func theFirstTransactionAfterTheUpgradeIsLogged() {
        host.carriesOver = true
        commitFirst()
        host.carriesOver = false
        #expect(host.join(producer(1), [5000]) == .none && host.phase() == .ongoing)
    }
}
