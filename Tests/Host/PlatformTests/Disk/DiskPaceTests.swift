import Environment
import Testing

@testable import Platform

@Suite struct DiskPaceTests {
    private let checkpoints = Array(repeating: DiskPace.Work.checkpoint(backlog: 1), count: 8)
    private let writes = Array(repeating: DiskPace.Work.write(bytes: 1 << 20), count: 8)

    /// The milliseconds that the work waits in all, beside a journal that completes a sync of the given duration every millisecond.
    private func waited(
        _ works: [DiskPace.Work], each: Duration = .zero, sync: Duration? = .milliseconds(50), bytes: Int = 0, pace: DiskPace = DiskPace()
    ) -> Int {
        var pace = pace
        var now = Instant.origin
        var total = 0
        if sync != nil { pace.noteJournalSync(bytes: 0, took: .zero, at: now) }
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

    @Test func thePaceRisesWithTheLoad() { #expect(waited(checkpoints + writes, bytes: 1_000_000) < waited(checkpoints + writes) / 5) }

    @Test func workAlwaysFinishes() {
        #expect(waited((0..<10_000).reversed().map { .checkpoint(backlog: $0) }) < 700)
        #expect(waited([.write(bytes: 1 << 30), .write(bytes: 1), .checkpoint(backlog: 0)]) < 500)
    }

    @Test func aModerateLoadDoesNotHurryCheckpoints() { #expect(waited(checkpoints, bytes: 30_000) == waited(checkpoints)) }

    @Test func rareSlowSyncsAndAnAlwaysSlowDiskSetNoPace() {
        var fast = DiskPace()
        var slow = DiskPace()
        for number in 0..<1000 {
            let now = Instant.origin + .milliseconds(20 * number)
            fast.noteJournalSync(bytes: 0, took: .milliseconds(number % 100 == 99 ? 15 : 1), at: now)
            slow.noteJournalSync(bytes: 0, took: .milliseconds(15), at: now)
            #expect(fast.rate(at: now) == nil)
            #expect(slow.rate(at: now) == nil)
        }
    }

    @Test(arguments: [false, true])
    func readersThatStayBehindGetTheWholeDisk(isContinuous: Bool) {
        var pace = DiskPace()
        var pacedSeconds = 0
        for second in 1...1100 {
            let now = Instant.origin + .seconds(second)
            pace.noteJournalSync(bytes: 0, took: .zero, at: now)
            pace.noteJournalSync(bytes: 0, took: .milliseconds(50), at: now)
            guard pace.pacesReads(at: now) else { continue }
            pacedSeconds += 1
            pace.endRead(took: .milliseconds(1), total: .milliseconds(isContinuous ? 1000 : 200), at: now)
        }
        #expect(pacedSeconds == (isContinuous ? 120 : 1100))
    }

    @Test func theRateRecoversAfterADelayedSync() {
        var pace = DiskPace()
        pace.noteJournalSync(bytes: 0, took: .zero, at: .origin)
        pace.noteJournalSync(bytes: 0, took: .milliseconds(50), at: .origin)
        #expect(pace.rate(at: .origin) == 40e6)
        #expect(pace.rate(at: .origin + .milliseconds(500)) != nil, "the next sync may still be waiting")
        #expect(pace.rate(at: .origin + .seconds(2)) == nil, "the journal is idle")
        pace.noteJournalSync(bytes: 0, took: .milliseconds(1), at: .origin + .seconds(20))
        #expect((pace.rate(at: .origin + .seconds(20)) ?? 0) > 1e9)
    }

    /// The time of a read once its size has settled, and the MB/s during it.
    private func settledRead(latency: Duration, megabytesPerSecond: Int) -> (time: Duration, rate: Double) {
        var pace = DiskPace()
        var bytes = 0
        var time = Duration.zero
        for _ in 0..<50 {
            bytes = pace.beginRead()
            time = latency + .microseconds(bytes / megabytesPerSecond)
            pace.endRead(took: time, total: time, at: .origin)
        }
        return (time, Double(bytes) / (time / .microseconds(1)))
    }

    @Test(arguments: [125, 1000])
    func aReadOccupiesAVolumeOnlyBriefly(speed: Int) {
        let read = settledRead(latency: .microseconds(400), megabytesPerSecond: speed)
        #expect(read.time < .milliseconds(2))
        #expect(read.rate > Double(speed) / 2)
    }

    @Test func readsOutrunABusyJournal() {
        var pace = DiskPace()
        for _ in 0..<50 {
            _ = pace.beginRead()
            pace.noteJournalSync(bytes: 3 << 20, took: .milliseconds(10), at: .origin)
            pace.endRead(took: .milliseconds(5), total: .milliseconds(10), at: .origin)
        }
        let bytes = pace.beginRead()
        #expect(bytes > 4 << 20)
    }

    @Test func readsDoNotStarveOnADiskThatSeeks() { #expect(settledRead(latency: .milliseconds(20), megabytesPerSecond: 150).rate > 39) }
}
