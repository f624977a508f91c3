import NIOCore
import NIOPosix
import Synchronization
import TestTraits
import Testing

@testable import TransportSecurity

/// A flood of handshakes leaves room for those who are connected.
@Suite(.realTime) struct HandshakeQueueTests {
    /// A handshake that keeps the loop busy for a while.
    private final class Step: HandshakeStep {
        static let length: Duration = .milliseconds(5)
        private(set) var ran: (from: ContinuousClock.Instant, until: ContinuousClock.Instant)?
        var isWanted = true

        func run() {
            let began = ContinuousClock.now
            while ContinuousClock.now - began < Self.length {}
            ran = (began, .now)
        }
    }

    @Test func afterEachHandshakeOthersHaveTheLoopForAsLong() async throws {
        let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let loop = loops.next()
        let steps = try await loop.submit {
            let steps = (0..<10).map { _ in Step() }
            steps[3].isWanted = false
            let queue = HandshakeQueue(loop: loop)
            for step in steps { queue.enter(step) }
            #expect(steps.filter { $0.ran != nil }.count == 1, "the first has its turn at once, the others wait")
            return NIOLoopBound(steps, eventLoop: loop)
        }.get()
        var times: [(from: ContinuousClock.Instant, until: ContinuousClock.Instant)] = []
        while times.count < 9 {
            try await Task.sleep(for: .milliseconds(5))
            times = try await loop.submit { steps.value.compactMap(\.ran) }.get()
        }
        for (one, next) in zip(times, times.dropFirst()) { #expect(next.from - one.until >= Step.length) }
        #expect(try await loop.submit { steps.value[3].ran == nil }.get(), "who has gone has no turn")
        try await loops.shutdownGracefully()
    }
}
