import Environment
import KafkaRecords
import NIOCore
import RecordLog
import Testing

@testable import Mirror
@testable import Storage

@Suite struct MirrorFormatTests {
    private var progress: MirrorProgress {
        var progress = MirrorProgress(.cutOff, version: 2)
        (progress.firstOffset, progress.begunAt, progress.completeAt, progress.sourceEnd) = (4, 5, 6, 7)
        (progress.epochMin, progress.divergedAt, progress.promotionOffset, progress.isForced) = (3, 8, 9, true)
        (progress.stop, progress.aborted) = ("s", [MirroredTransaction(producerID: 10, producerEpoch: 11, offset: 12, timestamp: 13)])
        return progress
    }

    @Test func theLogEntryKeepsItsBytes() {
        var bytes = ByteBuffer(bytes: [34, 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 2])
        bytes.writeMultipleIntegers(UInt64(2), Int32(3))
        for value: Int64 in 4...9 { bytes.writeInteger(value) }
        bytes.writeBytes([0, 0, 0, 1, 115, 0, 0, 0, 0, 0, 0, 0, 1])
        bytes.writeMultipleIntegers(Int64(10), Int16(11), Int64(12), Int64(13))
        let entry = PartitionEntry.mirror(MirrorCommand(progress))
        #expect(entry.encoded == bytes && PartitionEntry(decoding: bytes) == entry)
        for count in 1..<bytes.readableBytes {
            #expect(bytes.getSlice(at: 0, length: count).flatMap(PartitionEntry.init(decoding:)) == nil)
        }
    }

    @Test func onlyAMirrorsImageHasTheNewFormat() throws {
        var image = PartitionImage()
        #expect(image.encoded(at: .mirrors) == image.encoded(at: .shareGroups))
        image.mirror.replace(progress)
        image.mirror.noteGap(before: 5)
        image.requireFeatureLevel(.mirrors)
        image.endTransaction(of: try RecordBatchHeader(parsing: marker(of: 1, commits: true)), serial: 0, commits: true)
        #expect(PartitionImage(decoding: image.encoded(at: .first)) == image)
    }

    @Test func damagedRecordsAreRejectedOrStillAscend() throws {
        var records = try batch(2)
        var second = try marker(of: 1, commits: true)
        RecordBatchHeader.patch(&second, baseOffset: 2, leaderEpoch: 3)
        records.writeImmutableBuffer(second)
        var rejected = 0
        for position in 0..<records.readableBytes {
            for byte: UInt8 in [0, 1, 127, 255] {
                var damaged = records
                damaged.setInteger(byte, at: position)
                do {
                    if MirroredBatches.isMessageSet(damaged) { damaged = try MirroredBatches.converted(damaged, from: 0, limit: 1000) }
                    let headers = try MirroredBatches.verified(damaged, after: 2).map(\.header)
                    let offsets: [Int64] = [0] + headers.flatMap { [$0.baseOffset, $0.nextOffset] }
                    let epochs: [Int32] = [2] + headers.map(\.partitionLeaderEpoch)
                    #expect(offsets == offsets.sorted() && epochs == epochs.sorted() && offsets[offsets.count - 1] < 1 << 56)
                } catch {
                    rejected += 1
                }
            }
        }
        #expect(rejected > 0)
    }

    @Test func theComparisonStepsBackOverEpochsThatTheSourceNeverHad() {
        var (own, source) = (EpochTable(), EpochTable())
        for (epoch, offset): (Int32, Int64) in [(1, 0), (3, 10), (9, 20)] { own.begin(epoch, at: offset) }
        for (epoch, offset): (Int32, Int64) in [(1, 0), (2, 7), (5, 40)] { source.begin(epoch, at: offset) }
        var comparison = EpochComparison(own, logEnd: 30)
        while let asked = comparison.epochToAsk {
            let (epoch, end) = source.end(of: asked, logEnd: 50) ?? (-1, -1)
            comparison.take(EpochEnd(epoch: epoch, endOffset: end))
        }
        #expect(comparison.sharedEnd == 7)
    }

    @Test func aSteadyLagIsNeverUnderestimated() {
        var samples = LagSamples(completeAt: 0)
        for time: Int64 in 1...5000 {
            samples.note(sourceEnd: time, at: time)
            samples.reach(time - 1000)
        }
        #expect((3800...4000).contains(samples.completeAt))
    }

    @Test func theReleasedSentencesOfAStopKeepTheirCauses() {
        let stored = [
            "the topic was deleted and created again on the source, where it now has id x",
            "the source has compacted the records at offset 5",
            "writing back has stopped: another producer has written to the source. Copy the rest",
            "writing back has stopped: offset 5 is a transaction marker",
            "the source has deleted offsets 1 to 2 before they were copied",
        ]
        let causes: [MirrorStopCause?] = [.recreatedTopic, .compactedRecords, .otherProducer, .cannotWriteBack, nil]
        #expect(stored.map(MirrorStopCause.init(decoding:)) == causes)
    }
}
