import Environment
import Journal
import Raft
import SimulatedDisk
import Testing

/// A killed process leaves every byte that it wrote, and any prefix of its last write. The journal must never report that as a loss.
@Suite struct JournalKillTests {
    private static let group = RaftGroupID(7)
    private static let first = "journal/00000000000000000001.journal"
    /// Of a flush with one entry of 16 bytes, which needs no padding.
    private static let flushBytes = 128

    /// One process, which expects an intact journal.
    private struct Process {
        let journal: Journal
        let lane = ManualLane()
        let client = TestClient()
        /// The last entry that the journal had at the start.
        let recovered: UInt64

        init(_ disk: SimulatedDisk, seed: UInt64) throws(JournalError) {
            var limits = JournalLimits()
            (limits.segmentBytes, limits.growthBytes, limits.freeBytesReserve) = (400, 0, 4096)
            var condition = ""
            let opened = try Journal.open(disk: disk, lane: lane, limits: limits, random: SeededRandom(seed: seed), client: client) {
                condition = "\($0.condition)"
                return false
            }
            #expect(condition == "intact")
            let found = opened.groups[JournalKillTests.group]
            journal = opened.journal
            recovered = (found?.entries.last?.index ?? found?.released.index)?.rawValue ?? 0
        }

        /// Writes one flush, unless the process has been killed.
        func append(_ index: UInt64, releases: Bool = false) throws {
            guard client.failure == nil else { return }
            var batch = JournalBatch(core: 0, id: index, priority: .bulk)
            batch.append(JournalKillTests.group, [JournalTests.entry(index, 1, "sixteen bytes..!")])
            if releases { batch.release(JournalKillTests.group, through: JournalTests.position(index)) }
            try journal.submit(batch)
            lane.drain()
        }
    }

    @Test func aFlushThatIsCutAtAnyByteOfEitherWriteIsNoLoss() throws {
        var states: Set<[UInt8]?> = []
        for (change, seeds) in [(0, 1600), (1, 150)] as [(Int, UInt64)] {
            for seed in 0..<seeds {
                let disk = SimulatedDisk(seed: seed)
                let process = try Process(disk, seed: 1)
                disk.faults.changesUntilKill = change
                try process.append(1)
                let next = disk.kill()
                guard states.insert(try next.contents(Self.first, max: 1000)).inserted else { continue }
                let again = try Process(next, seed: 2)
                try again.append(again.recovered + 1)
                #expect(try Process(next.crash(), seed: 3).recovered == again.recovered + 1)
            }
        }
        // The seal changes the four bytes of the checksum, and the flag.
        #expect(states.count == Self.flushBytes + 1 + 5)
    }

    /// The second kill strikes at or soon after the next start.
    @Test func killsDuringRollsErasuresAndStartsLoseNothingThatWasAcknowledged() throws {
        var paths: Set<String> = []
        for changes in 0..<70 {
            var disk = SimulatedDisk(seed: UInt64(changes))
            var acknowledged: UInt64 = 0
            for count in [changes, changes % 14] {
                disk.faults.changesUntilKill = count
                acknowledged = max(acknowledged, try run(on: disk, seed: UInt64(100 * changes + count)))
                paths.insert(try #require(disk.killedAt))
                disk = disk.kill()
            }
            #expect(try Process(disk, seed: 1).recovered >= acknowledged)
        }
        #expect(paths.isSuperset(of: ["journal", "journal.durable", Self.first, "journal/00000000000000000004.journal"]))
        #expect(paths.contains { $0.contains("spare") })
    }

    /// - Returns: the last entry that was acknowledged before the kill.
    private func run(on disk: SimulatedDisk, seed: UInt64) throws -> UInt64 {
        let process: Process
        do throws(JournalError) {
            process = try Process(disk, seed: seed)
        } catch {
            guard disk.killedAt != nil else { throw error }
            return 0
        }
        for step in 1...20 as ClosedRange<UInt64> where disk.killedAt == nil {
            if step == 8 { process.journal.beginErasure() }
            try process.append(process.recovered + step, releases: true)
        }
        return process.client.completed().last ?? 0
    }

    /// Without the durable mark, only the seal shows that the flush may have been acknowledged.
    @Test func noFlippedBitMakesASealedFlushLookUnsealed() throws {
        let disk = SimulatedDisk(seed: 1)
        let process = try Process(disk, seed: 1)
        try process.append(1)
        try process.append(2)
        try disk.remove("journal.durable")
        for bit in 0..<12 * 8 {
            disk.damage(Self.first, at: Int64(Self.flushBytes + bit / 8), xor: 1 << UInt8(bit % 8))
            var condition = ""
            _ = try Journal.open(
                disk: disk, lane: ManualLane(), limits: JournalLimits(), random: SeededRandom(seed: 2), client: TestClient()
            ) {
                condition = "\($0.condition)"
                return false
            }
            #expect(condition == "torn", "bit \(bit)")
            disk.damage(Self.first, at: Int64(Self.flushBytes + bit / 8), xor: 1 << UInt8(bit % 8))
        }
    }

    @Test func anUnsealedHeaderOfAnAcknowledgedFlushIsALoss() throws {
        let disk = SimulatedDisk(seed: 1)
        try Process(disk, seed: 1).append(1)
        disk.damage(Self.first, at: 10, xor: 0xB7)
        #expect(throws: JournalError.damaged(file: Self.first, offset: 0, reason: "the last 1 of its 1 writes cannot be read")) {
            try Process(disk.kill(), seed: 2)
        }
    }
}
