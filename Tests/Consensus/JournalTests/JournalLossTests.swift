import Environment
import Raft
import SimulatedDisk
import Testing

@testable import Journal

/// A journal whose host reviews its end, and continues after a loss.
@Suite struct JournalLossTests {
    private static let group = RaftGroupID(7)
    private static let first = "journal/00000000000000000001.journal"
    /// Of a flush with one entry of 16 bytes, which needs no padding.
    private static let flushBytes: Int64 = 128

    /// Opens the journal, and appends entries with a flush for each.
    /// - Returns: how it ended and how many entries it had, before those.
    @discardableResult
    private func open(_ disk: SimulatedDisk, appending count: Int = 0, segmentBytes: Int64 = 4096) throws -> (end: String, entries: Int) {
        var (limits, end) = (JournalLimits(), "")
        (limits.segmentBytes, limits.reappendBytesMax) = (segmentBytes, 0)
        let lane = ManualLane()
        let (journal, groups) = try Journal.open(
            disk: disk, lane: lane, limits: limits, random: SeededRandom(seed: 1), client: TestClient()
        ) {
            end = String("\($0.condition)".prefix { $0 != "(" })
            return true
        }
        let found = groups[Self.group]?.entries.count ?? 0
        for index in found..<found + count {
            var batch = JournalBatch(core: 0, id: nil, priority: .bulk)
            batch.append(Self.group, [JournalTests.entry(UInt64(index + 1), 1, "sixteen bytes..!")])
            try journal.submit(batch)
            lane.drain()
        }
        return (end, found)
    }

    @Test(arguments: [true, false]) func everyDamagedByteIsNoticed(hasMark: Bool) throws {
        for offset in 0..<3 * Self.flushBytes {
            let (disk, intact) = (SimulatedDisk(seed: 1), Int(offset / Self.flushBytes))
            try open(disk, appending: 3)
            if !hasMark { try disk.remove("journal.durable") }
            disk.damage(Self.first, at: offset, xor: 0x10)
            #expect(try open(disk, appending: 1) == (hasMark || intact < 2 ? "lost" : "torn", intact), "byte \(offset)")
            #expect(try open(disk.crash()) == ("intact", intact + 1), "byte \(offset)")
        }
    }

    @Test(arguments: [0, 1, 128, 200, 383] as [Int64]) func aTruncatedJournalIsALoss(size: Int64) throws {
        let disk = SimulatedDisk(seed: 1)
        try open(disk, appending: 3)
        try disk.open(Self.first, .readWrite).truncate(to: size)
        #expect(try open(disk) == ("lost", Int(size / Self.flushBytes)))
    }

    @Test(arguments: 1...3) func theEntriesBeforeAMissingFileAreKept(file: Int) throws {
        let disk = SimulatedDisk(seed: 1)
        try open(disk, appending: 3, segmentBytes: Self.flushBytes)
        try disk.remove("journal/0000000000000000000\(file).journal")
        #expect(try open(disk, appending: 1) == ("lost", file - 1))
        #expect(try open(disk.crash()) == ("intact", file))
    }

    private func salvaged(_ disk: SimulatedDisk) throws -> [UInt64] {
        try DamagedJournal(on: disk).salvagedEntries()[Self.group]?.map(\.index.rawValue) ?? []
    }

    @Test func aDamagedByteCostsAtMostTheEntriesOfItsRecord() throws {
        for offset in 0..<3 * Self.flushBytes {
            let disk = SimulatedDisk(seed: 1)
            try open(disk, appending: 3)
            disk.damage(Self.first, at: offset, xor: 0x10)
            let kept = try open(disk).entries
            let isInHeader = offset % Self.flushBytes < 64
            #expect(try salvaged(disk.crash()) == Array(UInt64(kept + (isInHeader ? 1 : 2))..<4), "byte \(offset)")
        }
    }

    @Test(arguments: 1...3) func theEntriesAfterAMissingFileAreSalvaged(file: UInt64) throws {
        let disk = SimulatedDisk(seed: 1)
        try open(disk, appending: 3, segmentBytes: Self.flushBytes)
        try disk.remove("journal/0000000000000000000\(file).journal")
        try open(disk)
        #expect(try salvaged(disk) == Array(file + 1..<4))
    }

    @Test func aDiskThatIsTooFullForTheSalvagedEntriesIsToldHowMuchTheyNeed() throws {
        let disk = SimulatedDisk(seed: 1)
        try open(disk, appending: 3)
        disk.damage(Self.first, at: 100, xor: 0x10)
        disk.fill(leaving: 0)
        let error = #expect(throws: JournalError.self) { try open(disk) }
        #expect(error?.description.contains("needs 1 MiB of free space") == true, "\(String(describing: error))")
        disk.fill(leaving: 1 << 20)
        #expect(try open(disk).end == "lost" && salvaged(disk) == [2, 3])
    }

    @Test func theSalvagedEntriesGetTheSpaceOfTheSpares() throws {
        let disk = SimulatedDisk(seed: 1)
        try open(disk, appending: 3)
        disk.damage(Self.first, at: 100, xor: 0x10)
        try disk.replace("journal/" + SegmentName.spare(9), with: Array(repeating: 1, count: 1 << 16))
        disk.fill(leaving: 0)
        #expect(try open(disk).end == "lost" && salvaged(disk) == [2, 3])
    }

    @Test func aPowerLossDuringTheRepairCostsNoSalvagedEntry() throws {
        var interrupted = 0
        for changes in 0..<40 {
            let disk = SimulatedDisk(seed: UInt64(changes))
            try open(disk, appending: 4)
            disk.damage(Self.first, at: Self.flushBytes + 100, xor: 0x10)
            disk.stop(afterChanges: changes)
            do { try open(disk) } catch is JournalError { interrupted += 1 }
            let restarted = disk.crash()
            #expect(try open(restarted).entries == 1 && salvaged(restarted) == [3, 4], "after \(changes) changes")
        }
        #expect((5..<40).contains(interrupted))
    }

    @Test func aPowerLossIsNeverTakenForALoss() throws {
        var ends: Set<String> = []
        for seed in 0..<300 {
            let disk = SimulatedDisk(seed: UInt64(seed))
            try open(disk, appending: 2)
            disk.stop(afterChanges: seed % 15)
            #expect(throws: JournalError.self) { try open(disk, appending: 10) }
            ends.insert(try open(disk.crash()).end)
        }
        #expect(ends == ["intact", "torn"])
    }
}
