import Coordination
import Environment
import KafkaProtocol
import TestTraits
import Testing

@testable import TransactionCoordinator

/// What Kafka 4.3 answers, as recorded.
@Suite struct TransactionTests {
    private let host = TestTransactions()

    private func producer(_ epoch: Int16, id: Int64 = 1001) -> ProducerIdentity { ProducerIdentity(id: id, epoch: epoch) }

    @Test(arguments: [true, false]) func itIsCommittedOrAborted(commits: Bool) {
        #expect(host.initialize() == .success(producer(0)) && host.phase() == .empty)
        #expect(host.join(producer(0), [5000, 7]) == .none && host.phase() == .ongoing)
        #expect(host.join(producer(0), [5000]) == .none, "again")
        #expect(host.end(producer(0), commits: commits) == .success(producer(0)))
        #expect(host.phase() == (commits ? .committing : .aborting))
        #expect(host.told.map(\.participants) == [[RaftGroupID(7), RaftGroupID(5000)]] && host.told[0].commits == commits)
        #expect(host.end(producer(0), commits: commits) == .failure(.concurrentTransactions))
        host.perform { $0.markersWritten("t", 1, by: [RaftGroupID(7)], &$1) }
        #expect(host.phase() == (commits ? .committing : .aborting), "one has not written it")
        host.perform { $0.markersWritten("t", 1, by: [RaftGroupID(7), RaftGroupID(5000)], &$1) }
        #expect(host.phase() == (commits ? .committed : .aborted))
        #expect(host.end(producer(0), commits: commits) == .success(producer(0)), "once more the same")
        #expect(host.end(producer(0), commits: !commits) == .failure(.invalidTxnState), "once more the other")
    }

    @Test(arguments: [true, false]) func anInvalidEndRequestGetsTheMatchingError(raisesEpoch: Bool) {
        _ = host.initialize()
        func end(_ name: String, _ producer: ProducerIdentity) -> ProducerResult? {
            host.end(producer, commits: true, raisesEpoch: raisesEpoch, of: name)
        }
        #expect(end("t", producer(0)) == .failure(.invalidTxnState), "without a transaction")
        #expect(end("t", producer(5)) == .failure(.producerFenced), "epoch ahead")
        #expect(end("t", producer(-1)) == .failure(.producerFenced))
        #expect(end("t", producer(0, id: 777)) == .failure(.invalidProducerIdMapping))
        #expect(end("unknown", producer(0)) == .failure(.invalidProducerIdMapping))
        #expect(end("", producer(0)) == .failure(.invalidRequest))
        #expect(host.join(producer(0), [5000], of: "unknown") == .invalidProducerIdMapping)
        #expect(host.join(producer(1), [5000]) == .producerFenced)
        #expect(host.initialize("") == .failure(.invalidRequest))
        #expect(host.initialize(timeout: 0) == .failure(.invalidTransactionTimeout))
        #expect(host.initialize(timeout: 900_001) == .failure(.invalidTransactionTimeout))
    }

    /// Clients that are told to come again come later than most outcomes are written.
    @Test func theNextTransactionWaitsForTheOutcomeOfTheLast() {
        _ = host.initialize()
        _ = host.join(producer(0), [5000])
        _ = host.end(producer(0), commits: true)
        var early: [OpenTransactionResult] = []
        let first = producer(0)
        func join() {
            host.perform {
                $0.join("t", first, [RaftGroupID(7)], reply: { if case .success(let response) = $0 { early.append(response) } }, &$1)
            }
        }
        join()
        #expect(early.isEmpty)
        host.write()
        #expect(early == [.success(OpenTransaction(number: 2, participants: [RaftGroupID(7)]))] && host.phase() == .ongoing)
        _ = host.end(producer(0), commits: true)
        join()
        host.advance(.seconds(2))
        #expect(early.last == .failure(.concurrentTransactions), "a participant is away")
        join()
        host.changeLeader()
        #expect(early.count == 2)
        host.write()
        #expect(host.phase() == .committed)
    }

    @Test func withTheSameEpochConsecutiveTransactionsAreIndistinguishable() {
        _ = host.initialize()
        _ = host.join(producer(0), [5000])
        _ = host.end(producer(0), commits: true)
        #expect(host.join(producer(0), [5000]) == .unknownServerError)
        host.write()
        #expect(host.phase() == .ongoing)
    }

    @Test(arguments: [true, false]) func aNewLeaderDiscoversWhetherATransactionHasBegun(hasBegun: Bool) {
        host.carriesOver = true
        _ = host.initialize(timeout: 500)
        _ = host.join(producer(0), [5000, 7])
        _ = host.end(producer(0), commits: true, raisesEpoch: true)
        host.write()
        host.carriesOver = false
        host.changeLeader()
        host.hasRecords = { _, participant in participant == RaftGroupID(5000) ? nil : false }
        host.advance(.seconds(5))
        #expect(host.doubted.last?.participants == [RaftGroupID(5000)] && host.doubted.last?.number == 2, "one has not answered")
        host.hasRecords = { _, _ in hasBegun }
        host.advance(.seconds(2))
        #expect(host.phase() == (hasBegun ? .aborting : .committed))
        host.write()
        // Who has done nothing meanwhile is not punished for it.
        #expect(host.join(producer(1), [5000]) == (hasBegun ? .producerFenced : .none))
    }

    @Test func aTransactionBegunUnderAnotherLeaderIsCommittedEverywhere() {
        host.carriesOver = true
        _ = host.initialize()
        _ = host.join(producer(0), [5000, 7])
        _ = host.end(producer(0), commits: true, raisesEpoch: true)
        host.write()
        _ = host.join(producer(1), [5001])
        host.changeLeader()
        #expect(host.end(producer(1), commits: true, raisesEpoch: true) == .success(producer(2)))
        #expect(host.told.last?.participants == [RaftGroupID(7), RaftGroupID(5000), RaftGroupID(5001)])
        host.write()
        host.carriesOver = false
        host.changeLeader()
        #expect(host.initialize() == .failure(.concurrentTransactions), "it may have records")
        host.write()
        #expect(host.initialize() == .success(producer(4)))
    }

    @Test func theEpochRisesWithEachTransactionOfNewerClients() {
        _ = host.initialize()
        #expect(host.end(producer(0), commits: false, raisesEpoch: true) == .success(producer(1)), "abort without a transaction")
        _ = host.join(producer(1), [5000])
        #expect(host.end(producer(1), commits: true, raisesEpoch: true) == .success(producer(2)))
        #expect(host.told.last?.producer == producer(2), "what comes late of the transaction is refused")
        host.write()
        #expect(host.end(producer(1), commits: true, raisesEpoch: true) == .success(producer(2)), "again with the old epoch")
        #expect(host.end(producer(2), commits: true, raisesEpoch: true) == .failure(.invalidTxnState))
        #expect(host.end(producer(2), commits: false, raisesEpoch: true) == .success(producer(3)))
    }

    @Test func aNewProducerFencesThePreviousOne() {
        _ = host.initialize()
        _ = host.join(producer(0), [5000])
        #expect(host.initialize() == .failure(.concurrentTransactions), "while the first has an open transaction")
        #expect(host.told.last?.commits == false)
        #expect(host.initialize() == .failure(.concurrentTransactions))
        host.write()
        #expect(host.initialize() == .success(producer(2)))
        #expect(host.join(producer(0), [5000]) == .producerFenced)
        #expect(host.end(producer(0), commits: true) == .failure(.producerFenced))
        #expect(host.initialize(as: producer(0)) == .failure(.producerFenced))
        #expect(host.initialize(as: producer(2)) == .success(producer(3)))
        #expect(host.initialize(as: producer(2)) == .success(producer(3)), "the answer was lost")
    }

    @Test func aTransactionThatTimesOutIsAborted() {
        _ = host.initialize(timeout: 500)
        _ = host.join(producer(0), [5000])
        host.advance(.milliseconds(499))
        #expect(host.phase() == .ongoing)
        host.changeLeader()
        host.advance(.zero)
        #expect(host.phase() == .ongoing, "a new leader gives it the rest of its time")
        host.advance(.milliseconds(1))
        #expect(host.phase() == .aborting)
        host.write()
        #expect(host.end(producer(0), commits: true) == .failure(.producerFenced))
        #expect(host.join(producer(0), [5000]) == .producerFenced)
        #expect(host.initialize(as: producer(0)) == .success(producer(1)), "its client goes on")
    }

    @Test func markersAreResentUntilAllAreWrittenEvenByTheNextLeader() {
        _ = host.initialize()
        _ = host.join(producer(0), [5000, 5001])
        _ = host.end(producer(0), commits: true)
        host.perform { $0.markersWritten("t", 1, by: [RaftGroupID(5000)], &$1) }
        host.advance(Transactions.retryPause)
        #expect(host.told.map(\.participants.count) == [2, 1])
        #expect(host.told.map(\.isRetry) == [false, true])
        host.changeLeader()
        host.advance(.zero)
        #expect(host.told.last?.participants.count == 2, "who has written it says so again")
        host.write()
        host.advance(.seconds(10))
        #expect(host.phase() == .committed && host.told.count == 3 && host.told.allSatisfy { $0.commits && $0.serial == 1 })
    }

    @Test func noMarkerIsSentBeforeTheDecisionIsCommitted() {
        _ = host.initialize()
        _ = host.join(producer(0), [5000])
        host.perform(isLost: true) { logic, decision in
            logic.end("t", producer(0), commits: true, raisesEpoch: false, reply: { _ in }, &decision)
        }
        #expect(host.told.isEmpty && host.phase() == .ongoing)
    }

    @Test(.slow) func idsEndWithTheirEpochsAndWithTime() {
        var last = host.initialize()
        for _ in 0..<Int(Int16.max) - 1 { last = host.initialize() }
        #expect(last == .success(producer(.max - 1)))
        host.hasProducerIDs = false
        #expect(host.initialize() == .failure(.coordinatorLoadInProgress))
        host.hasProducerIDs = true
        #expect(host.initialize() == .success(producer(0, id: 1002)))
        _ = host.initialize("busy")
        host.advance(.seconds(6 * 24 * 3600))
        _ = host.initialize("busy")
        host.advance(.seconds(2 * 24 * 3600))
        #expect(host.phase() == nil && host.phase("busy") == .empty)
    }
}
