import ArchiveFormat
import Environment
import Testing

@Suite struct HeartbeatWatchTests {
    private func beat(_ number: Int64, interval: Duration = .seconds(10)) -> OwnerHeartbeat {
        OwnerHeartbeat(writtenAt: WallTime(milliseconds: number), interval: interval)
    }

    @Test func anOwnerHasStoppedAfterTwoMissedHeartbeats() {
        var watch = HeartbeatWatch(beat(1), at: .origin)
        for second in 1...21 { watch.see(beat(1), at: .origin + .seconds(second)) }
        #expect(!watch.hasOwnerStopped)
        watch.see(beat(1), at: .origin + .seconds(22))
        #expect(watch.hasOwnerStopped && watch.changes == 0)
    }

    @Test func theTimeInWhichTheStoreDoesNotRespondIsNoSilence() {
        var watch = HeartbeatWatch(beat(1), at: .origin)
        watch.see(beat(1), at: .origin + .seconds(3600))
        #expect(!watch.hasOwnerStopped)
    }

    @Test func aStoreThatAlternatesBetweenTwoVersionsShowsOneChange() {
        var watch = HeartbeatWatch(beat(1), at: .origin)
        for second in 1...9 { watch.see(beat(Int64(1 + second % 2)), at: .origin + .seconds(second)) }
        #expect(watch.changes == 1)
        watch.see(beat(3), at: .origin + .seconds(10))
        #expect(watch.changes == HeartbeatWatch.changesMax)
    }

    @Test func anAnnouncedStopNeedsNoWaitUnlessTheOwnerWasJustSeenRunning() {
        #expect(HeartbeatWatch(beat(1, interval: .zero), at: .origin).hasOwnerStopped)
        #expect(!HeartbeatWatch(beat(1, interval: .zero), at: .origin, silenceMin: .seconds(5)).hasOwnerStopped)
        var watch = HeartbeatWatch(beat(1), at: .origin)
        for second in 1...5 { watch.see(beat(2, interval: .zero), at: .origin + .seconds(second)) }
        #expect(!watch.hasOwnerStopped, "it may be restarting")
    }
}
