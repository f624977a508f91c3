import Environment
import KafkaRecords
import NIOCore
import Raft
import Testing

@testable import Storage

/// Each word is an entry with one offset: `a1` opens transaction 1 of producer `a`, `a` continues it, `a1+` commits and `a1-` aborts it.
/// `x` is a record without a producer, and `?` is a lost entry. The sequence number of `a>` follows that of the others.
@Suite struct PartitionGapBridgeTests {
    private func entry(_ word: Substring, at offset: Int64, index: UInt64, term: UInt64 = 1) throws -> LogEntry {
        let producer = Int64(try #require(word.utf8.first))
        let number = UInt64(word.filter(\.isNumber))
        let content: PartitionEntry
        if let number, word.last?.isNumber == false {
            let end = TransactionEnd(producerID: producer, producerEpoch: 0, commits: word.last == "+", serial: number, coordinatorEpoch: 0)
            content = .marker(MarkerCommand(serial: number, batch: MarkerWriter.marker(for: end, at: offset, epoch: 1, timestamp: 5)))
        } else {
            var options = RecordBatchBuilder.Options()
            if word != "x" {
                (options.producerID, options.producerEpoch, options.baseSequence, options.isTransactional) = (producer, 0, 0, true)
                if word.last == ">" { options.baseSequence = 1 }
            }
            var builder = RecordBatchBuilder(options)
            try builder.append(key: nil, value: ByteBuffer(), timestamp: 5)
            var bytes = try builder.finish()
            bytes.setInteger(offset, at: bytes.readerIndex)
            content = number.map { .openingBatch(OpeningBatchCommand(number: $0, batch: bytes)) } ?? .batch(bytes)
        }
        return LogEntry(index: LogIndex(index), term: Term(term), kind: .normal, payload: content.encoded)
    }

    private func bridge(_ entries: [LogEntry], logEnd: Int64 = 0) throws -> [(offset: Int64, word: String)] {
        try PartitionGapBridge.bridge(entries, after: .zero, producers: ProducerTable(), logEnd: logEnd, mayAppend: true).entries.map {
            entry in
            let content = try #require(PartitionEntry(decoding: entry.payload, sections: []))
            let header = try RecordBatchHeader(parsing: try #require(content.batch))
            let name = header.producerID < 0 ? "x" : String(UnicodeScalar(UInt8(header.producerID)))
            let suffix =
                switch content {
                case .marker(let marker): "\(marker.serial)" + (ManifestRebuild.isCommit(marker.batch) ? "+" : "-")
                case .openingBatch(let opening): "\(opening.number)"
                default: ""
                }
            return (header.baseOffset, name + suffix)
        }
    }

    @Test(arguments: [
        // The transaction's own marker follows, or none does yet.
        ("a1 ? a a1+", "a1 ? a a1+"),
        ("? a a1+", "? a a1+"),
        ("a1 ? x", "a1 ? x"),
        ("? a1 a", "? a1 a"),
        // The marker is lost, perhaps with the beginning of the next transaction.
        ("a1 ? a2 a2+", "a1 a1- a2 a2+"),
        ("a1 ? ? a a2+", "a1 a1- ? a a2+"),
        ("? a ? ? a a2+", "? a a0- ? a a2+"),
        ("a1 b1 ? ? b2 a2 a2+ b2+", "a1 b1 b1- a1- b2 a2 a2+ b2+"),
        ("a1 b1 ? ? x ? a2 b2 a2+ b2+", "a1 b1 a1- b1- x ? a2 b2 a2+ b2+"),
        ("a1 ? b1 ? a2 b2 a2+ b2+", "a1 a1- b1 b1- a2 b2 a2+ b2+"),
        ("a1 ? ? a ? a> a2+", "a1 a1- ? a ? a a2+"),
        // No gap has an offset left for the second marker.
        ("a1 b1 ? a2 b2 a2+ b2+", "a1 b1 a1- a2 b2 a2+ b2-"),
        // The producer has lost no batch. But without a number, the next transaction begins like any other batch.
        ("a1 ? a>", "a1 ? a"),
        ("a ? a>", "a ? a a0-"),
        // The open transaction may be two.
        ("a1 ? ? a", "a1 ? ? a a1-"),
    ])
    func noMarkerCommitsTheRecordsOfAnotherTransaction(log: String, expected: String) throws {
        let entries = try log.split(separator: " ").enumerated().filter { $1 != "?" }.map {
            try entry($1, at: Int64($0), index: UInt64($0 + 1))
        }
        let bridged = try bridge(entries)
        #expect(bridged.map(\.offset) == Set(bridged.map(\.offset)).sorted())
        let words = (0...(bridged.last?.offset ?? 0)).map { offset in bridged.first { $0.offset == offset }?.word ?? "?" }
        #expect(words.joined(separator: " ") == expected)
    }

    @Test func aBatchWhoseOffsetALaterLeaderHasUsedIsDropped() throws {
        let deposed = try [entry("x", at: 0, index: 1), entry("a1", at: 1, index: 2), entry("a", at: 2, index: 3)]
        #expect(try bridge(deposed + [entry("x", at: 1, index: 4, term: 2)]).map { "\($0.offset)\($0.word)" } == ["0x", "1x"])
    }

    @Test func aBatchThatTheLogAlreadyHasIsDropped() throws {
        #expect(try bridge([entry("x", at: 4, index: 2), entry("x", at: 5, index: 3)], logEnd: 5).map(\.offset) == [5])
    }
}
