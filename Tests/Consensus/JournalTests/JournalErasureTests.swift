import Environment
import Journal
import NIOCore
import Raft
import SimulatedDisk
import Testing

@Suite struct JournalErasureTests {
    private let released = RaftGroupID(7)
    private let kept = RaftGroupID(8)
    private let state = HardState(term: Term(3), vote: nil)
    private let limits: JournalLimits = {
        var limits = JournalLimits()
        (limits.segmentBytes, limits.growthBytes, limits.freeBytesReserve) = (16384, 4096, 4096)
        (limits.uncheckpointedBytesMax, limits.totalBytesMax) = (16384, 32768)
        return limits
    }()

    /// The secrets are released. They remain in segments, in spare files, and past the end of a recycled segment.
    private func journal(on disk: SimulatedDisk) throws -> JournalTests.Opened {
        let opened = try JournalTests.open(disk, limits: limits)
        func write(_ fill: (inout JournalBatch) -> Void) throws {
            var batch = JournalBatch(core: 0, id: nil, priority: .bulk)
            fill(&batch)
            try opened.journal.submit(batch)
            opened.lane.drain()
        }
        try write { $0.setHardState(kept, state) }
        try write { $0.append(kept, [JournalTests.entry(1)]) }
        for index in UInt64(1)...30 {
            try write { $0.append(released, [JournalTests.entry(index, 1, String(repeating: "secret", count: 300))]) }
            try write { $0.release(released, through: JournalTests.position(index)) }
        }
        try #require(opened.journal.statistics.segmentsRecycled > 0)
        return opened
    }

    private func erase(_ opened: JournalTests.Opened) {
        opened.journal.beginErasure()
        for _ in 0..<4 {
            opened.lane.drain()
            opened.journal.continueErasure(moving: opened.journal.erasure.pinning)
        }
        opened.lane.drain()
    }

    private func hasSecret(_ disk: SimulatedDisk) throws -> Bool {
        try disk.list("journal").contains { try disk.contents("journal/\($0)", max: 1 << 20)?.firstRange(of: Array("secret".utf8)) != nil }
    }

    @Test func aRoundRemovesReleasedEntriesFromAllFiles() throws {
        let disk = SimulatedDisk(seed: 1)
        let opened = try journal(on: disk)
        try #require(try hasSecret(disk) && opened.journal.erasure.hasRecords)
        erase(opened)
        #expect(opened.journal.erasure.rounds == 1)
        #expect(!opened.journal.erasure.hasRecords)
        #expect(opened.journal.erasure.moved == [kept])
        #expect(try !hasSecret(disk.crash()))
    }

    @Test func releasingAMovedEntryCallsForAnotherRound() throws {
        let opened = try journal(on: SimulatedDisk(seed: 1))
        erase(opened)
        var batch = JournalBatch(core: 0, id: nil, priority: .bulk)
        batch.release(kept, through: JournalTests.position(1))
        try opened.journal.submit(batch)
        opened.lane.drain()
        #expect(opened.journal.erasure.hasRecords)
    }

    @Test func aPowerLossAtAnyPointOfARoundLosesNothing() throws {
        var interrupted = 0
        for changes in 0..<24 {
            let disk = SimulatedDisk(seed: UInt64(changes))
            let opened = try journal(on: disk)
            disk.stop(afterChanges: changes)
            erase(opened)
            if opened.journal.erasure.rounds == 0 { interrupted += 1 }
            let next = disk.crash()
            let again = try JournalTests.open(next, limits: limits, seed: 2)
            #expect(again.groups[kept]?.hardState == state)
            #expect(again.groups[kept]?.entries == [JournalTests.entry(1)])
            #expect(again.groups[released]?.released == JournalTests.position(30))
            #expect(again.journal.erasure.hasRecords)
            erase(again)
            #expect(try !hasSecret(next))
        }
        #expect((5..<24).contains(interrupted), "the power fails at every step of a round, and after it")
    }
}
