import ArchiveFormat
import Environment
import KafkaRecords
import NIOCore
import RecordLog
import TestTraits
import Testing

@testable import Storage
@testable import TieredStorage

@Suite("Compaction in the archive")
struct ArchiveCleaningTests {
    /// A partition that stands in the archive alone, with transactions and tombstones.
    private final class Life {
        let store = MemoryStore()
        let place = ArchivePlace(topic: "state", topicID: "p1qBoWVMTOCM44HjcSaqsg", partition: 0)
        var random: SeededRandom
        var archive = PartitionArchive()
        var truth: [String: String] = [:]
        var rules: CleaningRules
        var (end, epoch, generation) = (Int64(0), Int32(1), UInt32(0))

        init(seed: UInt64) {
            random = SeededRandom(seed: seed)
            // With the smallest table of keys, which takes 768.
            rules = CleaningRules(
                now: 0, tombstoneMilliseconds: 0, tombstonesGoBelow: 0, segmentBytes: .random(in: 100...900, using: &random), keyBytesMax: 0
            )
        }

        /// Some batches, which may be a transaction; its marker is in an object of its own.
        func write(keys: Int, records: Int) throws {
            let (first, isTransaction) = (end, random.chance(0.5))
            let commits = !isTransaction || random.chance(0.5)
            var batches = ByteBuffer()
            for _ in 0..<Int.random(in: 1...3, using: &random) {
                var options = RecordBatchBuilder.Options()
                (options.baseOffset, options.partitionLeaderEpoch, options.isTransactional) = (end, epoch, isTransaction)
                (options.producerID, options.producerEpoch, options.baseSequence) = (7, 0, 0)
                var builder = RecordBatchBuilder(options)
                for _ in 0..<records {
                    let (key, value) = ("\(Int.random(in: 0..<keys, using: &random))", random.chance(0.3) ? nil : "\(end)")
                    try builder.append(key: ByteBuffer(string: key), value: value.map { ByteBuffer(string: $0) }, timestamp: 0)
                    if commits { truth[key] = value }
                    end += 1
                }
                batches.writeImmutableBuffer(try builder.finish())
            }
            try send(batches)
            guard isTransaction else { return }
            if !commits { rules.aborted.add(producer: 7, first...end) }
            let marker: ControlMarker = commits ? .commit(coordinatorEpoch: 0) : .abort(coordinatorEpoch: 0)
            let bytes = try RecordBatch.endOfTransaction(
                marker, producerID: 7, producerEpoch: 0, timestamp: 0, baseOffset: end, leaderEpoch: epoch)
            // A disk that had the marker without the records may have let its time begin.
            try send(#require(try RecordBatch(parsing: bytes).cleaned(limit: 100, horizon: random.chance(0.3) ? 0 : nil) { _ in true }))
            end += 1
        }

        private func send(_ batches: ByteBuffer) throws {
            let object = try ArchiveObject(batches, of: place, ArchivedTopic(), epoch: epoch)
            try store.create(place.name(of: object.segment), object.content)
            archive.append(object.segment, logStart: 0, pageObjects: 3)
        }

        /// - Parameter deposed: the chance that the leader cannot log an object that it has made.
        func clean(deposed: Double) throws {
            (rules.now, rules.tombstonesGoBelow) = (rules.now + 1, archive.cleanedUpTo)
            let cleaning = ArchiveCleaning(
                archive.segments, upTo: archive.endOffset ?? 0, of: place, cleanedUpTo: archive.cleanedUpTo, rules, epoch: epoch)
            while true {
                generation += 1
                switch try cleaning.step(in: store, ArchivedTopic(), logStart: 0, generation: generation) {
                case .goesOn: break
                case .replaces where random.chance(deposed): return (epoch, generation) = (epoch + 1, 0)
                case .replaces(let segment): archive.replace(by: segment)
                case .ended(let offset): return archive.noteCleaned(upTo: offset)
                }
            }
        }

        func tidy(share: Double) throws {
            let objects = try store.names(place.prefix).compactMap(place.parts(of:))
            let void = try objects.filter { try archive.isVoid($0, logStart: 0, seenBy: epoch) && random.chance(share) }
            try store.removeAll(void.map { place.name(of: $0) })
        }

        /// A new cluster has the last committed value of each key.
        /// - Returns: how many records it has, and markers that end none.
        func restore() throws -> Int {
            var scan = try RestoreScan(place, RestoreScan.Rules(), in: store)
            while !scan.isFinished { try scan.step(in: store) }
            let restored = scan.result(epoch: epoch + 1, at: 0)
            let image = try #require(RestoredPartition(decoding: restored.encoded)).snapshot.image
            #expect(image.archive.startOffset == 0 && image.archive.endOffset == end && restored.batches.readableBytes == 0)
            var (found, count, isInTransaction) = ([String: String](), 0, false)
            for batch in try image.archive.segments.allLoaded.flatMap({
                try RecordBatch.all(in: ArchiveObject($0, of: place, in: store).batches)
            }) {
                let header = batch.header
                if !(header.isControl && isInTransaction) { count += Int(header.recordCount) }
                if header.isTransactional { isInTransaction = !header.isControl }
                guard !header.isControl, image.transactions.aborted(in: header.baseOffset..<header.nextOffset).isEmpty else { continue }
                for record in try batch.records(limit: 1 << 20) {
                    found[String(buffer: try #require(record.key))] = record.value.map { String(buffer: $0) }
                }
            }
            #expect(found == truth)
            return count
        }
    }

    @Test(.slow, arguments: 1...40 as ClosedRange<UInt64>) func keepsTheStateWheneverItsLeaderIsDeposed(seed: UInt64) throws {
        let life = Life(seed: seed)
        for _ in 0..<15 {
            for _ in 0..<2 { try life.write(keys: 20, records: 2) }
            try life.clean(deposed: 0.2)
            try life.tidy(share: 0.5)
            _ = try life.restore()
        }
        // Records go, then the time of their markers begins, then those go.
        for _ in 0..<3 { try life.clean(deposed: 0) }
        try life.tidy(share: 1)
        #expect(try life.restore() == life.truth.count)
        #expect(try life.store.names("") == life.archive.segments.allLoaded.map(life.place.name(of:)))
    }

    @Test func takesSeveralTurnsForMoreKeysThanFitIntoMemoryAndThenWritesNothing() throws {
        let life = Life(seed: 1)
        for _ in 0..<10 { try life.write(keys: 2000, records: 200) }
        try life.clean(deposed: 0)
        #expect((1..<life.end).contains(life.archive.cleanedUpTo))
        for _ in 0..<10 { try life.clean(deposed: 0) }
        #expect(try life.restore() == life.truth.count)
        let before = life.archive
        try life.clean(deposed: 0)
        #expect(life.archive == before)
    }
}
