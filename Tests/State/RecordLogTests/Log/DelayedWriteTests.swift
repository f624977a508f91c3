import Environment
import KafkaRecords
import NIOCore
import SimulatedDisk
import Synchronization
import Testing

@testable import RecordLog

/// The log has a sealed segment of 10 batches, and an active one of 10. The last 9 are only in memory. A checkpoint covers the rest.
@Suite struct DelayedWriteTests {
    private let fixture: LogFixture
    private let batches: [LogBatch]
    private let size: Int

    private var log: PartitionLog { fixture.log }
    private var writes: DelayedWrites { DelayedWrites(log) }
    private var activePath: String { fixture.path(segmentName(10)) }

    init() throws {
        fixture = try LogFixture(.small(segmentBytes: 1 << 20, tailBytes: 1 << 20))
        batches = try TestBatch.row(from: 0, count: 20)
        size = batches[0].size
        try log.append(Array(batches[..<10]))
        log.closeLastSegment(ifStartingBelow: .max)
        try log.append([batches[10]])
        try log.checkpoint(applied: 11)
        writes.limit(to: 1 << 20)
        for batch in batches[11...] { try log.append([batch]) }
        try #require(try storedBytes() == size && writes.byteCount == 9 * size)
    }

    private func storedBytes() throws -> Int { Int(try fixture.disk.open(activePath, .read).size()) }

    private func expectDurable(_ expected: ArraySlice<LogBatch>) throws {
        try #require(try log.checkpoint(applied: 100).isDurable)
        try fixture.reopen()
        #expect(try log.readAll() == Array(expected).bytes)
    }

    @Test func everyReaderSeesTheBatchesWithoutAWrite() throws {
        fixture.disk.fill(leaving: 0)
        log.trimTail(to: 0)
        #expect(try log.readAll() == batches.bytes)
        for offset in 10..<20 {
            // As fetches that spare memory and snapshots do.
            var search = log.search(from: Int64(offset))
            let read = try search.read(from: Int64(offset), upTo: 20, maxBytes: 3 * size, minOneBatch: true)
            let expected = Array(batches[offset...].prefix(3)).bytes
            #expect(try read.bytes() == expected)
            guard case .file(let region) = read.body else { throw Violation("a search must return a region") }
            var joined = try region.parts.stored.readBytes()
            for piece in region.parts.delayed { joined.writeImmutableBuffer(piece) }
            #expect(joined == expected && !(region.parts.stored.file is DelayedFile))
            #expect(try log.firstRecord(atOrAfter: 1000 + Int64(offset))?.offset == Int64(offset))
            log.adopt(search)
        }
        #expect(try log.recordWithMaxTimestamp()?.offset == 19)
        var upload = log.copy(from: 0, bytesMax: 1 << 20)
        #expect(try upload.read() == batches.bytes)
        #expect(try log.verify() == 20)
        #expect(try scrub() == 20 && !log.isDamaged)
        #expect(writes.byteCount == 9 * size)
    }

    /// - Returns: the number of verified batches.
    private func scrub() throws -> Int {
        var place = log.scrubStart
        var count = 0
        while var step = log.scrubStep(at: place) {
            step.run(bytesMax: 200)
            if let failure = log.finishScrubStep(step) { throw failure }
            count += step.checksums.count
            place = step.place
        }
        return count
    }

    @Test func aSearchKeepsItsBytesWhileTheLogGoesOn() throws {
        var search = log.search(from: 10)
        try log.append(TestBatch.row(from: 20, count: 5))
        try writes.write()
        log.trimTail(to: 0)
        #expect(try search.read(from: 10, upTo: 25, maxBytes: 1 << 20, minOneBatch: true).bytes() == Array(batches[10...]).bytes)
    }

    @Test func theScrubberStillFindsAShortFile() throws {
        try fixture.disk.open(activePath, .readWrite).truncate(to: 10)
        _ = try scrub()
        #expect(log.isDamaged)
    }

    @Test func aCheckpointWritesTheBatchesForDumpAndForARestart() throws {
        try expectDurable(batches[...])
        var dump = try SegmentDump(fixture.disk.open(activePath, .read))
        for offset: Int64 in 10..<20 { #expect(try dump.next()?.header.baseOffset == offset) }
        #expect(try dump.next() == nil)
    }

    @Test func aKilledProcessReplaysThem() throws {
        #expect(try fixture.reopen(afterPowerLoss: false).applied.index == 11)
        try log.append(Array(batches[11...]))
        try expectDurable(batches[...])
    }

    @Test func aRollWritesThem() throws {
        let more = try TestBatch.row(from: 20, count: 2)
        try log.append([more[0]])
        log.closeLastSegment(ifStartingBelow: .max)
        try log.append([more[1]])
        #expect(try storedBytes() == 11 * size && writes.byteCount == 0)
    }

    @Test func theNextAppendWritesThemWhenTheDelayHasEnded() throws {
        writes.limit(to: 0)
        try log.append(TestBatch.row(from: 20, count: 1))
        #expect(try storedBytes() == 11 * size && writes.byteCount == 0)
    }

    @Test func manyAppendsShareAWriteWithinTheLimit() throws {
        log.configuration.limits.tailBytesMax = 4000
        writes.limit(to: 4000)
        let before = fixture.disk.statistics.writes
        let more = try TestBatch.row(from: 20, count: 400)
        for batch in more {
            try log.append([batch])
            #expect(writes.byteCount <= 4000 && log.tailByteCount <= 4000 + 2 * size)
        }
        #expect(fixture.disk.statistics.writes - before <= 50)
        try expectDurable((batches + more)[...])
    }

    private func watchFile() throws -> WatchedFile {
        let file = WatchedFile(try fixture.disk.open(activePath, .readWrite))
        log.segments.last?.file = file
        return file
    }

    @Test(arguments: [4000, 64 << 10]) func everyWriteIsWrittenBackOnce(limit: Int) throws {
        let file = try watchFile()
        writes.limit(to: limit)
        for batch in try TestBatch.row(from: 20, count: 900, valueBytes: 1000) {
            try log.append([batch])
            if batch.baseOffset.isMultiple(of: 100) { try writes.write() }
        }
        let ranges = file.writebacks.withLock { $0 }
        #expect(try ranges.map(\.lowerBound) + [Int64(storedBytes())] == [Int64(size)] + ranges.map(\.upperBound))
    }

    @Test func aFullDiskTakesThemAndTheCheckpointFreesADeletedSegment() throws {
        log.manifestReserve = ManifestReserve(JournalLimits())
        try fixture.disk.createDirectory("reserve")
        try fixture.disk.writeWhole([UInt8](repeating: 0, count: 1000), to: "reserve/1")
        fixture.disk.fill(leaving: 0)
        log.advanceLogStart(to: 12)
        try expectDurable(batches[12...])
        #expect(try fixture.segmentNames() == [10])
    }

    @Test func aFullDiskRejectsAnAppendThatHasNoSpace() throws {
        fixture.disk.fill(leaving: 0)
        let large = try TestBatch.row(from: 20, count: 1, valueBytes: 5000)
        #expect(throws: RecordLogError.self) { try log.append(large) }
        #expect(try log.readAll() == batches.bytes && writes.byteCount == 0)
        fixture.disk.faults.capacity = .max
        try log.append(large)
        try expectDurable((batches + large)[...])
    }

    @Test(arguments: [true, false]) func anAppendThatCannotAllocateIsWrittenAtOnce(copiesOnWrite: Bool) throws {
        if copiesOnWrite { fixture.disk.faults.copiesOnWrite = true } else { fixture.disk.fill(leaving: 6000) }
        let large = try TestBatch.row(from: 20, count: 1, valueBytes: 5000)
        try log.append(large)
        #expect(try storedBytes() == 10 * size + large[0].size && writes.byteCount == 0)
    }

    @Test func theUnusedSpaceIsBoundedAndASealedSegmentFreesIt() throws {
        func unusedBytes() throws -> Int64 {
            try fixture.disk.list(LogFixture.directory).reduce(fixture.disk.usedBytes) {
                try $0 - fixture.disk.open(fixture.path($1), .read).size()
            }
        }
        for batch in try TestBatch.row(from: 20, count: 90, valueBytes: 10_000) {
            try log.append([batch])
            #expect(try unusedBytes() - Int64(writes.byteCount) <= min(log.byteCount, 256 << 10))
        }
        log.closeLastSegment(ifStartingBelow: .max)
        try log.append(TestBatch.row(from: 110, count: 1))
        try log.checkpoint(applied: 111)
        try #require(try unusedBytes() > 0)
        try WritePlanner(log).trim()
        #expect(try unusedBytes() == 0 && log.verify() == 111)
    }

    @Test func segmentsThatEnterAPageTogetherAllFreeTheirSpace() throws {
        log.configuration.limits.checkpointPageEntries = 8
        for first in stride(from: 20 as Int64, to: 60, by: 2) {
            log.closeLastSegment(ifStartingBelow: .max)
            for batch in try TestBatch.row(from: first, count: 2) { try log.append([batch]) }
        }
        try #require(try log.checkpoint(applied: 60).isDurable)
        try WritePlanner(log).trim()
        #expect(log.segments.dropLast().allSatisfy { $0.allocatedSize == 0 })
    }

    @Test func cuttingAReplacedEntryDoesNotTakeTheirSpace() throws {
        let planner = WritePlanner(log)
        let plan = try #require(planner.plan([5000], from: 21) { 0 })
        try fixture.disk.open(activePath, .readWrite).write([ByteBuffer(repeating: 1, count: 5000)], at: plan.range.lowerBound)
        planner.begin(at: 21)
        try log.checkpoint(applied: 21)
        let more = try TestBatch.row(from: 20, count: 2)
        try log.append([more[0]])
        try #require(writes.byteCount == size)
        try planner.trim()
        try #require(try storedBytes() == 11 * size)
        fixture.disk.fill(leaving: 0)
        #expect(throws: RecordLogError.self) { try log.append([more[1]]) }
        #expect(writes.byteCount == 0)
    }

    @Test func aRecheckOfDamageFindsThemInTheFile() throws {
        log.noteDamage(.segmentMissing(file: activePath, offset: 10))
        let damage = try #require(log.damage.first)
        fixture.disk.faults.writeFailureChance = 1
        #expect(log.recheck(damage) == nil)
        fixture.disk.faults.writeFailureChance = 0
        let recheck = try #require(log.recheck(damage))
        #expect(try storedBytes() == 10 * size && writes.byteCount == 0)
        try recheck.run()
        log.forget(damage)
        try expectDurable(batches[...])
    }

    @Test func deletingAllRecordsNeedsNoWrite() throws {
        log.advanceLogStart(to: 20)
        #expect(writes.byteCount == 0 && log.tailByteCount == 0)
        try expectDurable([])
    }

    @Test func erasureCopiesTheBatchesThatRemain() throws {
        log.advanceLogStart(to: 15)
        let job = try #require(log.beginErasure(below: 15, freeBytesMin: 0))
        _ = log.finishErasure(of: job, job.run())
        #expect(writes.byteCount == 0 && log.byteCount == Int64(5 * size))
        try expectDurable(batches[15...])
    }

    @Test func compactionReadsThem() throws {
        var keyed: [LogBatch] = []
        for offset: Int64 in 20..<23 {
            var options = RecordBatchBuilder.Options()
            options.baseOffset = offset
            options.partitionLeaderEpoch = 0
            var builder = RecordBatchBuilder(options)
            try builder.append(key: ByteBuffer(string: "key"), value: ByteBuffer(string: "\(offset)"), timestamp: 2000)
            let applied = AppliedPosition(index: UInt64(offset) + 1, term: 0)
            keyed.append(
                LogBatch(
                    bytes: try builder.finish(), baseOffset: offset, lastOffset: offset, maxTimestamp: 2000, leaderEpoch: 0,
                    applied: applied))
        }
        try log.append(keyed)
        try #require(try storedBytes() == size)
        log.closeLastSegment(ifStartingBelow: .max)
        let rules = CleaningRules(now: 3000, tombstoneMilliseconds: 0, tombstonesGoBelow: 0, segmentBytes: 1 << 20)
        log.finishCleaning(try #require(log.beginCleaning(upTo: 23, rules)).run())
        #expect(try log.readAll(from: 20) == keyed[2].bytes && writes.byteCount == 0)
        try log.checkpoint(applied: 23)
        try fixture.reopen()
        #expect(try log.readAll(from: 20) == keyed[2].bytes)
    }

    @Test func aSnapshotIsInstalledAfterThem() throws {
        let stage = try PartitionLog.open(fixture.disk, directory: "logs/p.incoming", configuration: .small()).log
        let staged = try TestBatch.row(from: 20, count: 5)
        try stage.append(staged)
        let snapshot = LogSnapshot(
            applied: AppliedPosition(index: 50, term: 0), startOffset: 0, endOffset: 25, epochs: log.epochs, ownerState: ByteBuffer())
        try #require(try log.beginInstall(snapshot, of: stage).run().isDurable)
        try fixture.reopen()
        #expect(try log.readAll() == (batches + staged).bytes)
    }

    @Test func outvotedBatchesAreNotServedFromMemory() throws {
        let other = BatchChecksum(offsets: 15..<16, leaderEpoch: 0, producerID: -1, isTransactional: false, crc: 0)
        ComparedLog(log).noteOutvoted([other])
        #expect(throws: RecordLogError.self) { try log.read(from: 15, upTo: 20, maxBytes: 1000, minOneBatch: true) }
        try writes.write()
        #expect(throws: RecordLogError.self) { try log.read(from: 15, upTo: 20, maxBytes: 1000, minOneBatch: true) }
    }

    @Test func noCheckpointCoversThemIfTheirFileWasAway() throws {
        log.segments.last?.file = nil
        try fixture.disk.rename(activePath, to: "away")
        try log.append(TestBatch.row(from: 20, count: 1))
        #expect(log.isDamaged)
        try fixture.disk.rename("away", to: activePath)
        #expect(try log.checkpoint(applied: 21).failure?.kind == .syncFailed)
    }
}

/// Records the ranges whose writeback was started.
private final class WatchedFile: DiskFile {
    let writebacks = Mutex<[Range<Int64>]>([])
    private let file: any DiskFile

    init(_ file: any DiskFile) { self.file = file }

    var path: String { file.path }
    var descriptor: Int32? { nil }

    func startWriteOut(from offset: Int64, count: Int) { writebacks.withLock { $0.append(offset..<offset + Int64(count)) } }
    func size() throws(DiskError) -> Int64 { try file.size() }
    func read(at offset: Int64, into: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int { try file.read(at: offset, into: into) }
    func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) { try file.write(at: offset, pieces) }
    func allocate(_ range: Range<Int64>) -> Bool { file.allocate(range) }
    func truncate(to size: Int64) throws(DiskError) { try file.truncate(to: size) }
    func sync() throws(DiskError) { try file.sync() }
    func writeOut(from offset: Int64, count: Int) throws(DiskError) { try file.writeOut(from: offset, count: count) }
    func isInMemory(from offset: Int64, count: Int) -> Bool { false }
}
