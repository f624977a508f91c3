import Environment
import NIOCore
import RecordLog
import SimulatedDisk
import Testing

@Suite struct RepairTests {
    /// Eight batches in two leader epochs, in one sealed and indexed segment, and one more batch in the next segment.
    private func makeLog() throws -> LogFixture {
        let batches = try TestBatch.row(from: 0, count: 4, epoch: 1) + TestBatch.row(from: 4, count: 5, epoch: 2)
        let fixture = try LogFixture(.small(segmentBytes: Int64(batches[0].size) * 8))
        try fixture.log.append(batches)
        try fixture.log.checkpoint(applied: 9)
        try fixture.reopen()
        try #require(try fixture.segmentNames() == [0, 8])
        return fixture
    }

    /// - Returns: how many offsets were fetched.
    @discardableResult
    private func repair(_ log: PartitionLog, from source: PartitionLog) throws -> Int64 {
        var repair = try #require(log.damage.last.flatMap(log.beginRepair))
        while repair.step != .done {
            guard case .fetch(let offsets) = repair.step else {
                try repair.copy()
                continue
            }
            let read = try source.read(from: offsets.lowerBound, upTo: offsets.upperBound, maxBytes: 1, minOneBatch: true)
            try repair.fill(with: try read.bytes(), through: read.nextOffset)
        }
        log.finishRepair(repair)
        return repair.fetchedOffsetCount
    }

    /// This includes the fields that a batch's checksum does not cover: base offset, length, leader epoch and magic byte.
    @Test(arguments: [UInt8(0x01), 0x80])
    func aChangeOfAnyByteIsNeverServedAndIsRepaired(mask: UInt8) throws {
        let healthy = try makeLog().log
        let (expected, batchSize) = (try healthy.readAll(), healthy.byteCount / 9)
        // The first batch, one that the index locates, and the last.
        for position in [0, 3, 7].flatMap({ $0 * batchSize..<($0 + 1) * batchSize }) {
            let fixture = try makeLog()
            fixture.disk.damage(fixture.path(segmentName(0)), at: position, xor: mask)
            var failed: [Int64] = []
            for offset: Int64 in 0..<9 {
                do throws(RecordLogError) {
                    let served = try fixture.log.read(from: offset, upTo: 9, maxBytes: 1, minOneBatch: true).bytes()
                    #expect(served == expected.getSlice(at: Int(offset * batchSize), length: Int(batchSize)), "byte \(position)")
                } catch {
                    failed.append(offset)
                }
            }
            try #require(failed.contains(position / batchSize), "byte \(position)")
            #expect(failed.allSatisfy { offset in fixture.log.damage.contains { $0.offsets.contains(offset) } }, "byte \(position)")
            #expect(try repair(fixture.log, from: healthy) <= 3, "only the damaged range is fetched")
            #expect(!fixture.log.isDamaged)
            #expect(try fixture.log.readAll() == expected, "byte \(position)")
        }
    }

    @Test func theBatchesBeforeKnownDamageAreServed() throws {
        let fixture = try makeLog()
        fixture.corrupt(segmentName(0), at: fixture.log.byteCount / 9 * 5 + 70)
        #expect(throws: RecordLogError.self) { try fixture.log.readAll() }
        #expect(try fixture.log.read(from: 0, upTo: 9, maxBytes: 1 << 20, minOneBatch: true).nextOffset == 5)
    }

    @Test(arguments: [false, true])
    func aPowerLossLeavesTheDamagedOrTheRepairedSegment(isCheckpointed: Bool) throws {
        let (fixture, healthy) = (try makeLog(), try makeLog().log)
        fixture.corrupt(segmentName(0), at: 70)
        #expect(throws: RecordLogError.self) { try fixture.log.readAll() }
        try repair(fixture.log, from: healthy)
        if isCheckpointed { try fixture.log.checkpoint(applied: 9) }
        try fixture.reopen()
        if !isCheckpointed {
            #expect(throws: RecordLogError.self) { try fixture.log.readAll() }
            try repair(fixture.log, from: healthy)
        }
        #expect(try fixture.log.readAll() == healthy.readAll())
    }

    @Test func damagedReplacementBatchesAreRejected() throws {
        let fixture = try makeLog()
        fixture.corrupt(segmentName(0), at: 70)
        #expect(throws: RecordLogError.self) { try fixture.log.readAll() }
        var repair = try #require(fixture.log.damage.last.flatMap(fixture.log.beginRepair))
        try repair.copy()
        var batch = try TestBatch.row(from: 0, count: 1, epoch: 1).bytes
        batch.setInteger(UInt8(0xFF), at: 70)
        #expect(throws: RecordLogError.self) { try repair.fill(with: batch, through: 1) }
        #expect(throws: RecordLogError.self) { try repair.fill(with: try TestBatch.row(from: 5, count: 1).bytes, through: 1) }
    }

    @Test func appendsContinueInANewSegmentWhenTheLastOneDisappears() throws {
        let fixture = try makeLog()
        try fixture.disk.remove(fixture.path(segmentName(8)))
        try fixture.log.append(try TestBatch.row(from: 9, count: 1, epoch: 2))
        #expect(try fixture.segmentNames() == [0, 9])
        #expect(fixture.log.damage.map(\.offsets) == [8..<9])
    }
}
