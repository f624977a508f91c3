import ArchiveFormat
import Environment
import NIOCore
import RecordLog
import SimulatedDisk
import Synchronization
import Testing

/// Holds one object, and counts the bytes of the ranges that are read from it.
private final class OneObject: ObjectStore {
    let content: ByteBuffer
    let downloaded = Mutex(0)

    init(_ content: ByteBuffer) { self.content = content }

    func read(_ name: String, range: Range<Int>) -> ByteBuffer {
        let bytes = ByteBuffer(content.readableBytesView.dropFirst(range.lowerBound).prefix(range.count))
        downloaded.withLock { $0 += bytes.readableBytes }
        return bytes
    }

    func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { throw .refused("only ranges") }
    func readEnd(_ name: String, bytes: Int) -> ByteBuffer { ByteBuffer(content.readableBytesView.suffix(bytes)) }
    func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { throw .refused("read-only") }
    func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { throw .refused("read-only") }
    func remove(_ name: String) throws(ObjectStoreError) { throw .refused("read-only") }
    func listPage(_ prefix: String, token: String?) -> ObjectListing { ObjectListing(names: []) }
}

struct ArchivePartTests {
    /// Batches of random sizes with one record each. Only the even offsets exist, as after a compaction.
    private func makeObject(_ random: inout SeededRandom) throws -> (ArchiveObject, [LogBatch]) {
        let batches = try (0..<40).map {
            try batch(at: 2 * Int64($0), valueBytes: Int.random(in: 1...3000, using: &random))
        }
        let place = ArchivePlace(topic: "orders", topicID: "p1qBoWVMTOCM44HjcSaqsg", partition: 0)
        return (try ArchiveObject(batches.bytes, of: place, ArchivedTopic(), epoch: 1, compacted: (0, 1)), batches)
    }

    private func download(
        _ object: ArchiveObject, at offset: Int64, bytes: Int, after known: ArchivePart.Boundary, from store: OneObject
    ) throws -> (copy: ColdCopy, records: ByteBuffer) {
        let part = try ArchivePart(at: offset, bytes: bytes, of: object.segment, after: known, named: "a", in: store)
        let disk = SimulatedDisk(seed: 1)
        let copy = try ColdCopy(part, on: disk, as: "copy", freeBytesMin: 0)
        var search = ColdSegment(copy, in: try disk.open("copy", .read), of: disk).search(startOffset: 0, batchBytesMax: 1 << 20)
        return (copy, try search.read(from: offset, upTo: .max, maxBytes: 1 << 20, minOneBatch: true).bytes())
    }

    @Test(arguments: [1, 500, 4000, 30_000, 1 << 20])
    func consecutivePartsAreTheObjectAndWasteLittle(bytes: Int) throws {
        var random = SeededRandom(seed: UInt64(bytes))
        let (object, _) = try makeObject(&random)
        let store = OneObject(object.content)
        var (known, all) = (ArchivePart.Boundary(offset: 0, position: 0), ByteBuffer())
        while known.offset < object.segment.endOffset {
            let (copy, records) = try download(object, at: known.offset, bytes: bytes, after: known, from: store)
            #expect(copy.start == known && !copy.isWhole)
            all.writeImmutableBuffer(records)
            known = copy.end
        }
        #expect(all == object.batches)
        #expect(store.downloaded.withLock { $0 } <= Int(object.segment.size) * 12 / 10)
    }

    @Test func aPartCanBeginAnywhere() throws {
        var random = SeededRandom(seed: 1)
        let (object, batches) = try makeObject(&random)
        for offset in 0..<object.segment.endOffset {
            let (copy, records) = try download(
                object, at: offset, bytes: 1, after: .init(offset: 0, position: 0), from: OneObject(object.content))
            #expect(copy.offsets.contains(offset) && records == [batches[Int(offset + 1) / 2]].bytes)
        }
    }

    @Test func anotherObjectOfTheSameNameIsRejected() throws {
        var random = SeededRandom(seed: 3)
        let (archived, other) = (try makeObject(&random).0, try makeObject(&random).0)
        #expect(throws: ArchiveObjectError.self) {
            try download(archived, at: 0, bytes: 1, after: .init(offset: 0, position: 0), from: OneObject(other.content))
        }
    }

    @Test func damagedAndTruncatedObjectsAreRejected() throws {
        var random = SeededRandom(seed: 2)
        let (object, batches) = try makeObject(&random)
        let starts = batches.indices.map { Array(batches[..<$0]).bytes.readableBytes }
        for round in 0..<150 {
            var content = object.content
            let start = starts[round % starts.count]
            if round % 10 == 0 {
                content.moveWriterIndex(to: start + 30)
            } else {
                // Nothing protects the leader epoch (bytes 12 to 15), or a base offset that stays within a gap.
                let index = start + ((Array(0..<7) + Array(8..<12) + Array(16..<68)).randomElement(using: &random) ?? 0)
                content.setInteger(
                    (content.getInteger(at: index, as: UInt8.self) ?? 0) ^ UInt8.random(in: 1...255, using: &random), at: index)
            }
            #expect(throws: ArchiveObjectError.self, "round \(round)") {
                try download(object, at: 0, bytes: 1 << 20, after: .init(offset: 0, position: 0), from: OneObject(content))
            }
        }
    }
}
