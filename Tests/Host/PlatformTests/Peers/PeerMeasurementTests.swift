import Environment
import Foundation
import PeerProtocol
import Replication
import TestTraits
import Testing

/// `MARTLET_MEASURE=<frames> swift test -c release --filter PeerMeasurementTests` prints how many frames a second go from one node to
/// another on this machine. Without the variable few go, so that this keeps working.
@Suite(.realTime, .serialized) struct PeerMeasurementTests {
    private static let frames = ProcessInfo.processInfo.environment["MARTLET_MEASURE"].flatMap { UInt64($0) } ?? 1000

    @Test(arguments: [(PeerFrame.Lane.control, 100), (.bulk, 10_000), (.bulk, 1_000_000)]) func frames(lane: PeerFrame.Lane, bytes: Int)
        async throws
    {
        let first = try await TestPeer(1)
        let second = try await TestPeer(2, peers: [first.address])
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        let count = min(Self.frames, UInt64(2_000_000_000 / bytes))
        let (start, startOfWork) = (ContinuousClock.now, Self.processNanoseconds())
        var said: UInt64 = 0
        while said < count {
            // As much on the way as the queue holds.
            let heard = UInt64(second.now { $0.numbers.values.first?.count ?? 0 })
            let ahead = UInt64(min(10_000, 50_000_000 / bytes))
            if said - heard >= ahead {
                try await Task.sleep(for: .microseconds(100))
                continue
            }
            let next = min(count, heard + ahead)
            first.say(said..<next, lane, bytes: bytes, to: second.node)
            said = next
        }
        try await second.wait(for: "all frames") { $0.numbers.values.first?.count == Int(count) }
        let seconds = (ContinuousClock.now - start) / .seconds(1)
        let work = (Self.processNanoseconds() - startOfWork) / Int(count)
        print("frames of \(bytes) bytes on the \(lane) lane: \(Int(Double(count) / seconds)) a second, \(work) ns of CPU each, both ends")
        try await first.stop()
        try await second.stop()
    }

    private static func processNanoseconds() -> Int {
        var time = timespec()
        clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }

    /// One at a time: what a vote or a commit waits for.
    @Test func aWordAndItsAnswer() async throws {
        let rounds = min(Self.frames, 50_000)
        let first = try await TestPeer(1, answersBelow: 2 * rounds)
        let second = try await TestPeer(2, peers: [first.address], answersBelow: 2 * rounds)
        try await first.wait(for: "the other") { $0.connected.count == 1 }
        let start = ContinuousClock.now
        first.say(1..<2, to: second.node)
        try await first.wait(for: "the last answer") { $0.numbers.values.first?.last == 2 * rounds }
        print("there and back: \((ContinuousClock.now - start) / Int(rounds))")
        try await first.stop()
        try await second.stop()
    }
}
