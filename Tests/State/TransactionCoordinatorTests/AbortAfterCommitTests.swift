import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// A producer aborts a transaction that has sent nothing yet, while the markers of its previous transaction are being written.
@Suite struct AbortAfterCommitTests {
    private final class Responses { var all: [ProducerResult] = [] }

    private let host = TestTransactions()
    private let responses = Responses()

    private func producer(_ epoch: Int16) -> ProducerIdentity { ProducerIdentity(id: 1001, epoch: epoch) }

    private func endFirstAndAbortSecond(firstCommits: Bool) {
        _ = host.initialize()
        _ = host.join(producer(0), [5000])
        #expect(host.end(producer(0), commits: firstCommits, raisesEpoch: true) == .success(producer(1)))
        host.perform { [responses] transactions, decision in
            transactions.end(
                "t", producer(1), commits: false, raisesEpoch: true,
                reply: { if case .success(let response) = $0 { responses.all.append(response) } }, &decision)
        }
    }

    @Test(arguments: [true, false]) func theAbortSucceedsOnceTheMarkersAreWritten(firstCommits: Bool) {
        endFirstAndAbortSecond(firstCommits: firstCommits)
        #expect(responses.all.isEmpty)
        host.write()
        #expect(responses.all == [.success(producer(2))] && host.phase() == .aborted)
        #expect(host.told.map(\.commits) == [firstCommits], "the first transaction keeps its result")
    }

    @Test func theClientRetriesIfTheMarkersTakeLong() {
        endFirstAndAbortSecond(firstCommits: true)
        host.advance(.seconds(2))
        #expect(responses.all == [.failure(.concurrentTransactions)])
    }

    @Test func aCommittedTransactionCannotBeAborted() {
        endFirstAndAbortSecond(firstCommits: true)
        #expect(host.end(producer(0), commits: false, raisesEpoch: true) == .failure(.invalidTxnState))
    }
}
