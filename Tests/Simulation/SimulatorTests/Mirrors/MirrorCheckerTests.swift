import KafkaRecords
import NIOCore
import Testing

@testable import Simulator

/// Each checker accepts a correct history, and rejects the fault that it exists for.
@Suite struct MirrorCheckerTests {
    private let partition = MirrorTopics.trimmed

    private func batch(_ label: String, at offset: Int64, key: String = "key", epoch: Int32 = 0) throws -> LoggedBatch {
        var options = RecordBatchBuilder.Options()
        (options.baseOffset, options.partitionLeaderEpoch) = (offset, epoch)
        var builder = RecordBatchBuilder(options)
        try builder.append(
            key: ByteBuffer(string: key), value: ByteBuffer(string: "v"), timestamp: 1, headers: [RecordHeader("label", label)])
        return try LoggedBatch.all(in: try builder.finish())[0]
    }

    @Test func aCopyMustKeepOffsetsBytesAndEpochs() throws {
        let original = BatchHistory([try batch("a", at: 0), try batch("b", at: 1)])
        let copies = try [batch("a", at: 0), batch("b", at: 0), batch("a", at: 0, epoch: 1), batch("b", at: 1), batch("c", at: 2)]
        let accepted = copies.map { CopyCheck.fault(in: $0, after: 0, copiedFrom: original, isCompacted: false) == nil }
        #expect(accepted == [true, false, false, false, false])
    }

    @Test func aCompactedCopyMayLackOnlyReplacedRecords() throws {
        let last = try batch("b", at: 1)
        let originals = try ["key", "other"].map { BatchHistory([try batch("a", at: 0, key: $0), last]) }
        #expect(originals.map { CopyCheck.fault(in: last, after: 0, copiedFrom: $0, isCompacted: true) == nil } == [true, false])
    }

    @Test func lostMovedAndDuplicatedRecordsAreFound() throws {
        let (history, first, again) = (ApplicationHistory(), try batch("a", at: 0), try batch("a", at: 1))
        history.acknowledge(first.records, in: partition, at: 0)
        try history.checkRecords(of: partition, in: BatchHistory([first])) { _ in false }
        for batches in [[], [again], [first, again]] {
            #expect(throws: SimulationFailure.self) { try history.checkRecords(of: partition, in: BatchHistory(batches)) { _ in false } }
        }
    }

    @Test func aForcedPromotionExcusesOnlyRecordsPastItsOffset() throws {
        let (history, kept, lost) = (ApplicationHistory(), try batch("a", at: 0), try batch("b", at: 1))
        history.acknowledge(kept.records + lost.records, in: partition, at: 0)
        #expect(history.fork(partition, at: 1, from: BatchHistory([kept, lost])) == 1)
        try history.checkRecords(of: partition, in: BatchHistory([kept])) { _ in false }
        #expect(throws: SimulationFailure.self) { try history.checkRecords(of: partition, in: BatchHistory()) { _ in false } }
    }

    @Test(arguments: [true, false, nil]) func aPartlyVisibleTransactionIsFound(isCommitted: Bool?) throws {
        let (history, transaction) = (ApplicationHistory(), ApplicationHistory.Transaction())
        (transaction.labels, transaction.isCommitted, history.transactions) = (["a", "b"], isCommitted, [transaction])
        #expect(try history.checkTransactions(visible: isCommitted == true ? ["a", "b"] : []) == false)
        #expect(throws: SimulationFailure.self) { try history.checkTransactions(visible: ["a"]) }
    }

    @Test func aReusedProducerIDIsFound() throws {
        let history = ApplicationHistory()
        try history.issued(producerID: 7, to: "one")
        #expect(throws: SimulationFailure.self) { try history.issued(producerID: 7, to: "another") }
    }

    @Test func aGroupOnBothSidesOrAtAWrongOffsetIsFound() throws {
        let group = MovingGroupHistory("group")
        try group.began("one", in: "source")
        #expect(throws: SimulationFailure.self) { try group.began("two", in: "target") }
        try group.checkFetched(5, of: partition, floor: 5, end: 5)
        for offset: Int64 in [4, 6] {
            #expect(throws: SimulationFailure.self) { try group.checkFetched(offset, of: partition, floor: 5, end: 5) }
        }
    }
}
