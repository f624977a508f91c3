import Environment
import NIOCore
import SimulatedDisk
import Testing

@testable import RecordLog

@Suite struct OpenSegmentsTests {
    /// Logs that share a cache of so many files.
    private func logs(_ count: Int, filesMax: Int, segmentBytes: Int64 = 1 << 20) throws -> [LogFixture] {
        var limits = RecordLogLimits()
        limits.openFilesMax = filesMax
        return try logs(count, in: OpenSegments(SegmentFileLimits(limits, cores: 1)), segmentBytes: segmentBytes)
    }

    private func logs(_ count: Int, in open: OpenSegments, segmentBytes: Int64 = 1 << 20) throws -> [LogFixture] {
        try (0..<count).map { _ in
            let fixture = try LogFixture(.small(segmentBytes: segmentBytes))
            fixture.log.openSegments = open
            return fixture
        }
    }

    private func openCount(_ fixtures: [LogFixture]) -> Int { fixtures.flatMap(\.log.segments).count { $0.file != nil } }

    @Test(arguments: [400, 1 << 20] as [Int64])
    func recordsOfClosedFilesSurviveAPowerLossAfterTheirCheckpoint(segmentBytes: Int64) throws {
        let fixtures = try logs(5, filesMax: 2, segmentBytes: segmentBytes)
        var written = ByteBuffer()
        for first in stride(from: 0 as Int64, to: 30, by: 10) {
            let batches = try TestBatch.row(from: first, count: 10)
            written.writeImmutableBuffer(batches.bytes)
            for fixture in fixtures {
                try fixture.log.append(batches)
                #expect(openCount(fixtures) <= 2)
            }
        }
        for fixture in fixtures {
            #expect(try fixture.log.checkpoint(applied: 30).isDurable)
            #expect(openCount(fixtures) <= 2)
        }
        for fixture in fixtures {
            try fixture.reopen()
            #expect(try fixture.log.readAll() == written)
        }
    }

    @Test func deletedLogsLeaveNoSlotsBehind() throws {
        let open = OpenSegments(SegmentFileLimits(RecordLogLimits(), cores: 1))
        let kept = try logs(3, in: open)
        for fixture in kept { try fixture.log.append(TestBatch.row(from: 0, count: 1)) }
        for _ in 0..<300 { try logs(1, in: open)[0].log.append(TestBatch.row(from: 0, count: 1)) }
        #expect(open.slotCount < 100)
        open.makeRoom()
        #expect(openCount(kept) == 1)
    }

    /// Each file that the log takes back costs a pass over its segments.
    @Test(arguments: [10, 100]) func aSearchByTimeDuringABackfillReturnsOnlyTheFileThatItHasRead(segments: Int) throws {
        let log = try LogFixture(.small(segmentBytes: 1)).log
        try log.append(TestBatch.row(from: 0, count: segments))
        var search = log.searchByTime()
        #expect(search.segments.count { $0.file != nil } == segments)
        #expect(try search.firstRecord(atOrAfter: 1002)?.offset == 2)
        try log.checkpoint(applied: UInt64(segments))
        log.releaseIdle()
        log.adopt(search)
        #expect(log.segments.filter { $0.file != nil }.map(\.baseOffset) == [2])
    }

    @Test(arguments: [false, true])
    func bytesThatAreLostWhileTheirFileIsClosedFailTheSync(isReopened: Bool) throws {
        let fixtures = try logs(2, filesMax: 1)
        let victim = fixtures[0]
        try victim.log.append(TestBatch.row(from: 0, count: 2))
        try victim.log.checkpoint(applied: 2)
        try victim.log.append(TestBatch.row(from: 2, count: 2))
        try fixtures[1].log.append(TestBatch.row(from: 0, count: 1))
        #expect(openCount([victim]) == 0)
        victim.corrupt(segmentName(0), at: victim.log.byteCount - 1)
        if isReopened { try victim.log.append(TestBatch.row(from: 4, count: 1)) }
        let result = try victim.log.checkpoint(applied: 5)
        #expect(result.failure?.kind == .syncFailed && !result.isDurable)
        #expect(try victim.reopen(afterPowerLoss: false).applied.index == 2)
        #expect(try victim.log.verify() == 2)
    }

    @Test func aCoreBorrowsOpenFilesUntilAnotherNeedsThem() throws {
        var limits = RecordLogLimits()
        limits.openFilesMax = 16
        let shared = SegmentFileLimits(limits, cores: 2)
        let cores = [OpenSegments(shared), OpenSegments(shared)]
        let fixtures = try cores.map { try logs(16, in: $0) }
        for fixture in fixtures[0] { try fixture.log.append(TestBatch.row(from: 0, count: 1)) }
        #expect(openCount(fixtures[0]) == 12)
        for fixture in fixtures[1] {
            try fixture.log.append(TestBatch.row(from: 0, count: 1))
            #expect(openCount(fixtures[0] + fixtures[1]) <= 16)
            cores[0].returnBorrowed()
        }
        #expect(fixtures.map(openCount) == [8, 8])
    }

    @Test func aCoreRunsTheSearchesThatTheOthersLeaveAndQueuesTheRest() {
        var limits = RecordLogLimits()
        limits.descriptorsMax = 16 * 32
        let readers = OpenSegments(SegmentFileLimits(limits, cores: 8)).readers
        var started: [Int] = []
        for number in 0..<30 { readers.beginSearch { started.append(number) } }
        #expect(started.count == 24 && readers.isBusy)
        for _ in 0..<30 { readers.endSearch() }
        #expect(started == Array(0..<30) && !readers.isBusy)
    }

    @Test func aReaderKeepsAFileThatIsEvictedAndDeleted() throws {
        let fixtures = try logs(2, filesMax: 1)
        let batches = try TestBatch.row(from: 0, count: 3)
        try fixtures[0].log.append(batches)
        fixtures[0].log.trimTail(to: 0)
        let read = try fixtures[0].log.read(from: 0, upTo: 3, maxBytes: 1 << 20, minOneBatch: true)
        try fixtures[1].log.append(batches)
        #expect(openCount([fixtures[0]]) == 0)
        try fixtures[0].disk.remove(fixtures[0].path(segmentName(0)))
        #expect(try read.bytes() == batches.bytes)
    }
}
