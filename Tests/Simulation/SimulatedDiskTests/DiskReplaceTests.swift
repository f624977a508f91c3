import Environment
import SimulatedDisk
import Testing

@Suite struct DiskReplaceTests {
    private static let old = [UInt8](repeating: 1, count: 5000)
    private static let new = [UInt8](repeating: 2, count: 3000)

    private func disk(seed: UInt64, holding contents: [UInt8]?) throws -> SimulatedDisk {
        let disk = SimulatedDisk(seed: seed)
        try disk.createDirectory("a")
        try disk.syncDirectory("")
        if let contents { try disk.replace("a/file", with: contents) }
        return disk
    }

    @Test(arguments: 0..<40 as Range<UInt64>) func aReplacedFileSurvivesAPowerLoss(seed: UInt64) throws {
        let disk = try disk(seed: seed, holding: Self.old)
        try disk.replace("a/file", with: Self.new)
        let next = disk.crash()
        #expect(try next.contents("a/file", max: 10_000) == Self.new)
        #expect(try next.list("a") == ["file"])
    }

    /// Wherever the power goes, and although the next attempt finds what the first one left.
    @Test(arguments: 0..<40 as Range<UInt64>) func acrossAnyCutAFileIsTheOldOneOrTheNewOne(seed: UInt64) throws {
        var outcomes: Set<Int?> = []
        for before in [nil, Self.old] {
            for cut in 0... {
                let disk = try disk(seed: seed &* 100 &+ UInt64(cut), holding: before)
                disk.stop(afterChanges: cut)
                var failed = false
                do { try disk.replace("a/file", with: Self.new) } catch { failed = true }
                let next = disk.crash()
                let found = try next.exists("a/file") ? try next.contents("a/file", max: 10_000) : nil
                #expect(found == before || found == Self.new, "cut after \(cut) changes")
                outcomes.insert(found?.count)
                guard failed else { break }
                let shorter = Array(Self.new.prefix(700))
                try next.replace("a/file", with: shorter)
                #expect(try next.crash().contents("a/file", max: 10_000) == shorter)
            }
        }
        #expect(outcomes == [nil, Self.old.count, Self.new.count])
    }

    @Test(arguments: 0..<20 as Range<UInt64>) func aFailedSyncLeavesTheOldContents(seed: UInt64) throws {
        let disk = try disk(seed: seed, holding: Self.old)
        disk.failSync(after: 0)
        #expect(throws: DiskError.self) { try disk.replace("a/file", with: Self.new) }
        #expect(try disk.crash().contents("a/file", max: 10_000) == Self.old)
    }

    @Test func aFullDiskLeavesTheOldContents() throws {
        let disk = try disk(seed: 1, holding: Self.old)
        disk.faults.capacity = disk.usedBytes + 1000
        #expect(throws: DiskError.self) { try disk.replace("a/file", with: Self.new) }
        #expect(try disk.contents("a/file", max: 10_000) == Self.old)
    }
}
