import Environment
import NIOCore
import RecordLog
import Testing

@testable import ArchiveFormat

@Suite struct ObjectListTests {
    private func encoded(_ list: ObjectList) -> ByteBuffer {
        var bytes = CheckpointBytes()
        list.encode(into: &bytes)
        return bytes.joined
    }

    @Test(arguments: 1...30 as ClosedRange<UInt64>) func itBehavesLikeAnArrayWhateverItsPages(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let pageObjects = Int.random(in: 1...5, using: &random)
        var list = ObjectList()
        var model: [ArchivedSegment] = []
        var end = Int64(0)
        func object(_ offsets: Range<Int64>) -> ArchivedSegment {
            ArchivedSegment(
                baseOffset: offsets.lowerBound, endOffset: offsets.upperBound, size: .random(in: 1...1 << 30, using: &random),
                maxTimestamp: random.chance(0.05) ? .max : .random(in: -1...5, using: &random), epoch: .random(in: 0...1, using: &random),
                generation: random.chance(0.1) ? .max : 0)
        }
        for _ in 0..<150 {
            let offset = Int64.random(in: (model.first?.baseOffset ?? end) - 1...end + 1, using: &random)
            switch Int.random(in: 0..<20, using: &random) {
            case 0:
                list.remove(upTo: offset)
                model.removeAll { $0.endOffset <= offset }
            case 1..<4 where !model.isEmpty:
                let first = Int.random(in: model.indices, using: &random)
                let last = min(first + .random(in: 0...8, using: &random), model.count - 1)
                let merged = object(model[first].baseOffset..<model[last].endOffset)
                list.replace(by: merged)
                model.replaceSubrange(first...last, with: [merged])
            default:
                model.append(object(end..<end + .random(in: 1...3, using: &random)))
                list.append(model[model.count - 1], pageObjects: pageObjects)
                end = model[model.count - 1].endOffset
            }
            try #require(try list.objects() == model && list.count == model.count && list.last == model.last)
            let later = model.filter { $0.endOffset > offset }
            #expect(try list.object(holding: offset) == later.first && list.objects(from: offset) == later)
            #expect(
                try list.objects(from: offset, upTo: offset + 9, countMax: 4)
                    == Array(later.filter { $0.endOffset <= offset + 9 }.prefix(4)))
            #expect(list.size == model.reduce(0) { $0 + $1.size })
            #expect(try list.size - list.size(upTo: offset) == later.reduce(0) { $0 + $1.size })
            let found = try list.first(from: offset, inPagesWhere: { $0.maxTimestamp >= 5 }, where: { $0.maxTimestamp >= 5 })
            #expect(found == later.first { $0.maxTimestamp >= 5 })
        }
        var newest: [ArchivedSegment] = []
        while let next = try list.newest(below: end - 4, after: newest.last) { newest.append(next) }
        let sorted = model.sorted { ($1.maxTimestamp, $0.baseOffset) < ($0.maxTimestamp, $1.baseOffset) }
        #expect(newest == sorted.filter { $0.baseOffset < end - 4 })
        var bytes = encoded(list)
        #expect(ObjectList(reading: &bytes) == list && bytes.readableBytes == 0)
    }

    @Test func aTimeWithinAPageIsInterpolated() {
        let objects = (0..<Int64(9)).map { ArchivedSegment(baseOffset: $0, endOffset: $0 + 1, size: 1, maxTimestamp: 100 * $0, epoch: 0) }
        #expect([4, 6, 8].map(ObjectList(objects, pageObjects: 4).estimatedTime(at:)) == [300, 500, nil])
    }

    /// Full objects of a partition that gets 2.5 MB/s.
    @Test func anOldObjectTakesAtMostTenBytes() {
        var random = SeededRandom(seed: 1)
        var last = ArchivedSegment(baseOffset: 0, endOffset: 1 << 40, size: 1, maxTimestamp: 1_800_000_000_000, epoch: 3)
        let objects = (0..<5121).map { _ in
            last.baseOffset = last.endOffset
            last.endOffset += .random(in: 15_000...17_000, using: &random)
            last.size = 16 << 20 - .random(in: 0...16_000, using: &random)
            last.maxTimestamp += .random(in: 3000...10_000, using: &random)
            return last
        }
        #expect(encoded(ObjectList(objects, pageObjects: 512)).readableBytes <= 10 * objects.count)
    }

    @Test func theFormatIsPinnedAndInvalidBytesAreRejectedWithoutATrap() {
        let objects = [
            ArchivedSegment(baseOffset: 5, endOffset: 7, size: 70, maxTimestamp: 9, epoch: 2, generation: 3),
            ArchivedSegment(baseOffset: 7, endOffset: 8, size: 69, maxTimestamp: 11, epoch: 2, generation: 3),
            ArchivedSegment(baseOffset: 8, endOffset: 9, size: 1, maxTimestamp: -1, epoch: 0),
        ]
        let bytes: [UInt8] = [0, 0, 0, 1, 0, 0, 0, 10, 5, 140, 1, 18, 10, 2, 3, 2, 1, 4, 0, 0, 0, 6, 3, 2, 1, 16, 0, 0]
        #expect(encoded(ObjectList(objects, pageObjects: 2)) == ByteBuffer(bytes: bytes))
        for place in bytes.indices {
            var short = ByteBuffer(bytes: bytes[..<place])
            #expect(ObjectList(reading: &short) == nil)
            for value: UInt8 in [0, 1, 0x7F, 0x80, 0xFF] {
                var changed = ByteBuffer(bytes: bytes[..<place] + [value] + bytes[(place + 1)...])
                if let list = ObjectList(reading: &changed) {
                    #expect(list.allLoaded.allSatisfy { $0.baseOffset < $0.endOffset && $0.size > 0 })
                }
            }
        }
    }
}
