import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// The shard continues from an older copy of its log, so running producers may have any epoch.
@Suite struct UncleanElectionTests {
    private let host = TestTransactions()

    private func recover() throws {
        let record = try #require(TransactionsImage.recordOfUncleanElection(at: WallTime(milliseconds: 5)))
        host.commitWithoutLeader(record)
        host.changeLeader()
        host.advance(.zero)
    }

    private func begin() throws -> ProducerIdentity {
        let producer = try #require(host.initialize()).get()
        #expect(host.join(producer, [5000]) == .none)
        return producer
    }

    /// The participants that may still get a marker of this producer id.
    private func pending(_ producer: ProducerIdentity) throws -> [UInt64] {
        let found = try #require(host.ask { $0.pendingParticipants(of: [producer.id, 7], reply: $1, &$2) })
        #expect(found.allSatisfy { $0.producerID == producer.id })
        return found.flatMap(\.participants).map(\.rawValue)
    }

    @Test func anOpenTransactionIsAborted() throws {
        let producer = try begin()
        try recover()
        #expect(host.told.map(\.commits) == [false] && host.told.last?.participants == [RaftGroupID(5000)])
        #expect(host.end(producer, commits: true) == .failure(.producerFenced))
        #expect(try pending(producer) == [5000])
        host.write()
        #expect(try host.phase() == .aborted && pending(producer).isEmpty)
    }

    @Test(arguments: [false, true])
    func aDecidedCommitCompletes(raisesEpoch: Bool) throws {
        let producer = try begin()
        _ = try #require(host.end(producer, commits: true, raisesEpoch: raisesEpoch)).get()
        try recover()
        #expect(host.told.count == 2 && host.told.first == host.told.last)
        #expect(try pending(producer) == [5000])
        host.write()
        #expect(try host.phase() == .committed && pending(producer).isEmpty)
    }

    @Test(arguments: [0, 1, 500, .max - 1] as [Int16])
    func noEpochOfTheOldProducerIDIsAccepted(epoch: Int16) throws {
        let old = ProducerIdentity(id: try #require(host.initialize()).get().id, epoch: epoch)
        try recover()
        #expect(host.join(old, [5000]) == .producerFenced)
        #expect(host.end(old, commits: false, raisesEpoch: true) == .failure(.producerFenced))
        #expect(host.initialize(as: old) == .failure(.producerFenced))
        let new = try #require(host.initialize()).get()
        #expect(new.id != old.id && host.join(new, [5000]) == .none)
        #expect(try pending(new) == [5000] && pending(old).isEmpty)
    }

    @Test func carriedOverParticipantsGetTheAbortMarker() throws {
        host.carriesOver = true
        let next = try #require(host.end(try begin(), commits: true, raisesEpoch: true)).get()
        host.write()
        #expect(host.join(next, [5001]) == .none)
        host.carriesOver = false
        #expect(try pending(next) == [5000, 5001])
        try recover()
        #expect(host.told.last?.commits == false && host.told.last?.participants == [RaftGroupID(5000), RaftGroupID(5001)])
    }

    @Test func aTransactionWithOnlyCarriedOverParticipantsIsAborted() throws {
        host.carriesOver = true
        _ = try #require(host.end(try begin(), commits: true, raisesEpoch: true)).get()
        host.write()
        host.carriesOver = false
        try recover()
        #expect(host.told.last?.commits == false && host.told.last?.participants == [RaftGroupID(5000)])
    }

    @Test func aProducerIDThatRotatesHasParticipantsUntilItsMarkersAreWritten() throws {
        let last = ProducerIdentity(id: 8, epoch: .max - 1)
        host.perform { $0.log(.initialized(last, former: nil, timeoutMilliseconds: 60_000), of: "t", in: &$1) }
        #expect(host.join(last, [5000]) == .none)
        #expect(try #require(host.end(last, commits: true, raisesEpoch: true)).get().id != last.id)
        #expect(try pending(last) == [5000])
        host.write()
        #expect(try pending(last).isEmpty)
    }
}
