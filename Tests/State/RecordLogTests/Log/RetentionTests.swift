import Environment
import RecordLog
import Testing

@Suite struct RetentionTests {
    /// Segments of two batches: offsets 0-1, 2-3, ... with timestamps 1000 + offset.
    private func log(_ count: Int) throws -> (LogFixture, batch: Int64) {
        let batches = try TestBatch.row(from: 0, count: count)
        let size = Int64(batches[0].size)
        let fixture = try LogFixture(.small(segmentBytes: 2 * size))
        try fixture.log.append(batches)
        return (fixture, size)
    }

    @Test func aSegmentGoesWhenItsNewestRecordIsTooOld() throws {
        let (fixture, _) = try log(7)
        func start(_ now: Int64) -> Int64? {
            fixture.log.retentionCandidate(at: WallTime(milliseconds: now), .init(time: .milliseconds(100), bytes: nil))
        }
        #expect(start(1101) == nil)
        #expect(start(1102) == 2)
        #expect(start(1103) == 2)
        #expect(start(1105) == 4)
        // Also the last one, which is then gone with all the others.
        #expect(start(1107) == 7)
        #expect(start(.min) == nil && start(.max) == 7)
        #expect(fixture.log.retentionCandidate(at: WallTime(milliseconds: .max), .init(time: nil, bytes: nil)) == nil)
    }

    @Test func segmentsGoWhileTheRestStillHoldsTheBytesToKeep() throws {
        let (fixture, batch) = try log(7)
        func start(_ bytes: Int64) -> Int64? {
            fixture.log.retentionCandidate(at: WallTime(milliseconds: 0), .init(time: nil, bytes: bytes))
        }
        #expect(start(7 * batch) == nil)
        #expect(start(6 * batch) == nil)
        #expect(start(5 * batch) == 2)
        #expect(start(batch) == 6)
        #expect(start(0) == 7)
        #expect(start(-5) == 7)
    }

    @Test func anOldSegmentBehindAYoungOneStays() throws {
        let fixture = try LogFixture(.small(segmentBytes: 90))
        for (offset, time) in [Int64(1000), 5000, 1000].enumerated() {
            try fixture.log.append([TestBatch(at: Int64(offset), timestamps: [time]).log])
        }
        #expect(fixture.log.retentionCandidate(at: WallTime(milliseconds: 4000), .init(time: .milliseconds(100), bytes: nil)) == 1)
    }

    /// The clock showed the times up to 100 when it was really 900,000 later.
    private func start(of log: PartitionLog, at now: Int64) -> Int64? {
        var retention = PartitionLog.Retention(time: .milliseconds(100), bytes: nil)
        retention.corrections.add(.init(first: 0, last: 100, lag: 900_000))
        return log.retentionCandidate(at: WallTime(milliseconds: now), retention)
    }

    @Test func recordsThatALateClockStampedKeepTheirFullRetentionTime() throws {
        let fixture = try LogFixture()
        var late = try TestBatch(at: 1, timestamps: [50]).log
        late.bytes.setInteger(UInt16(8), at: 21)  // LogAppendTime
        try fixture.log.append([TestBatch(at: 0, timestamps: [500_000]).log, late])
        #expect(start(of: fixture.log, at: 900_150) == 1 && start(of: fixture.log, at: 900_151) == 2)
    }

    /// Archived objects with these timestamps precede the log's record at offset 10. Nil is an object without records.
    @Test(
        arguments: [
            ([nil, 50, 900_000], 1), ([50, nil, 900_000], nil), ([50, nil, 200, nil, 900_000], 4), ([200, 50, nil], 1), ([200, nil], 2),
            ([900_000, nil, 200], nil),
        ] as [([Int64?], Int64?)])
    func anObjectWithoutRecordsGoesOnlyWithTheOneBefore(timestamps: [Int64?], start: Int64?) throws {
        let fixture = try LogFixture()
        try fixture.log.append([TestBatch(at: 10, timestamps: [900_000]).log])
        var retention = PartitionLog.Retention(time: .milliseconds(100), bytes: nil)
        retention.corrections.add(.init(first: 0, last: 100, lag: 900_000))
        let archived = timestamps.enumerated().map {
            PartitionLog.Retention.Span(endOffset: Int64($0 + 1), size: 100, maxTimestamp: $1 ?? -1, isEmpty: $1 == nil)
        }
        let bytes = Int64(100 * archived.count)
        #expect(fixture.log.retentionCandidate(at: WallTime(milliseconds: 900_000), retention, after: archived, of: bytes) == start)
    }

    @Test(arguments: [(200, nil), (199, nil), (100, 1), (0, 2), (-1, 2)] as [(Int64, Int64?)])
    func archivedObjectsCountTowardTheSizeLimit(beyondLocal: Int64, start: Int64?) throws {
        let fixture = try LogFixture()
        try fixture.log.append([TestBatch(at: 2, timestamps: [5]).log])
        let archived = (1...2).map { PartitionLog.Retention.Span(endOffset: $0, size: 100, maxTimestamp: -1, isEmpty: $0 == 1) }
        let retention = PartitionLog.Retention(time: nil, bytes: fixture.log.byteCount + beyondLocal)
        #expect(fixture.log.retentionCandidate(at: WallTime(milliseconds: 10), retention, after: archived, of: 200) == start)
    }

    @Test func aLaterSegmentThatHasExpiredProvesThatOneInDoubtHas() throws {
        let fixture = try LogFixture(.small(segmentBytes: 90))
        for (offset, time) in [Int64(50), 500_000].enumerated() {
            try fixture.log.append([TestBatch(at: Int64(offset), timestamps: [time]).log])
        }
        #expect(start(of: fixture.log, at: 500_100) == nil && start(of: fixture.log, at: 500_101) == 2)
    }

    @Test func aSegmentWithoutTimestampsIsAsOldAsItsArrival() throws {
        let fixture = try LogFixture()
        try fixture.log.append([TestBatch(at: 0, timestamps: [-1]).log])
        #expect(fixture.log.untimedEnd == 1)
        func start(_ now: Int64, _ arrival: Int64?) -> Int64? {
            fixture.log.retentionCandidate(
                at: WallTime(milliseconds: now), .init(time: .milliseconds(100), bytes: nil) { $0 == 1 ? arrival : nil })
        }
        #expect(start(.max, nil) == nil)
        #expect(start(1100, 1000) == nil)
        #expect(start(1101, 1000) == 1)
    }

    /// One that is written to for ever would never be old.
    @Test func aSegmentWithoutTimestampsIsClosedByItsArrival() throws {
        let fixture = try LogFixture()
        fixture.log.configuration.segmentTime = .milliseconds(100)
        func append(_ offset: Int64) throws { try fixture.log.append([TestBatch(at: offset, timestamps: [-1]).log]) }
        try append(0)
        fixture.log.closeUntimed(at: 1100) { _ in 1000 }
        try append(1)
        #expect(fixture.log.segmentCount == 1)
        fixture.log.closeUntimed(at: 1101) { _ in 1000 }
        try append(2)
        try append(3)
        #expect(fixture.log.segmentCount == 2)
    }

    @Test func newRecordsDoNotExpireWhateverTheirTimestamps() throws {
        let (fixture, _) = try log(7)
        func start(_ oldBelow: Int64) -> Int64? {
            fixture.log.retentionCandidate(at: WallTime(milliseconds: .max), .init(time: .zero, bytes: nil, oldBelow: oldBelow))
        }
        #expect(start(1) == nil)
        #expect(start(5) == 4)
        #expect(start(7) == 7)
    }

    @Test func theLogStartMovesForwardOnlyAndNotBeyondTheEnd() throws {
        let (fixture, _) = try log(7)
        fixture.log.advanceLogStart(to: 3)
        #expect(fixture.log.startOffset == 3 && fixture.log.segmentCount == 3)
        fixture.log.advanceLogStart(to: 1)
        #expect(fixture.log.startOffset == 3)
        fixture.log.advanceLogStart(to: 99)
        #expect(fixture.log.startOffset == 7 && fixture.log.segmentCount == 0 && fixture.log.byteCount == 0)
        try fixture.log.append(TestBatch.row(from: 7, count: 1))
        #expect(try fixture.log.readAll() == TestBatch.row(from: 7, count: 1).bytes)
    }
}
