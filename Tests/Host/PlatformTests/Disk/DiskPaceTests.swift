import Environment
import Testing

@testable import Platform

@Suite struct DiskPaceTests {
    private let checkpoints = Array(repeating: DiskPace.Work.checkpoint(backlog: 7), count: 8)
    private let writes = Array(repeating: DiskPace.Work.write(bytes: 1 << 20), count: 8)

    /// The milliseconds that the work waits in all, beside a journal that completes a sync of the given duration every millisecond.
    private func waited(
        _ works: [DiskPace.Work], each: Duration = .zero, sync: Duration? = .milliseconds(50), bytes: Int = 0, pace: DiskPace = DiskPace()
    ) -> Int {
        var pace = pace
        var now = Instant.origin
        var total = 0
        for work in works {
            let start = now
            while true {
                if let sync { pace.noteJournalSync(bytes: bytes, took: sync, at: now) }
                if pace.begin(work, waitingSince: start, at: now) == nil { break }
                now = now + .milliseconds(1)
                total += 1
            }
            now = now + each
        }
        return total
    }

    @Test func workIsSpreadBesideABusyJournal() {
        #expect(waited(checkpoints) > 50)
        #expect(waited(writes) > 50)
    }

    @Test func nothingWaitsOnAnIdleOrSaturatedDiskOrInAShutdown() {
        var stopped = DiskPace()
        stopped.stop()
        #expect(waited(checkpoints + writes, sync: nil) == 0)
        #expect(waited(checkpoints + writes, each: .milliseconds(100)) == 0)
        #expect(waited(checkpoints + writes, pace: stopped) == 0)
    }

    @Test func compactionDoesNotWaitOnAFastDisk() { #expect(waited(writes, sync: .milliseconds(1)) == 0) }

    @Test func thePaceRisesWithTheLoad() { #expect(waited(checkpoints + writes, bytes: 400_000) < waited(checkpoints + writes) / 5) }

    @Test func workAlwaysFinishes() {
        #expect(waited((0..<10_000).reversed().map { .checkpoint(backlog: $0) }) < 1500)
        #expect(waited([.write(bytes: 1 << 30), .checkpoint(backlog: 0)]) < 500)
    }

    @Test(arguments: [0, 1, 77, UInt64.max])
    func eachCompletePageIsWrittenBackOnce(seed: UInt64) {
        var end: Int64 = 0
        for position in stride(from: Int64(0), to: 10_000_000, by: 33_333) {
            let steps = DiskPace.completedSteps(by: position..<position + 33_333, seed: seed)
            #expect(steps.lowerBound == end)
            end = steps.upperBound
            #expect(end.isMultiple(of: 4096) && end <= position + 33_333)
        }
        #expect(end > 9_000_000)
    }

    @Test func filesThatGrowTogetherAreWrittenBackAtDifferentTimes() {
        for position in stride(from: Int64(0), to: 2_000_000, by: 10_000) {
            let due = (UInt64(0)..<128).filter { !DiskPace.completedSteps(by: position..<position + 10_000, seed: $0).isEmpty }
            #expect(due.count <= 12)
        }
    }
}
