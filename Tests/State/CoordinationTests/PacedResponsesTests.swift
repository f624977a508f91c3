import Environment
import Testing

@testable import Coordination

@Suite struct PacedResponsesTests {
    /// Lets a thousand answers leave over a core that comes `late` to each slice.
    /// - Returns: how long it took, and the largest slice.
    private func leave(late: Duration) -> (took: Duration, largest: Int, order: [Int]) {
        var paced = PacedResponses()
        var order: [Int] = []
        paced.add((0..<1000).map { number in DeferredResponse { _ in order.append(number) } })
        let start = Instant(nanoseconds: 1_000_000_000)
        var now = start
        var largest = 0
        while let due = paced.due {
            now = max(now, due) + late
            let slice = paced.take(at: now)
            largest = max(largest, slice.count)
            for answer in slice { answer() }
        }
        return (now - start, largest, order)
    }

    @Test func allLeaveInOrderAndNeverManyAtOnce() {
        let quick = leave(late: .zero)
        #expect(quick.order == Array(0..<1000))
        #expect(quick.largest <= PacedResponses.togetherMax)
        #expect(quick.took < .milliseconds(200))
    }

    @Test func aCoreThatComesLateIsGivenTime() {
        let quick = leave(late: .zero)
        let slow = leave(late: .milliseconds(2))
        #expect(slow.took > quick.took * 3)
        // However busy it is, all are answered.
        let busy = leave(late: .seconds(1))
        #expect(busy.order == Array(0..<1000))
    }

    @Test func answersAfterAPauseAreNotLate() {
        var paced = PacedResponses()
        let later = Instant(nanoseconds: 0) + .seconds(100)
        paced.add((0..<40).map { _ in DeferredResponse { _ in } })
        #expect(!paced.take(at: later).isEmpty)
        // The first slice was due long ago, since nobody waited: the core is not behind.
        #expect(paced.due.map { $0 - later } == .microseconds(2500))
    }
}
