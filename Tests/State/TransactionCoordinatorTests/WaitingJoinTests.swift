import Coordination
import Environment
import KafkaProtocol
import Testing

@testable import TransactionCoordinator

@Suite struct WaitingJoinTests {
    @Test func joinsThatWaitedForMarkersShareOneRecord() throws {
        let host = TestTransactions(level: FeatureLevel.known.upperBound)
        let producer = try #require(host.initialize()).get()
        #expect(host.join(producer, [5000]) == .none)
        _ = try #require(host.end(producer, commits: true)).get()
        for group: UInt64 in [5001, 7] { _ = host.join(producer, [group]) }
        var changes: [TransactionRecord.Change] = []
        host.perform { logic, decision in
            logic.markersWritten("t", 1, by: [RaftGroupID(5000)], &decision)
            changes = decision.records.map(\.change)
        }
        #expect(changes == [.ended, .joined([RaftGroupID(5001), RaftGroupID(7)])])
    }
}
