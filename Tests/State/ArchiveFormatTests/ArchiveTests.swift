import ArchiveFormat
import Environment
import NIOCore
import RecordLog
import SimulatedDisk
import Testing

@Suite("A piece of a log in the archive")
struct ArchiveTests {
    private let place = ArchivePlace(topic: "orders", topicID: "p1qBoWVMTOCM44HjcSaqsg", partition: 3)
    private let topic = ArchivedTopic(partitions: 4, configs: ["retention.ms": "-1"])

    private func object(from offset: Int64, of log: PartitionLog, bytesMax: Int = 1 << 20) throws -> ArchiveObject {
        var copy = log.copy(from: offset, bytesMax: bytesMax)
        return try ArchiveObject(copy.read(), of: place, topic, epoch: 7)
    }

    @Test func saysWhatItIs() throws {
        let log = try emptyLog(segmentBytes: 300)
        let batches = try (0..<20).map { try batch(at: $0) }
        try log.append(batches)
        let object = try object(from: 5, of: log)
        #expect(object.batches == Array(batches[5...]).bytes)
        let size = Int64(Array(batches[5...]).bytes.readableBytes)
        #expect(object.segment == ArchivedSegment(baseOffset: 5, endOffset: 20, size: size, maxTimestamp: 1019, epoch: 7))
        let read = try ArchiveObject(object.content)
        #expect(read.label == object.label && read.label.place == place && read.label.topic == topic && read.batches == object.batches)
        let end = object.content.getSlice(at: object.content.writerIndex - 512, length: 512)
        #expect(try ArchiveLabel(endOf: #require(end)) == object.label)
        let name = place.name(of: object.segment)
        #expect(name == "topics/orders/p1qBoWVMTOCM44HjcSaqsg/3/00000000000000000005-00000000000000000020-0000000007.log")
        #expect(place.parts(of: name) == object.segment.name)
    }

    /// Whatever the size of a piece, pieces one after another are the whole log: none leaves out a large batch for a smaller one behind it.
    @Test func followsTheOneBefore() throws {
        var random = SeededRandom(seed: 1)
        for _ in 0..<50 {
            let log = try emptyLog(segmentBytes: Int64.random(in: 100...1000, using: &random))
            var batches: [LogBatch] = []
            for offset in 0..<30 as Range<Int64> {
                batches.append(try batch(at: offset, valueBytes: Int.random(in: 1...400, using: &random)))
            }
            try log.append(batches)
            var (all, next) = (ByteBuffer(), Int64(0))
            while next < 30 {
                let piece = try object(from: next, of: log, bytesMax: Int.random(in: 1...1500, using: &random))
                #expect(piece.segment.baseOffset == next)
                all.writeImmutableBuffer(piece.batches)
                next = piece.segment.endOffset
            }
            #expect(all == batches.bytes)
        }
    }

    @Test func isNotTakenIfItWasDamaged() throws {
        let log = try emptyLog()
        try log.append((0..<5).map { try batch(at: $0) })
        let content = try object(from: 0, of: log).content
        #expect(throws: ArchiveObjectError.self) { try ArchiveObject(ByteBuffer()) }
        for position in 0..<content.readableBytes {
            var damaged = ByteBuffer(bytes: content.readableBytesView)
            damaged.setInteger(content.getInteger(at: content.readerIndex + position, as: UInt8.self)! ^ 0x10, at: position)
            // The first twelve bytes of a batch and the leader's epoch are not under its checksum; the offsets are said twice.
            if let read = try? ArchiveObject(damaged) { #expect(read.segment.endOffset == 5 && read.segment.baseOffset == 0) }
            #expect(throws: ArchiveObjectError.self) { try ArchiveObject(damaged.getSlice(at: 0, length: position)!) }
        }
    }

    @Test func isItsPartitionsHistoryUnlessALaterLeaderKnewNothingOfIt() {
        func name(_ base: Int64, _ end: Int64, _ epoch: Int32) -> ArchivedName {
            place.parts(of: place.name(of: .init(baseOffset: base, endOffset: end, size: 1, maxTimestamp: 0, epoch: epoch)))!
        }
        let (a, b, c, d) = (name(10, 100, 1), name(100, 150, 4), name(150, 300, 4), name(300, 301, 4))
        #expect(ArchivedName.history([d, b, a, c]) == [a, b, c, d])
        // Sent by a leader that was deposed; by the same one with less; of records that were deleted; of a history that was given up.
        #expect(
            ArchivedName.history([name(100, 200, 3), a, b, name(150, 160, 4), c, d, name(0, 5, 1), name(301, 400, 3)]) == [a, b, c, d])
        // The store's answer was lost, and before the same leader tried again the first records were deleted.
        #expect(ArchivedName.history([name(5, 50, 1), a, b]) == [a, b])
        #expect(ArchivedName.history([]) == [])
    }

    /// Cold records are read like those of any segment.
    @Test func isReadFromItsCopy() throws {
        let log = try emptyLog()
        let batches = try (0..<50).map { try batch(at: $0) }
        try log.append(batches)
        let disk = SimulatedDisk(seed: 1)
        let part = try ArchivePart(object(from: 10, of: log))
        let copy = try ColdCopy(part, on: disk, as: "copy", freeBytesMin: 0)
        #expect(copy.isWhole && copy.offsets == 10..<50)
        var search = ColdSegment(copy, in: try disk.open("copy", .read), of: disk).search(startOffset: 0, batchBytesMax: 1 << 20)
        #expect(try search.read(from: 30, upTo: 40, maxBytes: 1 << 20, minOneBatch: true).bytes() == Array(batches[30..<40]).bytes)
        #expect(try search.firstRecord(atOrAfter: 1042)?.offset == 42)
        #expect(try search.recordWithMaxTimestamp()?.offset == 49)
        #expect(throws: RecordLogError.self) {
            try ColdCopy(part, on: disk, as: "other", freeBytesMin: .max)
        }
    }
}
