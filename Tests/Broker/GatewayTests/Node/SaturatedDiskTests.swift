import Environment
import Journal
import PeerCalls
import Testing

@testable import Node

/// A journal sync waits behind the node's own checkpoint, while the disks of its peers are idle.
struct SaturatedDiskTests {
    /// - Parameters:
    ///   - bytes: what the disk stores of the checkpoint in each interval.
    ///   - syncEvery: after so many intervals a journal sync completes, and the next begins.
    ///   - peerLatency: the peers' sync time in an interval.
    /// - Returns: after how long the disk counts as slow; nil if it never does.
    private func detection(
        storing bytes: [Int64], syncEvery: Int = .max, peerLatency: (Int) -> Duration = { _ in .milliseconds(3) }
    ) -> Duration? {
        var detector = SlowDiskDetector(DiskLimits())
        var traffic = DiskTraffic()
        let peers = [NodeID(2), NodeID(3)]
        for (number, stored) in bytes.enumerated() {
            let waited = SlowDiskDetector.interval * number
            let now = Instant.origin + .seconds(100) + waited
            var activity = DiskActivity()
            activity.pending = SlowDiskDetector.interval * (number % syncEvery)
            if number > 0, number % syncEvery == 0 { activity.completed = SlowDiskDetector.interval * syncEvery }
            activity.hasFlush = true
            traffic.writtenOut += stored
            let report = DiskReport(isSuspect: false, isSlow: false, isStalled: false, latency: peerLatency(number))
            for peer in peers { detector.hear(report, from: peer, at: now) }
            _ = detector.observe(activity, traffic, living: peers, at: now)
            if detector.finding != nil || detector.isHanging { return waited }
        }
        return nil
    }

    @Test func aDiskThatStoresACheckpointIsNotSlow() {
        #expect(detection(storing: Array(repeating: 2_000_000, count: 70)) == nil)
        #expect(detection(storing: (0..<70).map { $0 % 3 == 0 ? 6_000_000 : 0 }) == nil, "also in bursts")
    }

    @Test func aDiskThatHangsDuringACheckpointIsSlowAlmostAsSoonAsAnyOther() {
        let hang = [Int64](repeating: 0, count: 50)
        #expect(detection(storing: hang) == .milliseconds(800))
        #expect(detection(storing: [1 << 30] + hang) == .milliseconds(1100))
    }

    @Test func aDiskThatAloneStaysSaturatedIsSlow() {
        let busy = [Int64](repeating: 3_000_000, count: 300)
        #expect(detection(storing: busy) == .milliseconds(7800))
        #expect(detection(storing: busy, syncEvery: 10) == .milliseconds(7800))
        #expect(detection(storing: busy, syncEvery: 10) { .milliseconds($0 % 50 == 0 ? 900 : 3) } == nil, "the peers take their turns")
    }

    @Test func nothingExcusesASyncOfTenSeconds() {
        #expect(detection(storing: Array(repeating: 3_000_000, count: 150)) { _ in .seconds(5) } == .seconds(10))
    }

    @Test func aDiskThatBarelyMakesProgressIsSlow() {
        #expect(detection(storing: Array(repeating: 400_000, count: 50)) == .milliseconds(1100))
    }
}
