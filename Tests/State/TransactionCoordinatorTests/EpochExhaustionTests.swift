import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// Epoch 32767 is reserved for the marker of a producer at epoch 32766, so the producer id rotates whoever ends that transaction
/// (KAFKA-20090).
@Suite struct EpochExhaustionTests {
    private let host = TestTransactions()
    private let exhausted = ProducerIdentity(id: 7, epoch: .max - 1)
    private let reserved = ProducerIdentity(id: 7, epoch: .max)
    private let rotated = ProducerIdentity(id: 1001, epoch: 0)

    private func begin(as producer: ProducerIdentity) {
        host.perform { $0.log(.initialized(producer, former: nil, timeoutMilliseconds: 500), of: "t", in: &$1) }
        #expect(host.join(producer, [5000]) == .none)
    }

    @Test func aTimeoutRotatesTheProducerID() {
        begin(as: exhausted)
        host.advance(.milliseconds(500))
        #expect(host.told.last?.producer == reserved)
        host.write()
        #expect(host.join(exhausted, [5000]) == .producerFenced, "as after any other timeout")
        #expect(host.end(exhausted, commits: false, raisesEpoch: true) == .success(rotated))
        #expect(host.initialize(as: exhausted) == .success(rotated))
    }

    @Test func aTimeoutWaitsForAProducerID() {
        begin(as: exhausted)
        host.hasProducerIDs = false
        host.advance(.seconds(2))
        #expect(host.phase() == .ongoing)
        host.hasProducerIDs = true
        host.advance(Transactions.retryPause)
        #expect(host.phase() == .aborting && host.committed.transactions["t"]?.producer == rotated)
    }

    @Test func aProducerThatAbortsByInitProducerIdGetsANewID() {
        begin(as: exhausted)
        #expect(host.initialize(as: exhausted) == .failure(.concurrentTransactions))
        host.write()
        #expect(host.initialize(as: exhausted) == .success(rotated))
    }

    /// Releases up to 0.2.0 gave the reserved epoch to clients.
    @Test func aCommitAtTheReservedEpochEndsItsRecords() {
        begin(as: reserved)
        #expect(host.end(reserved, commits: true, raisesEpoch: true) == .success(rotated))
        #expect(host.told.last?.producer == reserved)
        #expect(host.told.last?.raisesEpoch == false, "records with the marker's epoch belong to this transaction")
    }

    @Test func aTimeoutAtTheReservedEpochFencesItsProducer() {
        begin(as: reserved)
        host.advance(.milliseconds(500))
        host.write()
        #expect(host.join(reserved, [5001]) == .producerFenced)
    }
}
