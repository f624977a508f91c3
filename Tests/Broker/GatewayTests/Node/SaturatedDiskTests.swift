import Environment
import Journal
import PeerCalls
import Testing

@testable import Node

/// A journal sync waits behind the node's own checkpoint, while the disks of its peers are idle.
struct SaturatedDiskTests {
    /// - Parameter bytes: what the disk stores of the checkpoint in each interval.
    /// - Returns: after how long the disk counts as slow; nil if it never does.
    private func detection(storing bytes: [Int64]) -> Duration? {
        var detector = SlowDiskDetector(DiskLimits())
        var traffic = DiskTraffic()
        let peers = [NodeID(2), NodeID(3)]
        let idle = DiskReport(isSuspect: false, isSlow: false, isStalled: false, latency: .milliseconds(3))
        for (number, stored) in bytes.enumerated() {
            let waited = SlowDiskDetector.interval * number
            let now = Instant.origin + .seconds(100) + waited
            var activity = DiskActivity()
            activity.pending = waited
            activity.hasFlush = true
            traffic.writtenOut += stored
            for peer in peers { detector.hear(idle, from: peer, at: now) }
            _ = detector.observe(activity, traffic, living: peers, at: now)
            if detector.finding != nil || detector.isHanging { return waited }
        }
        return nil
    }

    @Test func aDiskThatStoresACheckpointIsNotSlow() {
        #expect(detection(storing: Array(repeating: 2_000_000, count: 150)) == nil)
        #expect(detection(storing: (0..<150).map { $0 % 3 == 0 ? 6_000_000 : 0 }) == nil, "also in bursts")
    }

    @Test func aDiskThatHangsDuringACheckpointIsSlowAlmostAsSoonAsAnyOther() {
        let hang = [Int64](repeating: 0, count: 50)
        #expect(detection(storing: hang) == .milliseconds(800))
        #expect(detection(storing: [1 << 30] + hang) == .milliseconds(1100))
    }

    @Test func aDiskThatBarelyMakesProgressIsSlow() {
        #expect(detection(storing: Array(repeating: 400_000, count: 50)) == .milliseconds(1000))
    }
}
