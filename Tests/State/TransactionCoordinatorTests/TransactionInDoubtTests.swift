import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// A new coordinator does not know whether a transaction has begun with the partitions of the previous one.
@Suite struct TransactionInDoubtTests {
    /// The coordinator verifies a write, and the batch is delayed. The partition has no records yet, but the transaction must still get a
    /// marker there. If the coordinator forgot the transaction, a later transaction's marker would end those records.
    @Test func aTransactionIsOpenOnceTheCoordinatorHasVerifiedAWrite() throws {
        let host = TestTransactions()
        let first = try #require(host.initialize(timeout: 500)).get()
        try #require(host.join(first, [5000]) == .none)
        let second = try #require(host.end(first, commits: true, raisesEpoch: true)).get()
        host.write()
        try #require(host.join(second, [5000]) == .none)
        host.changeLeader()

        var verified: Result<OpenTransactionResult, CoordinatorError>?
        host.perform { $0.participants("t", second, reply: { verified = $0 }, &$1) }
        try #require(try verified?.get().get() == OpenTransaction(number: 2, participants: [RaftGroupID(5000)]))
        host.advance(.seconds(10))
        let isAborted = host.told.contains { $0.serial == 2 && !$0.commits && $0.participants == [RaftGroupID(5000)] }
        #expect(isAborted)
    }
}
