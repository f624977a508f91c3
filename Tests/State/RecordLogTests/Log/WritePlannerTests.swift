import Environment
import NIOCore
import RecordLog
import SimulatedDisk
import Testing

/// The batch at offset `n` is in Raft entry `n + 1`. The tests write planned batches as the journal would.
@Suite struct WritePlannerTests {
    private let fixture: LogFixture
    private let batches: [LogBatch]
    private let size: Int64

    /// The log has the first batch, and a checkpoint of it.
    init() throws {
        fixture = try LogFixture(.small(segmentBytes: 10_000))
        batches = try TestBatch.row(from: 0, count: 6)
        size = Int64(batches[0].size)
        try fixture.log.append([batches[0]])
        try fixture.log.checkpoint(applied: 1)
    }

    @discardableResult
    private func writeAhead(_ ahead: ArraySlice<LogBatch>, pending: Int64 = 0) throws -> [ReferencedRange] {
        let planner = WritePlanner(fixture.log)
        let first = try #require(ahead.first).applied.index
        planner.begin(at: first)
        let plan = try #require(planner.plan(ahead.map(\.size), from: first) { pending * size })
        let file = try fixture.disk.open(plan.path, .readWrite)
        try Array(ahead).bytes.withUnsafeReadableBytes { try file.write(at: plan.range.lowerBound, [$0]) }
        try file.sync()
        plan.markDone()
        let name = String(try #require(plan.path.split(separator: "/").last))
        return ahead.enumerated().map { number, batch in
            let position = plan.range.lowerBound + Int64(number) * size
            return ReferencedRange(index: batch.applied.index, file: name, range: position..<position + size)
        }
    }

    private func restart(with referenced: [ReferencedRange]) throws {
        fixture.disk = fixture.disk.kill()
        let configuration = fixture.log.configuration
        fixture.log = try PartitionLog.open(
            fixture.disk, directory: LogFixture.directory, configuration: configuration, referenced: referenced
        ).log
    }

    private func checkpoint(applied: UInt64) throws {
        try fixture.log.checkpoint(applied: applied)
        try WritePlanner(fixture.log).trim()
    }

    /// How many batches fit into the file of a segment.
    private func batchCount(in base: Int64) throws -> Int64 { try fixture.disk.open(fixture.path(segmentName(base)), .read).size() / size }

    @Test func batchesThatAreWrittenAheadAreInvisibleUntilTheyAreAppendedAndAreNotWrittenAgain() throws {
        try writeAhead(batches[2...3], pending: 1)
        #expect(try fixture.log.readAll() == [batches[0]].bytes)
        let before = fixture.disk.statistics.bytesWritten
        try fixture.log.append(Array(batches[1...]))
        #expect(fixture.disk.statistics.bytesWritten - before == 3 * size)
        #expect(try fixture.log.readAll() == batches.bytes)
    }

    @Test func aBatchOverwritesTheOneThatItHasReplaced() throws {
        try writeAhead(batches[1...3])
        let replacement = try TestBatch.row(from: 1, count: 1, epoch: 1)
        WritePlanner(fixture.log).begin(at: 2)
        try checkpoint(applied: 1)
        #expect(try batchCount(in: 0) == 4, "the journal may not have dropped its references yet")
        try fixture.log.append(replacement)
        try checkpoint(applied: 2)
        #expect(try fixture.log.readAll() == ([batches[0]] + replacement).bytes)
        #expect(try batchCount(in: 0) == 2)
    }

    @Test func batchesThatGoToTheNextSegmentStayInTheOldOneUntilACheckpointCoversThem() throws {
        try writeAhead(batches[1...2])
        fixture.log.closeLastSegment(ifStartingBelow: 1)
        try fixture.log.append([batches[1]])
        try checkpoint(applied: 2)
        #expect(try batchCount(in: 0) == 3)
        try fixture.log.append([batches[2]])
        try checkpoint(applied: 3)
        #expect(try batchCount(in: 0) == 1)
        #expect(try fixture.log.readAll() == Array(batches[...2]).bytes)
    }

    /// A snapshot of a compacted partition can skip entries whose batches were counted.
    @Test func aBatchThatWouldOverwriteAnotherEntryStartsANewSegment() throws {
        try writeAhead(batches[2...3], pending: 1)
        let before = try fixture.disk.contents(fixture.path(segmentName(0)), max: 10_000)
        try fixture.log.append(Array(batches[2...3]))
        #expect(try fixture.segmentNames() == [0, 3])
        #expect(
            try fixture.disk.contents(fixture.path(segmentName(0)), max: 10_000)?.suffix(2 * Int(size)) == before?.suffix(2 * Int(size)))
        #expect(try fixture.log.readAll() == [batches[0], batches[2], batches[3]].bytes)
    }

    @Test func aRestartTruncatesNothing() throws {
        let referenced = try writeAhead(batches[1...3])
        try restart(with: Array(referenced[...1]))
        #expect(try batchCount(in: 0) == 4)
        #expect(fixture.log.endOffset == 1)
    }

    @Test func afterALossNoBatchOverwritesOneThatMayHaveBeenServed() throws {
        try fixture.log.append(Array(batches[1...3]))
        let served = try fixture.disk.contents(fixture.path(segmentName(0)), max: 10_000)
        try restart(with: [])
        WritePlanner(fixture.log).preserveInheritedBytes()
        let replacement = try TestBatch.row(from: 1, count: 1, epoch: 1)
        try fixture.log.append(replacement)
        try checkpoint(applied: 2)
        #expect(try fixture.disk.contents(fixture.path(segmentName(0)), max: 10_000) == served)
        #expect(try fixture.log.readAll() == ([batches[0]] + replacement).bytes)
    }

    @Test func aCheckpointDoesNotCutTheBytesOfThePreviousProcess() throws {
        fixture.log.closeLastSegment(ifStartingBelow: 1)
        try fixture.log.append([batches[1]])
        try restart(with: Array(try writeAhead(batches[2...4]).prefix(1)))
        fixture.log.closeLastSegment(ifStartingBelow: 1)
        try fixture.log.append(Array(batches[1...2]))
        try checkpoint(applied: 3)
        #expect(try batchCount(in: 1) == 4)
    }

    @Test func aPlanCountsTheSkippedEntriesBeforeIt() throws {
        try writeAhead(batches[1...1])
        WritePlanner(fixture.log).begin(at: 3)
        WritePlanner(fixture.log).skip(2) { 2 * size }
        #expect(try writeAhead(batches[4...4]).map(\.range.lowerBound) == [4 * size])
    }

    @Test(arguments: [true, false])
    func aRestartKeepsANewSegmentUntilTheReplayReachesOrPassesIt(rollsAgain: Bool) throws {
        fixture.log.closeLastSegment(ifStartingBelow: 1)
        try fixture.log.append([batches[1]])
        try restart(with: try writeAhead(batches[2...3]))
        if rollsAgain { fixture.log.closeLastSegment(ifStartingBelow: 1) }
        try fixture.log.append([batches[1]])
        #expect(try batchCount(in: 1) == 3)
        try fixture.log.append(Array(batches[2...3]))
        try checkpoint(applied: 4)
        #expect(try fixture.segmentNames() == (rollsAgain ? [0, 1] : [0]))
        #expect(try fixture.log.readAll() == Array(batches[...3]).bytes)
    }
}
