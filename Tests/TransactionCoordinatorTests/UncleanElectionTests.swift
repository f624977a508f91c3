import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

/// The shard continues from an older copy of its log, so running producers may have any epoch.
@Suite struct UncleanElectionTests {
    private let host = TestTransactions(level: .fencingAfterRecovery)

    private func recover() throws {
        let record = try #require(TransactionsImage.recordOfUncleanElection(at: WallTime(milliseconds: 5), featureLevel: host.level))
        host.perform { $0.log(record.change, of: record.name, in: &$1) }
        host.changeLeader()
        host.advance(.zero)
    }

    private func begin() throws -> ProducerIdentity {
        let producer = try #require(host.initialize()).get()
        #expect(host.join(producer, [5000]) == .none)
        return producer
    }

    private func isInUse(_ producer: ProducerIdentity) -> Bool {
        host.ask { $0.producerIDsInUse(among: [producer.id, 7], reply: $1, &$2) } == [producer.id]
    }

    @Test func anOpenTransactionIsAborted() throws {
        let producer = try begin()
        try recover()
        #expect(host.told.map(\.commits) == [false] && host.told.last?.participants == [RaftGroupID(5000)])
        #expect(host.end(producer, commits: true) == .failure(.producerFenced))
        #expect(isInUse(producer))
        host.write()
        #expect(host.phase() == .aborted && !isInUse(producer))
    }

    @Test(arguments: [false, true])
    func aDecidedCommitCompletes(raisesEpoch: Bool) throws {
        let producer = try begin()
        _ = try #require(host.end(producer, commits: true, raisesEpoch: raisesEpoch)).get()
        try recover()
        #expect(host.told.count == 2 && host.told.first == host.told.last)
        #expect(isInUse(producer))
        host.write()
        #expect(host.phase() == .committed && !isInUse(producer))
    }

    @Test(arguments: [0, 1, 500, .max - 1] as [Int16])
    func noEpochOfTheOldProducerIDIsAccepted(epoch: Int16) throws {
        let old = ProducerIdentity(id: try #require(host.initialize()).get().id, epoch: epoch)
        #expect(isInUse(old))
        try recover()
        #expect(host.join(old, [5000]) == .producerFenced)
        #expect(host.end(old, commits: false, raisesEpoch: true) == .failure(.producerFenced))
        #expect(host.initialize(as: old) == .failure(.producerFenced))
        let new = try #require(host.initialize()).get()
        #expect(new.id != old.id && host.join(new, [5000]) == .none)
        #expect(isInUse(new) && !isInUse(old))
    }

    @Test func carriedOverParticipantsGetTheAbortMarker() throws {
        host.level = FeatureLevel.carriedParticipants.lowerBound
        let next = try #require(host.end(try begin(), commits: true, raisesEpoch: true)).get()
        host.write()
        #expect(host.join(next, [5000, 5001]) == .none)
        host.level = .fencingAfterRecovery
        try recover()
        #expect(host.told.last?.commits == false && host.told.last?.participants == [RaftGroupID(5000), RaftGroupID(5001)])
    }

    @Test func aProducerIDThatRotatesIsInUseUntilItsMarkersAreWritten() throws {
        let last = ProducerIdentity(id: 8, epoch: .max - 1)
        host.perform { $0.log(.initialized(last, former: nil, timeoutMilliseconds: 60_000), of: "t", in: &$1) }
        #expect(host.join(last, [5000]) == .none)
        #expect(try #require(host.end(last, commits: true, raisesEpoch: true)).get().id != last.id)
        #expect(isInUse(last))
        host.write()
        #expect(!isInUse(last))
    }

    @Test func nothingIsLoggedThatAnOlderReleaseCannotRead() {
        let level = FeatureLevel.fencingAfterRecovery.previous
        #expect(TransactionsImage.recordOfUncleanElection(at: WallTime(milliseconds: 5), featureLevel: level) == nil)
    }
}
