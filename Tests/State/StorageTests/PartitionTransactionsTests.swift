import Environment
import KafkaRecords
import NIOCore
import Testing

@testable import Storage

/// What readers of committed records are told, against a plain list of all transactions.
@Suite struct PartitionTransactionsTests {
    private struct Transaction {
        var producer: Int64
        var first: Int64
        var end: (offset: Int64, commits: Bool)?
    }

    @Test func randomTransactionsMatchAListModel() throws {
        for seed in 1...50 as ClosedRange<UInt64> { try run(seed) }
    }

    private func run(_ seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        var image = PartitionImage()
        var all: [Transaction] = []
        var (offset, start, serial) = (Int64(0), Int64(0), UInt64(0))
        for _ in 0..<200 {
            let producer = Int64.random(in: 0..<5, using: &random)
            let open = all.firstIndex { $0.producer == producer && $0.end == nil }
            if let open, random.chance(0.4) {
                serial += 1
                let commits = random.chance(0.5)
                image.endTransaction(of: try marker(commits, producer, offset), serial: serial, commits: commits)
                all[open].end = (offset, commits)
                offset += 1
            } else {
                let last = offset + Int64.random(in: 0..<4, using: &random)
                let batch = ProducerState.Batch(firstSequence: 0, lastSequence: 0, firstOffset: offset, lastOffset: last, timestamp: 5)
                image.note(batch, producer: producer, epoch: 0, isTransactional: true)
                if open == nil { all.append(Transaction(producer: producer, first: offset)) }
                offset = last + 1
            }
            if random.chance(0.05) {
                start = Int64.random(in: start...offset, using: &random)
                image.transactions.forgetAborted(below: start)
            }
            #expect(image.transactions.firstOpen == all.filter { $0.end == nil }.map(\.first).min())
            let stable = image.transactions.firstOpen ?? offset
            guard stable > start else { continue }
            let from = Int64.random(in: start..<stable, using: &random)
            let range = from..<Int64.random(in: from + 1...stable, using: &random)
            let expected = all.filter {
                $0.end.map { !$0.commits && $0.offset >= range.lowerBound } ?? false && $0.first < range.upperBound
            }
            let aborted = image.transactions.aborted(in: range).sorted { $0.firstOffset < $1.firstOffset }
            let reported: [[Int64]] = aborted.map { [$0.producerID, $0.firstOffset] }
            let wanted: [[Int64]] = expected.sorted { $0.first < $1.first }.map { [$0.producer, $0.first] }
            #expect(reported == wanted, "seed \(seed), \(range)")
        }
        #expect(
            PartitionImage(decoding: image.encoded(at: FeatureLevel(1))) == image,
            "what is new is kept also where the level is not known yet")
        image.producers.replay(.expireProducers(before: .max))
        #expect(Set(image.producers.all.map(\.id)) == Set(all.filter { $0.end == nil }.map(\.producer)), "who has a transaction open stays")
    }

    private func marker(_ commits: Bool, _ producer: Int64, _ offset: Int64) throws -> RecordBatchHeader {
        let marker = commits ? ControlMarker.commit(coordinatorEpoch: 0) : .abort(coordinatorEpoch: 0)
        return try RecordBatchHeader(
            parsing: RecordBatch.endOfTransaction(marker, producerID: producer, producerEpoch: 0, timestamp: 5, baseOffset: offset))
    }

    @Test func coordinatorEpochsAreStoredOnlyFromTheirFeatureLevel() throws {
        var image = PartitionImage()
        var without = image
        image.endTransaction(of: try marker(true, 3, 9), serial: 4, commits: true, coordinatorEpoch: 12)
        without.endTransaction(of: try marker(true, 3, 9), serial: 4, commits: true)
        let reloaded = try #require(PartitionImage(decoding: image.encoded(at: .coordinatorEpochs)))
        #expect(reloaded.producers == image.producers && reloaded.producers[3]?.coordinatorEpoch == 12)
        let earlier = FeatureLevel.coordinatorEpochs.previous
        for kept in [image, reloaded] { #expect(kept.encoded(at: earlier) == without.encoded(at: earlier)) }
    }

    @Test func bytesThatAreNoImageAreRefused() throws {
        var image = PartitionImage()
        image.endTransaction(of: try marker(false, 3, 9), serial: 4, commits: false)
        let bytes = image.encoded(at: FeatureLevel(3))
        for length in 0..<bytes.readableBytes {
            #expect(PartitionImage(decoding: bytes.getSlice(at: 0, length: length) ?? ByteBuffer()) == nil)
        }
    }

    @Test func aMarkerIsAnEntryOfItsOwnKind() {
        let entry = PartitionEntry.marker(MarkerCommand(serial: .max, batch: ByteBuffer(bytes: [0, 1, 2])))
        #expect(PartitionEntry(decoding: entry.encoded) == entry)
        #expect(entry.batch == ByteBuffer(bytes: [0, 1, 2]))
    }
}
