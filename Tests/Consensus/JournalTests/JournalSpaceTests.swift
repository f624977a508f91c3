import Environment
import Journal
import Raft
import SimulatedDisk
import TestTraits
import Testing

/// The journal bounds its size by recycling segments and by asking for checkpoints.
@Suite struct JournalSpaceTests {
    private let group = RaftGroupID(7)

    private func batch(_ id: UInt64?, _ fill: (inout JournalBatch) -> Void) -> JournalBatch {
        var batch = JournalBatch(core: 0, id: id, priority: .bulk)
        fill(&batch)
        return batch
    }

    @Test func segmentsAreRecycledWhenNothingLivesInThem() throws {
        let disk = SimulatedDisk(seed: 14)
        var limits = JournalLimits()
        limits.segmentBytes = 10_000
        let opened = try JournalTests.open(disk, limits: limits)
        for index in 1...200 as ClosedRange<UInt64> {
            try opened.journal.submit(
                batch(index) {
                    $0.append(group, [JournalTests.entry(index, 1, String(repeating: "x", count: 1000))])
                    if index > 5 { $0.release(group, through: JournalTests.position(index - 5)) }
                })
            opened.lane.drain()
        }
        let statistics = opened.journal.statistics
        #expect(statistics.segments <= 3)
        #expect(statistics.segmentsRecycled > 10)
        #expect(try disk.list("journal").count <= 5)
        #expect(disk.usedBytes < 60_000)
        let found = try JournalTests.open(disk.crash(), limits: limits).groups[group]
        #expect(found?.entries.map(\.index.rawValue) == [196, 197, 198, 199, 200])
    }

    @Test func manyLogsMoveOutOfASegmentInSmallSteps() throws {
        var limits = JournalLimits()
        limits.segmentBytes = 4_000_000
        limits.uncheckpointedBytesMax = 4_000_000
        let opened = try JournalTests.open(SimulatedDisk(seed: 19), limits: limits)
        let payload = String(repeating: "x", count: 20_000)
        for index in 1...260 as ClosedRange<UInt64> {
            let before = opened.journal.statistics.bytesReappended
            try opened.journal.submit(
                batch(index) {
                    if index <= 20 { $0.append(RaftGroupID(100 + index), [JournalTests.entry(1, 1, payload)]) }
                    $0.append(group, [JournalTests.entry(index, 1, payload)])
                    if index > 1 { $0.release(group, through: JournalTests.position(index - 1)) }
                })
            opened.lane.drain()
            #expect(opened.journal.statistics.bytesReappended - before < 100_000)
        }
        #expect(opened.journal.statistics.bytesReappended >= 400_000)
        #expect(opened.journal.statistics.segments == 1)
    }

    /// Appends 20 kB to a group for each index, and releases its earlier entries if `releases` says so.
    private func append(_ indexes: ClosedRange<UInt64>, to journal: Journal, drain: () -> Void, releases: (UInt64) -> Bool) throws {
        let payload = String(repeating: "x", count: 20_000)
        for index in indexes {
            try journal.submit(
                batch(index) {
                    $0.append(group, [JournalTests.entry(index, 1, payload)])
                    if releases(index) { $0.release(group, through: JournalTests.position(index - 1)) }
                })
            drain()
        }
    }

    /// A new file costs each byte a third write, for its zeros.
    @Test func checkpointsThatFreeTheWholeJournalAtOnceNeedNoNewFiles() throws {
        var limits = JournalLimits()
        limits.segmentBytes = 200_000
        limits.uncheckpointedBytesMax = 400_000
        let opened = try JournalTests.open(SimulatedDisk(seed: 21), limits: limits)
        try append(1...200, to: opened.journal, drain: { opened.lane.drain() }, releases: { $0.isMultiple(of: 36) })
        #expect(opened.journal.statistics.segmentsRecycled > 10)
        #expect(opened.journal.statistics.segmentsRemoved == 0)
    }

    @Test func aLogAboveAStepIsCopiedOnlyIfItsCheckpointIsLate() throws {
        var limits = JournalLimits()
        limits.segmentBytes = 1_000_000
        limits.uncheckpointedBytesMax = 1_000_000
        let opened = try JournalTests.open(SimulatedDisk(seed: 22), limits: limits)
        let long = RaftGroupID(1)
        try opened.journal.submit(batch(0) { $0.append(long, [JournalTests.entry(1, 1, String(repeating: "x", count: 100_000))]) })
        try append(1...115, to: opened.journal, drain: { opened.lane.drain() }, releases: { $0 > 1 })
        #expect(opened.client.takeWanted().joined().contains(long))
        #expect(opened.journal.statistics.bytesReappended < 1000)
        try append(116...150, to: opened.journal, drain: { opened.lane.drain() }, releases: { _ in true })
        #expect(opened.journal.statistics.bytesReappended >= 100_000)
    }

    @Test func anIdleGroupDoesNotPinOldSegments() throws {
        let disk = SimulatedDisk(seed: 15)
        var limits = JournalLimits()
        limits.segmentBytes = 10_000
        limits.uncheckpointedBytesMax = 30_000
        limits.totalBytesMax = 60_000
        let opened = try JournalTests.open(disk, limits: limits)
        let idle = RaftGroupID(9)
        let state = HardState(term: Term(4), vote: VoterID(node: NodeID(1), directory: 5))
        try opened.journal.submit(
            batch(1000) {
                $0.setHardState(idle, state)
                $0.append(idle, (1...5).map { JournalTests.entry($0, 4) })
                $0.release(idle, through: JournalTests.position(2, 4))
            })
        for index in 1...300 as ClosedRange<UInt64> {
            try opened.journal.submit(
                batch(index) {
                    $0.append(group, [JournalTests.entry(index, 1, String(repeating: "x", count: 1000))])
                    if index > 5 { $0.release(group, through: JournalTests.position(index - 5)) }
                })
            opened.lane.drain()
        }
        #expect(opened.journal.statistics.totalBytes <= 60_000)
        #expect(opened.journal.statistics.bytesReappended > 0)
        let found = try #require(try JournalTests.open(disk.crash(), limits: limits).groups[idle])
        #expect(found.hardState == state)
        #expect(found.released == JournalTests.position(2, 4))
        #expect(found.entries == (3...5).map { JournalTests.entry($0, 4) })
    }

    @Test func aFewEntriesInEachOfVeryManyGroupsNeedNoCheckpoint() throws {
        var limits = JournalLimits()
        limits.uncheckpointedEntriesMax = 10_000
        let opened = try JournalTests.open(SimulatedDisk(seed: 22), limits: limits)
        let groups = (1...12_000 as ClosedRange<UInt64>).map { RaftGroupID($0) }
        // The 2,000 further groups raise the limit to 30,000.
        for index in 1...3 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { for group in groups { $0.append(group, [JournalTests.entry(index, 1)]) } })
            opened.lane.drain()
            #expect(opened.client.takeWanted() == (index < 3 ? [] : [Array(groups[..<256])]))
        }
    }

    @Test func groupsWithMostEntriesAreNamedForACheckpointWhenThereAreTooMany() throws {
        var limits = JournalLimits()
        limits.uncheckpointedEntriesMax = 100
        let opened = try JournalTests.open(SimulatedDisk(seed: 21), limits: limits)
        // Groups 1...9 have ten entries each, group 10 has eleven, of which one is overwritten.
        for index in 1...9 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { $0.append(RaftGroupID(index), (1...10).map { JournalTests.entry($0, 1) }) })
        }
        try opened.journal.submit(batch(10) { $0.append(RaftGroupID(10), (1...10).map { JournalTests.entry($0, 1) }) })
        opened.lane.drain()
        #expect(opened.client.takeWanted() == [], "the limit may be reached")
        try opened.journal.submit(batch(11) { $0.append(RaftGroupID(10), (10...12).map { JournalTests.entry($0, 2) }) })
        for index in 12...40 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { $0.release(RaftGroupID(77), through: JournalTests.position(index)) })
            opened.lane.drain()
        }
        // 102 entries; back to 75 takes 27: group 10 and the first two of the others.
        let wanted = try #require(opened.client.takeWanted().first)
        #expect(wanted == [RaftGroupID(10), RaftGroupID(1), RaftGroupID(2)])
        try opened.journal.submit(
            batch(50) {
                $0.release(RaftGroupID(10), through: LogPosition(index: LogIndex(11), term: Term(2)))
                for group in wanted.dropFirst() { $0.release(group, through: JournalTests.position(10)) }
            })
        opened.lane.drain()
        _ = opened.client.takeWanted()
        for index in 60...100 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { $0.release(RaftGroupID(77), through: JournalTests.position(index)) })
            opened.lane.drain()
        }
        #expect(opened.client.takeWanted() == [])
    }

    @Test func aFullDiskHasRoomForASmallEntryAfterALargeFlush() throws {
        let disk = SimulatedDisk(seed: 17)
        let opened = try JournalTests.open(disk, limits: JournalLimits())
        try opened.journal.submit(
            batch(1) { $0.append(RaftGroupID(1), [JournalTests.entry(1, 1, String(repeating: "x", count: 300_000))]) })
        opened.lane.drain()
        disk.fill(leaving: 0)
        var deletion = batch(2) { $0.append(RaftGroupID(1), [JournalTests.entry(2, 1, "delete")]) }
        deletion.mayUseReserve = true
        try opened.journal.submit(deletion)
        opened.lane.drain()
        #expect(opened.journal.statistics.batches == 2)
    }

    @Test func anOfflineGroupKeepsItsEntriesAndDoesNotPinTheJournal() throws {
        var limits = JournalLimits()
        limits.segmentBytes = 10_000
        limits.uncheckpointedBytesMax = 20_000
        limits.reappendBytesMax = 100
        let disk = SimulatedDisk(seed: 18)
        let opened = try JournalTests.open(disk, limits: limits)
        let offline = RaftGroupID(1)
        let payload = String(repeating: "x", count: 1000)
        opened.journal.setOffline(offline, true)
        try opened.journal.submit(batch(0) { $0.append(offline, (1...25).map { JournalTests.entry($0, 1, payload) }) })
        for index in 1...500 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { $0.append(RaftGroupID(2), [JournalTests.entry(index, 1, payload)]) })
            opened.lane.drain()
            let wanted = Set(opened.client.takeWanted().joined())
            try #require(!wanted.contains(offline))
            for group in wanted {
                try opened.journal.submit(batch(1000 + index) { $0.release(group, through: JournalTests.position(index)) })
            }
        }
        #expect(opened.journal.statistics.totalBytes < 200_000)
        #expect(try JournalTests.open(disk.crash(), limits: limits).groups[offline]?.entries.count == 25)
    }

    @Test func theOldestLogOfASegmentIsCheckpointedFirst() throws {
        var limits = JournalLimits()
        limits.uncheckpointedBytesMax = 20_000
        let opened = try JournalTests.open(SimulatedDisk(seed: 20), limits: limits)
        let entry = JournalTests.entry(1, 1, String(repeating: "x", count: 1000))
        for index in 1...24 as ClosedRange<UInt64> {
            try opened.journal.submit(batch(index) { $0.append(RaftGroupID(100 - index), [entry]) })
            opened.lane.drain()
        }
        let wanted = opened.client.takeWanted()
        #expect(wanted.first?.first == RaftGroupID(99))
    }

    @Test func groupsThatPinOldSegmentsAreNamedForACheckpoint() throws {
        var limits = JournalLimits()
        limits.segmentBytes = 10_000
        limits.uncheckpointedBytesMax = 20_000
        limits.reappendBytesMax = 100
        let opened = try JournalTests.open(SimulatedDisk(seed: 16), limits: limits)
        for index in 1...18 as ClosedRange<UInt64> {
            try opened.journal.submit(
                batch(index) { $0.append(RaftGroupID(index), [JournalTests.entry(1, 1, String(repeating: "x", count: 1000))]) })
        }
        opened.lane.drain()
        #expect(opened.client.takeWanted() == [])
        for index in 19...24 as ClosedRange<UInt64> {
            try opened.journal.submit(
                batch(index) { $0.append(RaftGroupID(index), [JournalTests.entry(1, 1, String(repeating: "x", count: 1000))]) })
            opened.lane.drain()
        }
        let reported = opened.client.takeWanted()
        #expect(reported.count == 1, "once, until it is looked again")
        let wanted = try #require(reported.last)
        #expect(!wanted.isEmpty)
        #expect(wanted == (1...UInt64(wanted.count)).map { RaftGroupID($0) })
        try opened.journal.submit(batch(100) { for group in wanted { $0.release(group, through: JournalTests.position(1)) } })
        opened.lane.drain()
        #expect(opened.journal.uncheckpointedBytes < 20_000)
        #expect(opened.client.takeWanted() == [])
    }

    /// Every checkpoint is done by the next flush, so the journal's requests alone set the pace.
    @Test(.slow, arguments: [400, 1000] as [UInt64])
    func manyLogsThatPinTheOldestSegmentAreNotCheckpointedInOneBurst(count: UInt64) throws {
        var limits = JournalLimits()
        limits.segmentBytes = Int64(count) * 640
        limits.uncheckpointedBytesMax = 2 * limits.segmentBytes
        limits.reappendBytesMax = 100
        let opened = try JournalTests.open(SimulatedDisk(seed: 21), limits: limits)
        let payload = String(repeating: "x", count: 200)
        var lastIndexes: [RaftGroupID: UInt64] = [:]
        var checkpointsByFlush: [Int] = []
        for flush in 0..<8 * count {
            let wanted = Set(opened.client.takeWanted().joined()).sorted()
            checkpointsByFlush.append(wanted.count)
            let next = batch(flush) { next in
                for group in wanted { next.release(group, through: JournalTests.position(lastIndexes[group, default: 0])) }
                for turn in 4 * flush..<4 * flush + 4 {
                    let (group, index) = (RaftGroupID(1 + turn % count), 1 + turn / count)
                    next.append(group, [JournalTests.entry(index, 1, payload)])
                    lastIndexes[group] = index
                }
            }
            try opened.journal.submit(next)
            opened.lane.drain()
            try #require(opened.journal.statistics.totalBytes < 4 * limits.segmentBytes + limits.segmentBytes / 8)
        }
        let bursts = checkpointsByFlush.indices.map { checkpointsByFlush[$0...].prefix(10).reduce(0, +) }
        #expect(try #require(bursts.max()) <= 80)
        #expect(checkpointsByFlush.reduce(0, +) < 5 * count, "each log gets a checkpoint about once in three segments")
    }

    @Test(arguments: [1 << 62, .max] as [Int64]) func theLargestLimitsAskForNoCheckpoint(bytes: Int64) throws {
        var limits = JournalLimits()
        limits.uncheckpointedBytesMax = bytes
        let opened = try JournalTests.open(SimulatedDisk(seed: 22), limits: limits)
        try opened.journal.submit(batch(1) { $0.append(group, [JournalTests.entry(1, 1, "x")]) })
        opened.lane.drain()
        #expect(opened.client.takeWanted() == [])
    }
}
