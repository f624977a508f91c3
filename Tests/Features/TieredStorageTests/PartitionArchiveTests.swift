import ArchiveFormat
import Environment
import NIOCore
import Storage
import Testing

@testable import TieredStorage

@Suite("What of a partition is archived")
struct PartitionArchiveTests {
    private func segment(_ base: Int64, _ end: Int64, _ epoch: Int32 = 1) -> ArchivedSegment {
        ArchivedSegment(baseOffset: base, endOffset: end, size: 10 * (end - base), maxTimestamp: end, epoch: epoch)
    }

    private func archive(_ ends: Int64...) -> PartitionArchive {
        var archive = PartitionArchive()
        for (base, end) in zip([5] + ends, ends) { archive.append(segment(base, end), logStart: 7) }
        return archive
    }

    @Test func hasNoGapsAndNothingTwice() throws {
        var archive = archive(20, 30)
        for other in [segment(5, 20), segment(20, 40), segment(31, 40), segment(29, 40)] { archive.append(other, logStart: 7) }
        #expect(archive.segments.allLoaded.map(\.endOffset) == [20, 30] && archive.startOffset == 7 && archive.archivedBytes == 250)
        #expect(try archive.segment(holding: 19)?.endOffset == 20 && archive.segment(holding: 20)?.endOffset == 30)
        #expect(try archive.segment(holding: 30) == nil)
    }

    @Test func losesWholeSegmentsAndIsAsIfThereHadBeenNoneInTheEnd() {
        var archive = archive(20, 30)
        #expect(!archive.removeBelow(19) && archive.startOffset == 19)
        #expect(archive.removeBelow(20) && archive.segments.count == 1 && !archive.removeBelow(12))
        #expect(archive.removeBelow(100) && archive == PartitionArchive())
        #expect(!archive.removeBelow(200) && archive == PartitionArchive())
    }

    @Test func knowsWhichObjectsNobodyNeeds() throws {
        let archive = archive(20, 30)
        func isVoid(_ base: Int64, _ end: Int64, _ epoch: Int32) throws -> Bool {
            try archive.isVoid(segment(base, end, epoch).name, logStart: 7, seenBy: 3)
        }
        #expect(try !isVoid(5, 20, 1) && !isVoid(20, 30, 1) && !isVoid(30, 40, 1))
        #expect(try isVoid(20, 40, 1) && isVoid(20, 30, 2) && isVoid(0, 5, 9))
        // Who leads by now may have sent it.
        #expect(try !isVoid(20, 40, 4))
    }

    @Test func takesWhatCompactionMadeOnlyForWholeSegments() throws {
        var archive = archive(20, 30, 40)
        for other in [segment(5, 25, 2), segment(25, 40, 2), segment(30, 50, 2)] { archive.replace(by: other) }
        #expect(archive == self.archive(20, 30, 40))
        archive.removeBelow(22)
        archive.replace(by: segment(5, 20, 2))
        archive.replace(by: segment(5, 30, 2))
        #expect(
            try archive.segments.allLoaded == [segment(5, 30, 2), segment(30, 40)] && archive.startOffset == 22
                && archive.has(segment(5, 30, 2)))
    }

    @Test func isReadAsFeatureLevel8WroteIt() {
        var buffer = ByteBuffer()
        buffer.writeMultipleIntegers(UInt8(0), Int64(7), UInt32(1), Int64(5), Int64(20), Int64(150), Int64(20), Int32(1))
        #expect(PartitionArchive(reading: &buffer, at: .archive) == archive(20) && buffer.readableBytes == 0)
    }

    @Test(arguments: [false, true]) func isReadAsItWasWritten(compacted: Bool) throws {
        var (archive, buffer) = (archive(20, 30), ByteBuffer())
        archive.isRestored = true
        if compacted {
            archive.replace(by: ArchivedSegment(baseOffset: 5, endOffset: 20, size: 70, maxTimestamp: 9, epoch: 2, generation: 3))
            archive.noteCleaned(upTo: 20)
        }
        archive.encode(into: &buffer, at: compacted ? .compactedArchive : .archive)
        for count in 0..<buffer.readableBytes {
            var part = try #require(buffer.getSlice(at: 0, length: count))
            #expect(PartitionArchive(reading: &part, at: compacted ? .compactedArchive : .archive) == nil)
        }
        #expect(PartitionArchive(reading: &buffer, at: compacted ? .compactedArchive : .archive) == archive && buffer.readableBytes == 0)
    }

    @Test func pagesChangeTheImagesFormatOnlyFromTheirFeatureLevel() throws {
        func image(pageObjects: Int) -> PartitionImage {
            var image = PartitionImage()
            image.update(PartitionArchive.self) { archive in
                for base in 0..<Int64(10) { archive.append(segment(base, base + 1), logStart: 0, pageObjects: pageObjects) }
            }
            return image
        }
        let paged = image(pageObjects: 3)
        let released = image(pageObjects: 100).encoded(at: .checkpointPages.previous)
        #expect(
            paged.encoded(at: .checkpointPages.previous) == released && image(pageObjects: 100).encoded(at: .checkpointPages) == released)
        let packed = paged.encoded(at: .checkpointPages)
        #expect(packed.readableBytes < released.readableBytes / 2)
        let decoded = try #require(PartitionImage(decoding: packed, sections: [PartitionArchive.self]))
        #expect(decoded.archive == paged.archive && decoded.encoded(at: .checkpointPages) == packed)
    }
}
